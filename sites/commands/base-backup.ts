// Takes a base backup of the other site, and replaces this site's data by it.
import { dirname } from 'node:path';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { withServiceClient, type ServiceClient } from '../../lib/postgres/client/service-file.ts';
import { readSourceSize, sourceSizeArgv } from '../../lib/postgres/data/base-backup.ts';
import { runControlData, type ControlData } from '../../lib/postgres/data/controldata.ts';
import { buildDataPaths, checkSwapSpace } from '../../lib/postgres/data/data-directory.ts';
import {
  takeVerifiedBackup,
  markCopyComplete,
  removeReplacedData,
  replaceData,
  type DataReplacement,
} from '../../lib/postgres/data/replace-data.ts';
import { expectSuccess } from '../../lib/postgres/client/stderr.ts';
import { findCopyObstacle } from '../../lib/postgres/data/disk-space.ts';
import { getOtherHost, type Site } from '../config/site.ts';
import { writeStandbyFiles } from './standby-files.ts';
import { listTlsConninfo } from '../config/tls.ts';

const dayMs = 86_400_000;

/**
 * Calls `ask` with a client for the other site's PostgreSQL. The client's libpq service `replication` is for pg_basebackup, `database` for
 * pg_rewind.
 */
export function withOtherServer<T>(site: Site, ask: (asking: ServiceClient) => Promise<T>): Promise<T> {
  const { database, postgres } = site.spec;
  const { passfile, replication_user: user } = database;
  const base = {
    host: getOtherHost(site).address,
    port: String(postgres.port),
    user,
    passfile,
    connect_timeout: '5',
    ...listTlsConninfo(site.spec),
  };
  const services = {
    replication: { ...base, replication: 'true', dbname: 'replication' },
    database: { ...base, dbname: 'postgres' },
  };
  const prefix = `${dirname(buildDataPaths(postgres.data).data)}/.cfha-ask-`;
  return withServiceClient(
    { prefix, user: site.user, exec: site.exec, services, passwords: database.password_auth },
    ask,
  );
}

/** Throws `OperationalError` if this site has too little space for a base backup, or the other site has tablespaces. */
export async function requireCopySpace(site: Site): Promise<void> {
  const { programs, data } = site.spec.postgres;
  const source = readSourceSize(
    await withOtherServer(site, (other) =>
      other.run(sourceSizeArgv(`${programs}/psql`, 'database'), { timeoutMs: 20_000 }),
    ),
  );
  requireFreeBytes(data, source);
}

/** Throws `OperationalError` if a copy of `source` does not fit beside the data directory. */
export function requireFreeBytes(
  data: string,
  source: { readonly bytes: number; readonly tablespaces?: readonly string[] },
): void {
  const obstacle = findCopyObstacle({ ...source, ...checkSwapSpace(data) });
  if (obstacle !== undefined) throw new OperationalError(`${obstacle}: nothing was changed`);
}

type SiteData = Pick<Site, 'spec' | 'user' | 'exec'>;

export function describeReplacement({ spec: { postgres }, user, exec }: SiteData): DataReplacement {
  return { pgctl: `${postgres.programs}/pg_ctl`, user, exec, paths: buildDataPaths(postgres.data) };
}

/** Takes a base backup of the other site into a directory beside this site's data, and verifies it. */
export async function copyOtherSite(site: Site): Promise<void> {
  await requireCopySpace(site);
  const replacement = describeReplacement(site);
  const failed = await takeVerifiedBackup(replacement, {
    run: (argv) => withOtherServer(site, (other) => other.run(argv, { timeoutMs: dayMs })),
    leftMs: () => dayMs,
  });
  if (failed !== undefined) expectSuccess(failed.program, failed.result);
  writeStandbyFiles(site, replacement.paths.unfinished);
  markCopyComplete(replacement);
}

export function readControlData(site: SiteData, data: string): Promise<ControlData> {
  return runControlData(describeReplacement(site), data);
}

/** Renames the complete copy to the data directory. The old data stay beside the new directory until PostgreSQL runs with the new ones. */
export function replaceSiteData(site: Site): Promise<void> {
  return replaceData(describeReplacement(site));
}

export function removeReplacedSiteData(site: Site): void {
  removeReplacedData(describeReplacement(site));
}
