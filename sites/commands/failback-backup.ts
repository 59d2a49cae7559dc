// The backup for a failback, which returns the primary's role to the first site. The second site packs its data into a
// tar file and sends it to the first site, which unpacks it.
import { closeSync, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { removeDirectoryTree } from '../../lib/host/files/directories.ts';
import { OperationalError, type Argv, type Result } from '../../lib/host/processes/exec.ts';
import { asUserArgv } from '../../lib/host/identity.ts';
import { localExec } from '../../lib/host/processes/spawn.ts';
import { openRegularFile, hashOpenFile } from '../../lib/host/files/open-file.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { sshCommand } from '../../lib/host/ssh/ssh.ts';
import { buildDataPaths, hasVolumes } from '../../lib/postgres/data/data-directory.ts';
import { runProgram } from '../site/programs.ts';
import { findTarProblem, listTarMembersArgv } from './failback-tar-check.ts';
import { getBackupPath, openBackup, type FailbackBackup } from './failback-folder.ts';
import { expectSuccess } from '../../lib/postgres/client/libpq/stderr.ts';
import { createUnfinishedCopy, markCopyComplete } from '../../lib/node/data/replace-data.ts';
import { readControlData, requireFreeBytes, buildDataReplacement } from './base-backup.ts';
import { createUserDirectory } from './data-folders.ts';
import { siteCallArgv, type BackupCall } from '../login/calls.ts';
import type { Site } from '../config/site.ts';
import { removeStandbyFiles } from './standby-files.ts';
import { warnOfRejoin } from '../rules/loss/rejoin-warning.ts';
import { nameSiteCommands } from '../rules/advised-commands.ts';

const daySeconds = 86_400;

/**
 * Runs `cfha sites receive-backup` on the first site, over ssh. `inputFile`: the file descriptor of the backup to
 * send.
 */
async function runReceiveBackup(site: Site, call: BackupCall, inputFile?: number): Promise<void> {
  const target = { ...site.spec.ssh, address: site.spec.first.address };
  const remote = siteCallArgv(target.user, call);
  const ssh = sshCommand(target, 'none', remote);
  expectSuccess(
    `ssh ${target.user}@${site.spec.first.host}`,
    await localExec({ ...ssh, timeoutMs: daySeconds * 1000, ...(inputFile === undefined ? {} : { inputFile }) }),
  );
}

/**
 * Tests that both sites have space for a backup, and returns the size of the data in bytes. Throws `OperationalError`
 * if a site lacks space.
 */
export async function requireBackupSpace(site: Site): Promise<number> {
  const { data } = buildDataPaths(site.spec.postgres.data);
  const parent = dirname(data);
  const first = nameSiteCommands(site.spec.first);
  if (hasVolumes(data, site.user))
    throw new OperationalError(
      warnOfRejoin(
        `${data} has tablespaces or a link as pg_wal, which this failback cannot send. Run ${first.rejoin}, then ${first.switchover}, on the first site`,
      ),
    );
  // du exits with an error if PostgreSQL removes a file while du runs, but the printed size is still usable.
  const { stdout } = await site.exec({ argv: asUserArgv(site.user, ['du', '-sb', data]), timeoutMs: 600_000 });
  const bytes = Number(/^\d+/.exec(stdout)?.[0] ?? NaN);
  const { bavail, bsize } = statfsSync(parent);
  if (!Number.isSafeInteger(bytes)) throw new OperationalError(`du could not determine the size of ${data}`);
  if (bavail * bsize < bytes)
    throw new OperationalError(
      `${bytes} bytes are needed in ${parent} for the backup, but only ${bavail * bsize} are free`,
    );
  await runReceiveBackup(site, ['receive-backup', '--bytes', String(bytes)]);
  return bytes;
}

/** Packs this site's data and sends them to the first site. PostgreSQL must have been shut down. */
export async function sendBackup(site: Site, systemId: string): Promise<void> {
  const bytes = await requireBackupSpace(site);
  const { data } = buildDataPaths(site.spec.postgres.data);
  const folder = `${data}.cfha-release`;
  createUserDirectory(folder, site.user);
  try {
    const file = `${folder}/pgbackup.tar.gz`;
    const excludes = ['--exclude=./postmaster.pid', '--exclude=./pg_replslot/cfha_global'];
    const plainFileOptions = ['--hard-dereference', '--mode=ug-s,-t'];
    await runProgram(
      site,
      asUserArgv(site.user, ['tar', '-C', data, ...excludes, ...plainFileOptions, '-czf', file, '.']),
      daySeconds,
    );
    const handle = asServiceUser(site.user, () => openRegularFile(file));
    try {
      const sha256 = await hashOpenFile(handle);
      await runReceiveBackup(
        site,
        ['receive-backup', '--about', JSON.stringify({ systemId, bytes, sha256 } satisfies FailbackBackup)],
        handle,
      );
    } finally {
      closeSync(handle);
    }
  } finally {
    removeDirectoryTree(folder, site.user);
  }
}

/** Runs a program as the service user, with the received backup as standard input. */
async function runWithBackupAsInput(site: Pick<Site, 'spec' | 'user'>, argv: Argv): Promise<Result> {
  const inputFile = openBackup(site.spec);
  try {
    return await localExec({ argv: asUserArgv(site.user, argv), inputFile, timeoutMs: daySeconds * 1000 });
  } finally {
    closeSync(inputFile);
  }
}

// Unpacked files keep their group read permission, because the data directory may have been created with initdb
// --allow-group-access. Other users get no permissions.
const unpackScript = 'umask 027; exec tar -C "$1" --no-same-owner --no-same-permissions -xzf -';

/**
 * Unpacks the received backup next to the data directory. Throws `OperationalError` if the checksum or the system
 * identifier differs from the value that the second site has sent. Also throws if space is lacking, the tar file is
 * unsafe, or the database was not shut down cleanly.
 */
export async function unpackBackup(site: Site, backup: FailbackBackup): Promise<void> {
  const file = getBackupPath(site.spec);
  await verifyBackupChecksum(site, backup);
  requireFreeBytes(site.spec.postgres.data, backup);
  const listing = await runWithBackupAsInput(site, listTarMembersArgv);
  expectSuccess('tar', listing);
  const problem = findTarProblem(listing.stdout, backup.bytes);
  if (problem !== undefined) throw new OperationalError(`${file} is not unpacked: it contains ${problem}`);
  const copying = createUnfinishedCopy(buildDataReplacement(site));
  expectSuccess('tar', await runWithBackupAsInput(site, ['sh', '-euc', unpackScript, 'unpack', copying]));
  const control = await readControlData(site, copying);
  if (control.systemId !== backup.systemId || control.state !== 'shut down')
    throw new OperationalError(
      `${file} contains a database that has another system identifier or was not shut down cleanly (${control.systemId}, ${control.state}): nothing was changed`,
    );
  removeStandbyFiles(site, copying);
  await runProgram(site, asUserArgv(site.user, ['sync', '-f', copying]), 600);
  markCopyComplete(buildDataReplacement(site));
}

async function verifyBackupChecksum(site: Site, { sha256 }: FailbackBackup): Promise<void> {
  const handle = openBackup(site.spec);
  try {
    if ((await hashOpenFile(handle)) === sha256) return;
  } finally {
    closeSync(handle);
  }
  throw new OperationalError(
    `${getBackupPath(site.spec)} is damaged, its checksum differs: run pgsql-standby-release again`,
  );
}
