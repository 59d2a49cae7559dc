// Sends a request to one voter and reads its answer.
import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import type { LeaseRequest, VoterAnswer } from './voter.ts';
import {
  voterAnswerSchema,
  maxLineLength,
  parseGreeting,
  signLine,
  verifyLine,
  toWireRequest,
  type HmacInputs,
} from './protocol.ts';

export type VoterTarget = {
  /** The voter's address in global.yaml. */
  readonly host: string;
  readonly port: number;
  /** The key from which the HMAC keys for this voter's requests and answers are derived. */
  readonly key: Buffer;
  /** Called with the reason if the voter was reached but gave no valid answer. */
  readonly onProblem?: (problem: string) => void;
};

type ParsedVoterLine = { readonly nonce: string } | { readonly answer: VoterAnswer } | { readonly because: string };

/**
 * Sends a request to a voter. Returns undefined if the voter does not answer in time, or if the answer has no valid
 * HMAC.
 */
export function askVoter(
  { host, port, key, onProblem }: VoterTarget,
  request: LeaseRequest,
  timeoutMs: number,
): Promise<VoterAnswer | undefined> {
  const ownNonce = randomBytes(16).toString('hex');
  const hmacInputs = { key, voter: host, site: request.site };
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    let rest = '';
    let voterNonce: string | undefined;
    const end = (answer: VoterAnswer | undefined): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(answer);
    };
    const timer = setTimeout(() => end(undefined), timeoutMs);
    const receive = (line: string): void => {
      const read: ParsedVoterLine =
        voterNonce === undefined
          ? parseGreeting(line)
          : parseVoterAnswer(line, { ...hmacInputs, direction: 'answer', nonce: `${ownNonce} ${voterNonce}` }, request);
      if ('because' in read) onProblem?.(read.because);
      if (!('nonce' in read)) return end('answer' in read ? read.answer : undefined);
      voterNonce = read.nonce;
      const message = { nonce: ownNonce, request: toWireRequest(request) };
      socket.write(signLine({ ...hmacInputs, direction: 'request', nonce: voterNonce }, message));
    };
    socket.on('error', () => end(undefined)).on('close', () => end(undefined));
    socket.setEncoding('utf8').on('data', (more: string) => {
      rest += more;
      const at = rest.indexOf('\n');
      if (at > maxLineLength || (at < 0 && rest.length > maxLineLength)) return end(undefined);
      if (at < 0) return;
      const line = rest.slice(0, at);
      rest = rest.slice(at + 1);
      receive(line);
    });
  });
}

function parseVoterAnswer(line: string, hmacInputs: HmacInputs, request: LeaseRequest): ParsedVoterLine {
  const answer = voterAnswerSchema.safeParse(verifyLine(hmacInputs, line));
  if (!answer.success)
    return { because: 'answers with an invalid signature: check witnesses.secret.file on that host and on this host' };
  const { granted, holder, ...report } = answer.data;
  return {
    answer: { ...report, granted: granted && matchesRequest(request, { epoch: report.epoch, holder }), holder },
  };
}

/**
 * Whether an answer names the requested epoch and site. If a voter grants a different epoch than the requested one, the
 * site treats the answer as a refusal.
 */
function matchesRequest(
  { operation, epoch, site }: LeaseRequest,
  answer: Pick<VoterAnswer, 'epoch' | 'holder'>,
): boolean {
  return (operation !== 'renew' && operation !== 'acquire') || (answer.epoch === epoch && answer.holder === site);
}
