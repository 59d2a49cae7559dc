// Takes this node out of service. The data, the certificate and the firewall rules stay.
import * as z from 'zod';
import { recordFolder } from '../../lib/changes/marks.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { deleteFile, isDirectory, makeDirectory, replaceFile } from '../../lib/host/files/disk.ts';
import { listMatching } from '../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { runChecked, succeeds } from '../../lib/host/processes/checked.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { firewallUnit, removalMarkerPath, routesUnit } from '../../region/inventory/paths.ts';

const disable = (exec: Exec, unit: string) => runChecked(exec, ['systemctl', 'disable', '--now', unit]);

async function stopCluster(exec: Exec): Promise<void> {
  for (const unit of ['pacemaker.service', 'corosync-qdevice.service', 'corosync.service'])
    if (await succeeds(exec, ['systemctl', 'cat', unit])) await disable(exec, unit);
}

export const stopClusterCall = defineNodeCall({
  name: 'stop-cluster',
  request: z.object({}),
  answer: z.void(),
  run: (_, { exec }) => stopCluster(exec),
});

async function disableOwnUnits(exec: Exec): Promise<void> {
  for (const kind of ['timer', 'service']) {
    // Some versions of systemctl fail if no unit matches.
    const { stdout } = await exec({ argv: ['systemctl', 'list-unit-files', '--no-legend', `cfha-*.${kind}`] });
    for (const unit of stdout.match(/^\S+/gm) ?? [])
      if (unit !== firewallUnit && unit !== routesUnit && !unit.includes('@.')) await disable(exec, unit);
  }
}

/** The present step of a change may be written meanwhile, so a first attempt may fail. */
export async function removeChangeRecords(exec: Exec): Promise<void> {
  const argv = ['rm', '-rf', recordFolder] as const;
  if (!(await succeeds(exec, argv))) await runChecked(exec, argv);
}

const clusterKeys = ['/etc/corosync/authkey', '/etc/pacemaker/authkey', '/var/lib/pcsd/known-hosts'];

/**
 * Without the keys and passwords, the host can neither join, fence, stream nor change the archive, even if its services
 * are started.
 */
export const retireCall = defineNodeCall({
  name: 'retire',
  request: z.object({ files: z.array(z.string()) }),
  answer: z.void(),
  run: async ({ files }, { exec }) => {
    await disableOwnUnits(exec);
    await stopCluster(exec);
    // One of the files is in a directory of the service user. Unlike a flush, rm opens nothing there.
    await runChecked(exec, [
      'rm',
      '-f',
      '--',
      ...files,
      ...listMatching('/etc/cfha', /^fencing.*password$/),
      ...clusterKeys,
    ]);
    await removeChangeRecords(exec);
    await runChecked(exec, ['systemctl', 'daemon-reload']);
    const time = new Date(timeOfDayMs()).toISOString().slice(0, 19).replace('T', ' ');
    const root = { uid: 0, gid: 0 };
    if (!isDirectory('/etc/cfha')) makeDirectory('/etc/cfha', { ...root, mode: 0o755 });
    const marker = `cfha bootstrap removed this node from its region at ${time} UTC.\n`;
    replaceFile(removalMarkerPath, marker, { ...root, mode: 0o644 });
    deleteFile('/etc/corosync/corosync.conf');
  },
});
