// Where the backups of `postgres.source.backup` are, and whether the new region would write to the same place.
import { findExternalTool, type ExternalTool } from '../../../lib/jobs/external-tools.ts';
import { findWalArchive } from '../../backup/archive/files.ts';
import { buildArchiveMount, findArchiveMount, type Mount } from '../../../region/inventory/mounts.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { BackupSourceKeys } from '../../../region/file/schema/backup-source.ts';
import { describeRepository, findRepository, type Repository } from '../../../region/repository/repository.ts';

/** An archive of `cfha wal` with its directory as `name`, a stanza of pgBackRest, or a server of Barman. */
export type BackupPlace = {
  readonly tool: 'cfha' | ExternalTool;
  readonly name: string;
  /** The file system of the directory, if the region file names it. */
  readonly mount?: Mount | undefined;
  /** Set if the region file configures pgBackRest. */
  readonly repository?: Repository;
};

export function toPlace(repository: Repository): BackupPlace {
  const { stanza, directory = '', mount } = repository;
  return { tool: 'pgbackrest', name: stanza, mount: mount && buildArchiveMount(directory, mount), repository };
}

export type BackupSource = {
  readonly place: BackupPlace;
  /** The value for `cfha backup restore --to`. */
  readonly to: string;
  /** The options of that command which select the backup and the target. */
  readonly options: readonly string[];
};

/** Returns what `postgres.source.backup` restores; undefined without that key. */
export function findBackupSource(spec: RegionSpec): BackupSource | undefined {
  const keys = spec.postgres.source?.backup;
  if (keys === undefined) return undefined;
  const place = findNamedPlace(spec, keys) ?? findOwnPlace(spec);
  const to = keys.to ?? keys.time ?? 'latest';
  const values = Object.entries({ to, timeline: keys.timeline, from: keys.from });
  return (
    place && {
      place,
      to,
      options: values.flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`)),
    }
  );
}

function findNamedPlace(spec: RegionSpec, { directory, mount, ...tools }: BackupSourceKeys): BackupPlace | undefined {
  const repository = findRepository(spec, 'source');
  if (repository !== undefined) return toPlace(repository);
  if (directory === undefined) return findExternalTool(tools);
  if (mount !== undefined) return { tool: 'cfha', name: directory, mount: buildArchiveMount(directory, mount) };
  return directory === spec.postgres.archive?.directory ? findOwnPlace(spec) : { tool: 'cfha', name: directory };
}

/** Returns where the region itself stores its WAL and backups; undefined if cfha knows no such place. */
export function findOwnPlace(spec: RegionSpec): BackupPlace | undefined {
  const repository = findRepository(spec);
  if (repository !== undefined) return toPlace(repository);
  const directory = spec.postgres.archive?.directory;
  if (directory === undefined) return findExternalTool(spec.backup);
  return { tool: 'cfha', name: directory, mount: findArchiveMount(spec) };
}

export const describePlace = ({ tool, name, repository }: BackupPlace): string =>
  repository !== undefined
    ? describeRepository(repository)
    : { cfha: name, pgbackrest: `the stanza ${name} of pgBackRest`, barman: `the server ${name} of Barman` }[tool];

/** Returns the administrator's own archive_command; empty if the region has none. */
export function findOwnArchiveCommand(spec: RegionSpec): string {
  const archive = findWalArchive(spec);
  return archive?.by === 'own' ? archive.archiveCommand : '';
}

/**
 * Whether the region file sends WAL or backups to this place: as its own place, or by an archive_command that has the
 * place's name.
 */
export function isWrittenByRegion(spec: RegionSpec, place: BackupPlace): boolean {
  const { tool, name, mount } = place;
  const own = findOwnPlace(spec);
  if (own !== undefined && describePlace(own) === describePlace(place) && own.mount?.from === mount?.from) return true;
  const words = findOwnArchiveCommand(spec).split(tool === 'cfha' ? /[\s='"]/ : /[^\w-]/);
  return words.some((word) => `${word}/`.startsWith(`${name}/`));
}

/**
 * Whether the new instance may have the system identifier of an existing database, and so continue the archive of that
 * database.
 */
export function keepsSystemId({ postgres: { source = {} } }: RegionSpec): boolean {
  return (source.in_place ?? source.tar ?? source.clone ?? source.backup) !== undefined;
}
