// Runs a look on a host, and tells a host that is lost from a look that has failed.
import { findConnectionError, type Hosts } from '../../lib/host/hosts.ts';
import { parseCallAnswer, type buildCallCommand, type NodeCall } from '../../lib/host/node-calls/call.ts';
import { timeoutExitCode } from '../../lib/host/processes/exec.ts';
import type { Message } from '../../region/messages.ts';

/**
 * The programs of a look have their own, shorter limits. This one ends a look that reads a file on a disk that hangs.
 * It applies on the node, so that the look does not keep the node's lock.
 */
const limitSeconds = 180;
const timeoutCodes = [timeoutExitCode, 137];

/** Throws `OperationalError` if the look has failed. */
export async function takeLook<Answer>(
  { run }: Pick<Hosts, 'run'>,
  host: string,
  call: Pick<NodeCall<unknown, Answer>, 'name' | 'answer'>,
  { argv, input }: ReturnType<typeof buildCallCommand>,
): Promise<{ readonly answer: Answer } | { readonly lost: Message }> {
  const result = await run(host, { argv: ['timeout', '-k', '1', String(limitSeconds), ...argv], input });
  const because = timeoutCodes.includes(result.code ?? 0)
    ? `its state was not read within ${limitSeconds} s; one of its disks may hang`
    : findConnectionError(result);
  if (because !== undefined) return { lost: { code: 'UNREACHABLE', host, because } };
  return { answer: parseCallAnswer(call, result) };
}
