// A repository of pgBackRest that the region file describes, and how a node calls pgBackRest for it.
import type { Argv } from '../../lib/host/processes/exec.ts';
import type { RegionSpec } from '../file/schema.ts';
import { reservedStanza, type RepositoryKeys } from '../file/schema/repository.ts';

/** `own`: the region writes to the repository. `source`: the region is only restored from it. */
export type Repository = RepositoryKeys & { readonly stanza: string; readonly use: 'own' | 'source' };

/** `proof` has the hash of the configuration with which WAL has reached the repository. */
export const repositoryFiles = {
  config: '/etc/cfha/pgbackrest.conf',
  ca: '/etc/cfha/pgbackrest-ca.pem',
  fetcher: '/etc/cfha/pgbackrest-get',
  proof: '/etc/cfha/pgbackrest-proved',
} as const;

const nameDefaultStanza = ({ region }: RegionSpec): string => (region === reservedStanza ? `${region}-region` : region);

export function findRepository(spec: RegionSpec, use: Repository['use'] = 'own'): Repository | undefined {
  const keys = (use === 'own' ? spec.backup : spec.postgres.source?.backup)?.repository;
  return keys && { ...keys, stanza: keys.stanza ?? nameDefaultStanza(spec), use };
}

export const hasRepository = (spec: RegionSpec): boolean =>
  (findRepository(spec) ?? findRepository(spec, 'source')) !== undefined;

export function describeRepository({ s3, directory = '', stanza }: Repository): string {
  return `${s3 === undefined ? directory : `https://${s3.endpoint}/${s3.bucket}${s3.path}`} (stanza ${stanza})`;
}

/**
 * With --config, pgBackRest reads no other file. So an administrator's own configuration has no effect on the
 * repository.
 */
export function pgbackrestArgv({ stanza }: Repository, ...words: readonly string[]): Argv {
  return ['pgbackrest', `--config=${repositoryFiles.config}`, `--stanza=${stanza}`, ...words];
}

export function listRepositoryCommands(repository: Repository): { archive: string; restore: string } {
  return {
    archive: pgbackrestArgv(repository, 'archive-push', '%p').join(' '),
    restore: `/bin/sh ${repositoryFiles.fetcher} %f %p`,
  };
}

// The copy of a former configuration may have the last key of the former backups, so it loses only its access to S3.
const withdrawAccessScript = `rm -f -- "$1"
for former in "$1".until-*; do [ ! -f "$former" ] || sed -i '/^repo1-s3-key-secret=/d' "$former"; done`;

/** Returns the command after which a former node can neither read nor delete the region's backups in S3. */
export function withdrawAccessArgv(config: string = repositoryFiles.config): Argv {
  return ['sh', '-euc', withdrawAccessScript, 'withdraw-access', config];
}
