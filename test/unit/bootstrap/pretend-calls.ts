// Tells the simulated hosts which program or script a command runs.
import { basename } from 'node:path';
import type { NodeCall } from '../../../lib/host/node-calls/call.ts';

function unwrap(run: readonly string[]): readonly string[] {
  const words = run[0] === 'env' ? run.slice(run.indexOf('--') + 1) : run;
  if (words[3] === 'keep-sbd') return unwrap(words.slice(5));
  return words[0] === 'timeout' ? unwrap(words.slice(words[1] === '-k' ? 4 : 2)) : words;
}

/** The program of a command, or the name of the script; with its arguments. */
export function called(run: readonly string[]): { program: string; args: readonly string[] } {
  const words = unwrap(run);
  const [program = '', , , script = ''] = words;
  if (words[1] === 'node-call') return { program: words[2] ?? '', args: words.slice(3) };
  return program === 'sh'
    ? { program: script, args: words.slice(4) }
    : { program: basename(program), args: words.slice(1) };
}

/** The request of a node call. `sent`: the input of its command. */
export function readRequest<Request>(call: Pick<NodeCall<Request, unknown>, 'request'>, sent: string): Request {
  return call.request.parse((JSON.parse(sent) as { request: unknown }).request);
}

/** The result of a node call that has answered. */
export const answerCall = (answer: unknown) => ({ code: 0, stdout: JSON.stringify({ answer }), stderr: '' });
