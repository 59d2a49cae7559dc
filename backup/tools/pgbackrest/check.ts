// Checks each repository of a pgBackRest stanza by itself, because each must serve a restore when the others are lost.
import { join } from 'node:path';
import { isMissing } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { locateProgram, tryProgram } from '../../../lib/jobs/programs.ts';
import { controlDataArgv, parseControlData } from '../../../lib/postgres/data/controldata.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { findGap } from '../../wal-survey.ts';
import { openWalAccess } from '../external/archive.ts';
import { catchToolError, describeFailure, ToolError } from '../external/program.ts';
import type { Damage } from '../tool.ts';
import { openArchive } from './archive.ts';
import { openPgbackrestProgram, readManifest, type Catalog, type Pgbackrest, type StoredBackup } from './catalog.ts';
import { formatUpgradeRemedy, type Repository } from './info.ts';

export async function checkCatalog(job: Job, program: Pgbackrest, catalog: Catalog): Promise<readonly string[]> {
  const problems = [...catalog.problems, ...(await compareWithLocalCluster(job, program, catalog))];
  for (const backup of catalog.backups) problems.push(...(await findSourceDamage(program, backup)));
  if (catalog.repositories.length === 1) return problems;
  const open = (repositories: readonly Repository[]) =>
    openWalAccess(openArchive(job, program, () => Promise.resolve(repositories)));
  const names = await open(catalog.repositories).listWal();
  for (const repository of catalog.repositories) {
    const gap = await findGap(
      selectNeededSegments(names, repository),
      open([repository]).listWal,
      `pgBackRest’s repo${repository.key}`,
    );
    if (gap !== undefined) problems.push(gap);
  }
  return problems;
}

type Selection = { readonly catalog: Catalog; readonly wanted: readonly Backup[] };

export async function verifyBackups(
  job: Job,
  program: Pgbackrest,
  { catalog, wanted }: Selection,
): Promise<readonly Damage[]> {
  const stored = catalog.backups.filter(({ id }) => wanted.some((one) => one.id === id));
  const damage: Damage[] = [];
  for (const backup of stored)
    damage.push(...(await findSourceDamage(program, backup)).map((says) => ({ says, backup: backup.id })));
  for (const part of listParts(catalog, stored)) damage.push(...(await verify(job, program.stanza, part)));
  return damage;
}

/** A repository, or with `set` one backup in it. `ids`: the backups that it must vouch for. */
type Part = { readonly repository: number; readonly set?: string; readonly ids: readonly string[] };

/**
 * Each call with --set reads the files of the full backup again. For more backups than this, the whole repository is
 * less work.
 */
const maxSingleBackups = 4;

function listParts(catalog: Catalog, stored: readonly StoredBackup[]): readonly Part[] {
  const isAll = stored.length === catalog.backups.length;
  if (!isAll && stored.length <= maxSingleBackups)
    return stored.map(({ repository, id }) => ({ repository, set: id, ids: [id] }));
  return catalog.repositories
    .map(({ key }) => ({
      repository: key,
      ids: stored.filter(({ repository }) => repository === key).map(({ id }) => id),
    }))
    .filter(({ ids }) => isAll || ids.length > 0);
}

/**
 * After a major upgrade without `stanza-upgrade`, the stanza still lists the backups of the former cluster as the
 * current ones.
 */
async function compareWithLocalCluster(
  job: Job,
  { stanza, call }: Pgbackrest,
  catalog: Catalog,
): Promise<readonly string[]> {
  const { data } = job.settings;
  if (isMissing(join(data, 'global/pg_control'))) return [];
  const { systemId } = parseControlData(await tryProgram(job, controlDataArgv(locateProgram(job, 'pg_ctl'), data)));
  return systemId === catalog.systemId
    ? []
    : [`the stanza ${stanza} is for another database cluster than ${data}. ${formatUpgradeRemedy(call)}`];
}

/** Returns a sentence if the backup is of a server with lost files or damaged pages. `verify` accepts such a backup. */
export async function findSourceDamage(program: Pgbackrest, backup: StoredBackup): Promise<readonly string[]> {
  const manifest = await catchToolError(readManifest(program, backup));
  const name = `the backup ${backup.id} in repo${backup.repository}`;
  if (manifest instanceof ToolError) return [`${name} is damaged: ${manifest.message}`];
  if (manifest.loss !== undefined) return [`${name} lacks data that its server had lost (${manifest.loss})`];
  const [first, ...more] = manifest.damagedFiles;
  if (first === undefined) return [];
  const files = more.length === 0 ? first : `${first} and ${more.length} more files`;
  return [`${name} has pages with a wrong checksum in ${files}, so the server’s data were damaged. Run cfha scan`];
}

/** After damage, `pgbackrest verify` fails in 2.33. In later versions it exits with 0, and logs "status: error". */
async function verify(job: Job, stanza: string, { repository: key, set, ids }: Part): Promise<readonly Damage[]> {
  const options = [`--repo=${key}`, ...(set === undefined ? [] : [`--set=${set}`])];
  const result = await openPgbackrestProgram(job, stanza, 'info').attempt('verify', ...options);
  if (result.code === 0 && !result.stdout.includes('status: error')) return [];
  const log = result.stdout.split('\n').filter((line) => !/verify command (begin|end)/.test(line));
  const details = result.code === 0 ? log.join(' ').replaceAll(/P\d+ +INFO: /g, '') : describeFailure(result);
  const says = `pgbackrest verify of repo${key} fails: ${details.replaceAll(/\s+/g, ' ').trim().slice(0, 600)}`;
  const failed = [...result.stdout.matchAll(/backup: (\S+), status: (?!valid)/g)].map(([, id = '']) => id);
  // Without a report on a backup or on WAL, the command has failed as a whole.
  const hasReport = failed.length > 0 || result.stdout.includes('total WAL checked');
  return [{ says }, ...(hasReport ? failed : ids).map((backup) => ({ says, backup }))];
}

/**
 * Returns the segments among `names` from the start of a repository's newest backup on. Retention may have removed
 * earlier ones.
 */
function selectNeededSegments(names: readonly string[], { backups }: Repository): readonly string[] {
  const start = backups.flatMap(({ archive }) => archive.start ?? []).at(-1);
  if (start === undefined) return [];
  return names.filter((name) => !name.endsWith('.history') && name >= start && name.slice(8) >= start.slice(8));
}
