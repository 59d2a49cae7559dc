// Describes where a database lives: its data directory, its WAL, its tablespaces and its configuration files.
// https://www.postgresql.org/docs/current/storage-file-layout.html
import { lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isMissing } from '../../host/files/disk.ts';
import { parseMountTable } from '../../host/storage/mount-table.ts';

export type Tablespace = {
  readonly oid: string;
  /** The target of the link pg_tblspc/OID. For a tablespace in place, which has no link, the path of that directory. */
  readonly location: string;
};

/** The directories that hold the data. All paths are absolute. */
export type Storage = {
  /** The data directory, with all links resolved. */
  readonly data: string;
  /** The directory that holds the WAL. `lost`: pg_wal is a link to a directory that does not exist. */
  readonly wal: { readonly kind: 'inside' | 'link' | 'mount' | 'lost'; readonly path: string };
  readonly tablespaces: readonly Tablespace[];
  /** The mount points, bind mounts included, at or below the data directory and the tablespaces' `PG_…` directories. */
  readonly mounts: readonly string[];
};

export type Layout = Storage & {
  /** postgresql.conf, followed by the files that it includes. These files may be outside the data directory. */
  readonly configFiles: readonly string[];
};

/** Returns true if the path is the directory itself, or below it. */
export const isWithin = (path: string, directory: string): boolean => `${path}/`.startsWith(`${directory}/`);

type StorageFacts = Pick<Storage, 'data' | 'tablespaces'> & {
  /** Undefined if pg_wal is no link. */
  readonly walLink: { readonly target: string; readonly exists: boolean } | undefined;
  /** The text of /proc/self/mountinfo. */
  readonly mountTable: string;
};

export function describeStorage({ data, tablespaces, walLink, mountTable }: StorageFacts): Storage {
  const mounts = [...new Set(parseMountTable(mountTable).map(({ point }) => point))].filter(
    (mount) => isWithin(mount, data) || tablespaces.some(({ location }) => mount.startsWith(`${location}/PG_`)),
  );
  const inside = join(data, 'pg_wal');
  const wal: Storage['wal'] =
    walLink === undefined
      ? { kind: mounts.includes(inside) ? 'mount' : 'inside', path: inside }
      : { kind: walLink.exists ? 'link' : 'lost', path: walLink.target };
  return { data, wal, tablespaces: tablespaces.toSorted((a, b) => Number(a.oid) - Number(b.oid)), mounts };
}

/**
 * Returns the directories of a database on this host. The data directory may be empty or missing. The caller chooses
 * the rights.
 */
export function readStorage(pgdata: string): Storage {
  const data = isMissing(pgdata) ? resolve(pgdata) : realpathSync(pgdata);
  const links = join(data, 'pg_tblspc');
  const wal = join(data, 'pg_wal');
  const oids = isMissing(links) ? [] : readdirSync(links).filter((name) => /^\d+$/.test(name));
  const target = readLinkTarget(wal);
  return describeStorage({
    data,
    tablespaces: oids.map((oid) => ({ oid, location: readLinkTarget(join(links, oid)) ?? join(links, oid) })),
    walLink: target === undefined ? undefined : { target, exists: !isMissing(wal) },
    mountTable: readFileSync('/proc/self/mountinfo', 'utf8'),
  });
}

function readLinkTarget(path: string): string | undefined {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink ? resolve(path, '..', readlinkSync(path)) : undefined;
}

/**
 * Returns why a copy cannot be swapped for these data (swap.ts), with the remedy; undefined if it can. A mount point
 * cannot be renamed, and the rename of a directory takes along everything below it.
 */
export function findSwapObstacle({ data, wal, tablespaces, mounts }: Storage): string | undefined {
  if (mounts.length > 0) return findMountObstacle(data, mounts[0]);
  if (wal.kind === 'lost') return `${data}/pg_wal is a link to ${wal.path}, which is missing. Mount or create it`;
  if (wal.kind === 'link' && isWithin(wal.path, data))
    return `${data}/pg_wal is a link to ${wal.path}, inside the data directory. Move that directory out, and correct the link`;
  return findInnerTablespace(data, tablespaces);
}

/** Returns why a directory cannot be renamed or removed. `mount`: a mount point at or below it, if there is one. */
export function findMountObstacle(directory: string, mount: string | undefined): string | undefined {
  if (mount === undefined) return undefined;
  return mount === directory
    ? `${directory} is a file system of its own, so a rename cannot replace it. Move the data into a directory below the mount point`
    : `${mount} is a mount point, which would move away with the former data. Mount the volume elsewhere, and link to a directory on it`;
}

/** Returns why one of the tablespaces cannot be kept beside the data directory `data`; undefined if all can. */
export function findInnerTablespace(data: string, tablespaces: readonly Tablespace[]): string | undefined {
  const inner = tablespaces.find(({ location }) => isWithin(resolve(data, location), data));
  return inner === undefined ? undefined : describeInnerTablespace(inner);
}

export const describeInnerTablespace = ({ oid, location }: Tablespace): string =>
  `the tablespace ${oid} is in ${location}, inside the data directory. Move its tables to a tablespace outside, and drop it`;
