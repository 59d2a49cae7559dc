// Removes the cluster and cfha from this node. Files are removed by name, because an administrator may keep others in
// the same folders. rm(1) does that, because it is safe in a directory that another user changes meanwhile.
import { basename } from 'node:path';
import * as z from 'zod';
import { removeChangeRecords } from '../../../../bootstrap/nodes/retirement.ts';
import { removalFile } from '../../../../lib/node/procedure/removal-record.ts';
import { exists } from '../../../../lib/host/files/disk.ts';
import { isLink, listMatching, removeIfEmpty } from '../../../../lib/host/files/tree.ts';
import { findUser } from '../../../../lib/host/identity.ts';
import { defineNodeCall } from '../../../../lib/host/node-calls/call.ts';
import { runChecked, succeeds } from '../../../../lib/host/processes/checked.ts';
import { OperationalError, type Exec } from '../../../../lib/host/processes/exec.ts';
import { watcherStateDirectory } from '../../../../meta/watcher.ts';
import { agentAliasPath, agentPath, executablePath, routesUnitPath } from '../../../../region/inventory/paths.ts';
import { savedCibFile } from '../../../../lib/pacemaker/cib/file.ts';

const remove = (exec: Exec, paths: readonly string[]) => runChecked(exec, ['rm', '-rf', '--', ...paths]);
const systemctl = (exec: Exec, ...words: readonly string[]) => runChecked(exec, ['systemctl', ...words]);

export const removeClusterCall = defineNodeCall({
  name: 'remove-cluster',
  request: z.object({}),
  answer: z.void(),
  run: async (_, { exec }) => {
    await systemctl(exec, 'stop', 'cfha-*.timer', 'cfha-*.socket', 'cfha-*.path');
    await destroyCluster(exec);
    await stopPcsd(exec);
    await systemctl(exec, 'stop', 'cfha-*.service');
    await remove(exec, listOwnUnitFiles('/etc/systemd/system'));
    await systemctl(exec, 'daemon-reload');
    await systemctl(exec, 'reset-failed', 'cfha-*', 'pcsd*');
  },
});

/** pcs ignores its own errors, so its result is checked. */
async function destroyCluster(exec: Exec): Promise<void> {
  const isConfigured = (): boolean => ['/etc/corosync/corosync.conf', savedCibFile].some(exists);
  if (isConfigured()) await runChecked(exec, ['pcs', 'cluster', 'destroy']);
  if (isConfigured() || (await succeeds(exec, ['systemctl', '--quiet', 'is-active', 'corosync', 'pacemaker'])))
    throw new OperationalError('pcs cluster destroy has left the cluster in place');
}

/** pcsd can hang after SIGTERM, and clients would wait for systemd's timeout. */
async function stopPcsd(exec: Exec): Promise<void> {
  await systemctl(exec, '--quiet', '--no-reload', 'disable', 'pcsd.service');
  if ((await exec({ argv: ['systemctl', 'stop', 'pcsd.service'], timeoutMs: 10_000 })).code === 0) return;
  await systemctl(exec, 'kill', '--signal=KILL', 'pcsd.service');
  await systemctl(exec, 'stop', 'pcsd.service');
}

/** Each unit follows its links and drop-ins. The routes stay, because the clients or the archive may need them. */
function listOwnUnitFiles(folder: string): readonly string[] {
  const linkFolders = listMatching(folder, /\.(wants|requires)$/);
  const units = listMatching(folder, /^cfha-.*\.(service|timer|socket|path)$/).filter((one) => one !== routesUnitPath);
  return [
    ...units.flatMap((unit) => [...linkFolders.map((links) => `${links}/${basename(unit)}`), `${unit}.d`, unit]),
    ...listMatching(folder, /\.service\.d$/).flatMap((dropIns) => listMatching(dropIns, /^cfha-.*\.conf$/)),
  ];
}

export const removeFilesCall = defineNodeCall({
  name: 'remove-files',
  request: z.object({ files: z.array(z.string()) }),
  answer: z.void(),
  run: async ({ files }, { exec }) => {
    const settings = listMatching('/etc/cfha', /^(fencing.*[.-]password|feed-service\..*|wal\.conf|wal-compressed)$/);
    const state = ['/var/lib/cfha/cfpgsql', watcherStateDirectory];
    await remove(exec, [...files, ...settings, ...state, '/var/lib/pcsd/known-hosts', '/var/lib/pcsd/pcs_users.conf']);
    await runChecked(exec, ['usermod', '--password', '!', 'hacluster']);
    if ((await findUser('cfha_health', exec)) !== undefined) await runChecked(exec, ['userdel', 'cfha_health']);
  },
});

const ownFolders = ['/etc/cfha', '/var/lib/cfha'];

/** The record goes last, and in the same call as the executable, which may be the one that continues the removal. */
export const removeProgramsCall = defineNodeCall({
  name: 'remove-programs',
  request: z.object({ kept: z.array(z.string()) }),
  /** What is left. */
  answer: z.array(z.string()),
  run: async ({ kept }, { exec }) => {
    const isPackaged =
      (await succeeds(exec, ['dpkg-query', '--search', executablePath])) ||
      (await succeeds(exec, ['rpm', '--query', '--file', executablePath]));
    if (!isPackaged) await remove(exec, [agentPath, agentAliasPath, executablePath]);
    await removeChangeRecords(exec);
    await remove(exec, [removalFile]);
    for (const folder of [...ownFolders, '/usr/lib/ocf/resource.d/cfha']) if (!isLink(folder)) removeIfEmpty(folder);
    const left = [...kept, ...ownFolders.flatMap((folder) => listMatching(folder, /^[^.]/))].filter(exists);
    return [...(isPackaged ? ['the package cfha'] : []), ...left];
  },
});
