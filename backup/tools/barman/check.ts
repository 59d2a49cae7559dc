// Verifies the files of Barman's backups, and reports what `barman check` says about the stored backups and WAL.
import { join } from 'node:path';
import type { Job } from '../../../lib/jobs/job.ts';
import { expectFreeSpace, withWorkDirectory } from '../../work-directory.ts';
import { catchToolError, ToolError } from '../external/program.ts';
import type { Damage } from '../tool.ts';
import { isCompressed, locateData, query, type Barman, type Catalog } from './catalog.ts';
import { checksSchema, type StoredBackup } from './formats.ts';
import { hasManifest, verifyFiles } from './manifest.ts';
import { describeObstacle, restoreBackup } from './restore.ts';

/**
 * The checks that concern what is stored. The others, such as the connection to PostgreSQL, concern the next backup.
 */
const storeChecks = new Set([
  'archiver_errors',
  'systemid_coherence',
  'minimum_redundancy_requirements',
  'backup_maximum_age',
  'backup_minimum_size',
  'wal_maximum_age',
  'wal_size',
]);

export async function checkCatalog(barman: Barman, catalog: Catalog): Promise<readonly string[]> {
  const problems = [...catalog.problems];
  for (const { name, says } of await listFailedChecks(barman))
    if (storeChecks.has(name)) problems.push(says);
    else barman.warn(says);
  return problems;
}

export async function listFailedChecks(barman: Barman): Promise<readonly { name: string; says: string }[]> {
  const checks = await catchToolError(query(barman, checksSchema, ['check']));
  if (checks instanceof ToolError) return [{ name: '', says: checks.message }];
  return Object.entries(checks)
    .filter(([, { status }]) => status !== 'OK')
    .map(([name, { hint }]) => ({
      name,
      says: `barman check ${barman.server} fails at "${name.replaceAll('_', ' ')}"${hint && `: ${hint.trim()}`}`,
    }));
}

export async function verifyBackups(
  job: Job,
  barman: Barman,
  backups: readonly StoredBackup[],
): Promise<readonly Damage[]> {
  const damage: Damage[] = [];
  for (const backup of backups)
    damage.push(...(await verifyBackup(job, barman, backup)).map((says) => ({ says, backup: backup.id })));
  return damage;
}

async function verifyBackup(job: Job, barman: Barman, backup: StoredBackup): Promise<readonly string[]> {
  const data = locateData(barman, backup);
  const obstacle = describeObstacle(backup);
  if (obstacle !== undefined) return [obstacle];
  if (!hasManifest(data))
    return [`the backup ${backup.id} lacks ${data}/backup_manifest, which Barman writes with backup_method = postgres`];
  const result = await catchToolError(
    isCompressed(barman, backup) ? verifyCopy(job, barman, backup) : verifyFiles(job, data),
  );
  return result instanceof ToolError ? [`the backup ${backup.id} is damaged: ${result.message}`] : [];
}

/**
 * Before PostgreSQL 18, pg_verifybackup reads no tar file, so a compressed backup is unpacked into a work directory.
 */
function verifyCopy(job: Job, barman: Barman, backup: StoredBackup): Promise<void> {
  return withWorkDirectory(join(job.settings.backup?.scratch ?? job.home, 'cfha-check'), (work) => {
    expectFreeSpace([{ directory: work, bytes: backup.bytes }]);
    const placeTablespace = ({ oid }: { readonly oid: string }): string => join(work, oid);
    return restoreBackup(job, barman, { chain: [backup], directory: join(work, 'data'), placeTablespace });
  });
}
