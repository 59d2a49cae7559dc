// Sends one HTTP request, with limits for its whole time and for the size of the answer. Redirects are not followed.
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { cleanLine } from '../foreign-text.ts';

/** The CA of the server, and the client's certificate and key, in PEM form. By default the CAs of Node.js apply. */
export type ClientTls = {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
};

type HttpRequest = {
  readonly timeoutMs: number;
  /** The body of a POST; undefined for a GET. */
  readonly json?: string;
  readonly tls?: ClientTls | undefined;
};

export type HttpAnswer = { readonly text: string } | { readonly problem: string };

const maxAnswerChars = 1024 * 1024;

/** Returns the body of an answer with a status of 2xx, or the problem. A problem never has the URL, which may contain a token. */
export function sendRequest(url: string, { timeoutMs, json, tls }: HttpRequest): Promise<HttpAnswer> {
  const signal = AbortSignal.timeout(timeoutMs);
  const post = json === undefined ? {} : { method: 'POST', headers: { 'content-type': 'application/json' } };
  return new Promise<HttpAnswer>((resolve, reject) => {
    const request = (url.startsWith('https:') ? httpsRequest : httpRequest)(url, {
      ...post,
      ...tls,
      signal,
      agent: false,
    });
    request.on('error', reject).end(json);
    request.on('response', (response) => {
      const { statusCode = 0 } = response;
      let text = '';
      response.setEncoding('utf8').on('error', reject);
      response.on(
        'data',
        (part: string) =>
          (text += part).length > maxAnswerChars && response.destroy(new Error('the answer is too long')),
      );
      response.on('end', () =>
        resolve(statusCode >= 200 && statusCode < 300 ? { text } : { problem: `HTTP status ${statusCode}` }),
      );
    });
  }).catch((error: unknown) => {
    const { message, code = '' } = error as NodeJS.ErrnoException;
    return { problem: signal.aborted ? `no answer within ${timeoutMs / 1000} s` : cleanLine(message || code, 200) };
  });
}
