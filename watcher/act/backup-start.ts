// Starts the backup job after this node has replaced a lost primary. That job archives the segments which the lost
// primary had not archived. By the timer's next hour, the server may have recycled them.
import type { Exec } from '../../lib/host/processes/exec.ts';
import { findNode, isPrimary, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { findBackupTimerInstallTime } from '../../meta/job-results.ts';
import type { Actor } from '../actor.ts';

type Context = { readonly exec: Exec; readonly log: (line: string) => void };

export function createBackupTask(): Actor {
  let see: ReturnType<typeof createBackupStarter> | undefined;
  const act: Actor['act'] = (context) => {
    see ??= createBackupStarter(context);
    return see(context);
  };
  return { topic: { name: 'backupStart' }, intervalMs: 0, limitMs: 10_000, act };
}

/** Returns a function that must get each reading of the region. */
export function createBackupStarter(
  context: Context,
): (region: { readonly view: View; readonly node: string }) => Promise<void> {
  let last = { name: '', wasLost: false };
  return async ({ view, node }) => {
    last.wasLost ||= findNode(view, last.name)?.online === false;
    const primary = view.nodes.find((one) => isPrimary(view, one));
    if (primary === undefined) return;
    const isDue = last.wasLost && isSameNode(primary.name, node);
    last = { name: primary.name, wasLost: false };
    if (isDue) await startBackupJob(view, context);
  };
}

/** An administrator who has stopped the timer wants no job. */
async function startBackupJob({ nodes }: View, { exec, log }: Context): Promise<void> {
  const systemctl = (...words: readonly string[]) => exec({ argv: ['systemctl', ...words], timeoutMs: 3000 });
  if (findBackupTimerInstallTime(nodes) === undefined || (await systemctl('is-active', 'cfha-backup.timer')).code !== 0)
    return;
  const { code, failure, stderr } = await systemctl('start', '--no-block', 'cfha-backup.service');
  log(
    code === 0
      ? 'started cfha-backup.service, because the former primary is lost'
      : `cfha-backup.service has not started: ${failure ?? stderr.trim()}`,
  );
}
