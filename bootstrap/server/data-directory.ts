// Names the user of a data directory, and runs programs and edits of the configuration files as that user.
import { findUser, execAs } from '../../lib/host/identity.ts';
import { buildGoalCall, type NodeCall } from '../../lib/host/node-calls/call.ts';
import type { Argv, Exec } from '../../lib/host/processes/exec.ts';

/** The user of the operating system that owns the data directory and runs PostgreSQL. */
export const serviceUser = 'postgres';

/** `cfha remove` disables a line of PostgreSQL's files with this prefix, also the first line of cfha.conf. */
export const removedLinePrefix = '# cfha remove: ';

/**
 * Returns the command that makes a call of lib/node/data/settings-files.ts as the service user, for at most 60 s. Without
 * the time limit, that user could make bootstrap wait forever by stopping the process.
 */
export function buildSettingsEdit<Request>(
  call: NodeCall<Request, unknown>,
  request: NoInfer<Request>,
  user = serviceUser,
): Readonly<{ run: Argv; input: string }> {
  const { run, input } = buildGoalCall(call, request, user);
  return { run: ['timeout', '60', ...run], input };
}

/** Returns undefined on a node that still lacks the service user. */
export async function findServiceExec(exec: Exec): Promise<Exec | undefined> {
  const user = await findUser(serviceUser, exec);
  return user && execAs(user, exec);
}
