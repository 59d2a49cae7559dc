// Finds out whether pgBackRest knows other database hosts than this node. Before version 2.55, `pgbackrest help` shows
// only the first host.
import { join } from 'node:path';
import { listDirectory, readText } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';

const includeFolder = '/etc/pgbackrest/conf.d';

function listDefaultFiles(): readonly string[] {
  const included = listDirectory(includeFolder).filter((name) => name.endsWith('.conf'));
  return [
    '/etc/pgbackrest.conf',
    '/etc/pgbackrest/pgbackrest.conf',
    ...included.map((name) => join(includeFolder, name)),
  ];
}

export function knowsOtherHosts({ settings: { pgbackrestConfig } }: Job): boolean {
  const files = pgbackrestConfig === undefined ? listDefaultFiles() : [pgbackrestConfig];
  return files.some((file) => /^\s*(pg|db)\d*-host\s*=/m.test(readText(file) ?? ''));
}
