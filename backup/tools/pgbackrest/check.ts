// Checks each repository of a pgBackRest stanza by itself, because each must serve a restore when the others are lost.
import { join } from 'node:path';
import { isMissing } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { locateProgram, tryProgram } from '../../../lib/jobs/programs.ts';
import { controlDataArgv, parseControlData } from '../../../lib/postgres/data/controldata.ts';
import type { Backup } from '../../../wal/archive-contents/backups.ts';
import { openWalAccess } from '../external/archive.ts';
import { catchToolError, describeFailure, ToolError } from '../external/program.ts';
import { selectChecked } from '../external/selection.ts';
import { buildDamage, findGap } from '../external/wal-check.ts';
import type { Damage } from '../tool.ts';
import { openArchive } from './archive.ts';
import { openPgbackrestProgram, readManifest, type Catalog, type Pgbackrest, type StoredBackup } from './catalog.ts';
import { formatUpgradeRemedy, type Repository } from './info.ts';

type Selection = { readonly catalog: Catalog; readonly only: readonly Backup[] | undefined };

export async function checkRepositories(
  job: Job,
  program: Pgbackrest,
  { catalog, only }: Selection,
): Promise<readonly Damage[]> {
  const problems = [...catalog.problems, ...(await compareWithLocalCluster(job, program, catalog))];
  for (const backup of catalog.backups) problems.push(...(await findPageErrors(program, backup)));
  for (const part of await listParts(program, { catalog, only }))
    problems.push(...(await verify(job, program.stanza, part)));
  const damage = problems.map(buildDamage);
  if (catalog.repositories.length === 1) return damage;
  const open = (repositories: readonly Repository[]) =>
    openWalAccess(openArchive(job, program, () => Promise.resolve(repositories)));
  const names = await open(catalog.repositories).listWal();
  for (const repository of catalog.repositories) {
    damage.push(
      ...(await findGap(
        selectNeededSegments(names, repository),
        open([repository]).listWal,
        `pgBackRest’s repo${repository.key}`,
      )),
    );
  }
  return damage;
}

/** A repository, or one backup in it. */
type Part = { readonly repository: number; readonly id?: string };

/** Before version 2.55, `verify` accepts --set, but reads the whole repository. */
async function listParts(program: Pgbackrest, { catalog, only }: Selection): Promise<readonly Part[]> {
  return only === undefined || !(await program.isVersionFrom(55))
    ? catalog.repositories.map(({ key }) => ({ repository: key }))
    : selectChecked(catalog.backups, only);
}

/** After a major upgrade without `stanza-upgrade`, the stanza still lists the backups of the former cluster as the current ones. */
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

/** Returns a sentence if the backup has copied pages with a wrong checksum. pgBackRest only warns about them, and `verify` accepts them. */
export async function findPageErrors(program: Pgbackrest, backup: StoredBackup): Promise<readonly string[]> {
  const manifest = await catchToolError(readManifest(program, backup));
  const name = `the backup ${backup.id} in repo${backup.repository}`;
  if (manifest instanceof ToolError) return [`${name} is damaged: ${manifest.message}`];
  const [first, ...more] = manifest.damagedFiles;
  if (first === undefined) return [];
  const files = more.length === 0 ? first : `${first} and ${more.length} more files`;
  return [`${name} has pages with a wrong checksum in ${files}, so the server’s data were damaged. Run cfha scan`];
}

/** After damage, `pgbackrest verify` fails in 2.33. In later versions it exits with 0, and logs "status: error". */
async function verify(job: Job, stanza: string, { repository: key, id }: Part): Promise<readonly string[]> {
  const options = [`--repo=${key}`, ...(id === undefined ? [] : [`--set=${id}`])];
  const result = await openPgbackrestProgram(job, stanza, 'info').attempt('verify', ...options);
  if (result.code === 0 && !result.stdout.includes('status: error')) return [];
  const log = result.stdout.split('\n').filter((line) => !/verify command (begin|end)/.test(line));
  const details = result.code === 0 ? log.join(' ').replaceAll(/P\d+ +INFO: /g, '') : describeFailure(result);
  return [`pgbackrest verify of repo${key}: ${details.replaceAll(/\s+/g, ' ').trim().slice(0, 600)}`];
}

/** Returns the segments among `names` from the start of a repository's newest backup on. Retention may have removed earlier ones. */
function selectNeededSegments(names: readonly string[], { backups }: Repository): readonly string[] {
  const start = backups.flatMap(({ archive }) => archive.start ?? []).at(-1);
  if (start === undefined) return [];
  return names.filter((name) => !name.endsWith('.history') && name >= start && name.slice(8) >= start.slice(8));
}
