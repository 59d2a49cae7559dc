// Tells the simulated hosts which program or script a command runs.
import { basename } from 'node:path';
import type { NodeCall } from '../../../lib/host/node-calls/call.ts';

/** The program of a command, or the name of the script; with its arguments. */
export function called(run: readonly string[]): { program: string; args: readonly string[] } {
  const words = run[0] === 'env' ? run.slice(run.indexOf('--') + 1) : run;
  const [program = '', , , script = ''] = words;
  if (script === 'keep-sbd') return called(words.slice(5));
  if (program === 'timeout') return called(words.slice(words[1] === '-k' ? 4 : 2));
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
