// Takes a base backup of the other site, and replaces this site's data with that backup.
import { dirname } from 'node:path';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { withServiceClient, type ServiceClient } from '../../lib/postgres/client/libpq/service-file.ts';
import { parseSourceSize, sourceSizeArgv, type SourceSize } from '../../lib/postgres/data/base-backup.ts';
import { runControlData, type ControlData } from '../../lib/postgres/data/controldata.ts';
import { buildDataPaths, inspectDataDirectoryParent } from '../../lib/postgres/data/data-directory.ts';
import {
  inspectRoomForCopy,
  takeVerifiedBackup,
  markCopyComplete,
  removeReplacedData,
  replaceData,
  type DataReplacement,
} from '../../lib/node/data/replace-data.ts';
import { expectSuccess } from '../../lib/postgres/client/libpq/stderr.ts';
import { findBaseBackupObstacle } from '../../lib/postgres/data/disk-space.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import { writeStandbyFiles } from './standby-files.ts';
import { buildTlsConninfo } from '../config/tls.ts';

const dayMs = 86_400_000;

/**
 * Calls `work` with a client for the other site's PostgreSQL. The client has two entries in its libpq connection
 * service file: `replication` for pg_basebackup, and `database` for pg_rewind.
 */
export function withOtherSiteClient<T>(site: Site, work: (client: ServiceClient) => Promise<T>): Promise<T> {
  const { database, postgres } = site.spec;
  const { passfile, replication_user: user } = database;
  const base = {
    host: getOtherSiteSpec(site).address,
    port: String(postgres.port),
    user,
    passfile,
    connect_timeout: '5',
    ...buildTlsConninfo(site.spec),
  };
  const services = {
    replication: { ...base, replication: 'true', dbname: 'replication' },
    database: { ...base, dbname: 'postgres' },
  };
  const prefix = `${dirname(buildDataPaths(postgres.data).data)}/.cfha-ask-`;
  return withServiceClient(
    { prefix, user: site.user, exec: site.exec, services, passwords: database.password_auth },
    work,
  );
}

/**
 * Returns the size of the other site's data. Throws `OperationalError` if this site cannot hold a base backup of them.
 */
export async function requireBaseBackupSpace(site: Site): Promise<SourceSize> {
  const argv = sourceSizeArgv(`${site.spec.postgres.programs}/psql`, 'database');
  const source = parseSourceSize(await withOtherSiteClient(site, (other) => other.run(argv, { timeoutMs: 20_000 })));
  refuseObstacle(
    findBaseBackupObstacle({ ...source, ...(await inspectRoomForCopy(buildDataReplacement(site), source)) }),
  );
  return source;
}

/** Throws `OperationalError` if the file system of the data directory has no room for a copy of `source`. */
export function requireFreeBytes(data: string, { bytes }: { readonly bytes: number }): void {
  refuseObstacle(findBaseBackupObstacle({ bytes, ...inspectDataDirectoryParent(data) }));
}

function refuseObstacle(obstacle: string | undefined): void {
  if (obstacle !== undefined) throw new OperationalError(`${obstacle}: the data are unchanged`);
}

/** The parts of `Site` that are needed to work on the data directory. */
type SiteData = Pick<Site, 'spec' | 'user' | 'exec'>;

export function buildDataReplacement({ spec: { postgres }, user, exec }: SiteData): DataReplacement {
  return { pgctl: `${postgres.programs}/pg_ctl`, user, exec, paths: buildDataPaths(postgres.data) };
}

/**
 * Takes a base backup of the other site into a directory next to this site's data directory, and verifies the backup.
 */
export async function takeOtherSiteBackup(site: Site): Promise<void> {
  const source = await requireBaseBackupSpace(site);
  const replacement = buildDataReplacement(site);
  const failed = await takeVerifiedBackup(replacement, {
    run: (argv) => withOtherSiteClient(site, (other) => other.run(argv, { timeoutMs: dayMs })),
    leftMs: () => dayMs,
    source,
  });
  if (failed !== undefined) expectSuccess(failed.program, failed.result);
  writeStandbyFiles(site, replacement.paths.unfinished);
  markCopyComplete(replacement);
}

export function readControlData(site: SiteData, data: string): Promise<ControlData> {
  return runControlData(buildDataReplacement(site), data);
}

/**
 * Replaces the data directory with the finished base backup. The old directory is renamed, and stays until PostgreSQL
 * runs with the new data.
 */
export async function replaceSiteData(site: Site): Promise<void> {
  const note = await replaceData(buildDataReplacement(site));
  if (note !== '') site.log(['WARNING', note]);
}

export function removeReplacedSiteData(site: Site): Promise<void> {
  return removeReplacedData(buildDataReplacement(site));
}
