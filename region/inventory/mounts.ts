// The mounts of the WAL archives, with the fields of /etc/fstab.
import { getOwn } from '../../lib/own-property.ts';
import type { ByArchive, RegionSpec } from '../file/schema.ts';
import type { MountKeys } from '../file/schema/storage.ts';

/** A file system to mount. `at`: the mount point. `from`: the device or NFS export. */
export type Mount = {
  readonly at: string;
  readonly from: string;
  readonly type: string;
  readonly options: string;
  /** The last field of /etc/fstab: 2 if fsck checks the file system at boot, else 0. */
  readonly pass: '0' | '2';
  /**
   * The mode of the mount point, which must belong to the service user. Undefined for a read-only mount, whose owner
   * and mode cannot be changed.
   */
  readonly mode: string | undefined;
  /** Whether bootstrap refuses to mount over a directory that contains files. The mount would hide these files. */
  readonly needsEmptyDirectory?: true;
};

/**
 * The mount option that lets PostgreSQL write to NFS under SELinux, where all files of a mount have one label. Without
 * SELinux, mount(8) ignores the option.
 */
const nfsLabelOption = 'context=system_u:object_r:postgresql_db_t:s0';

/**
 * The default mount options for NFS. `bg`: a node that boots while the NFS server is down retries the mount until the
 * server is back. `nosharecache`: this mount can have its own SELinux label, even if the same export is also mounted
 * elsewhere.
 */
const defaultNfsOptions = `nofail,_netdev,bg,soft,timeo=100,retrans=3,nosharecache,${nfsLabelOption}`;

export function buildArchiveMount(at: string, mount: MountKeys, isReadOnly = false): Mount {
  const type = mount.type ?? (mount.from.includes(':/') ? 'nfs' : 'auto');
  const options = mount.options ?? (type.startsWith('nfs') ? defaultNfsOptions : 'nofail');
  const access = isReadOnly ? { options: `${options},ro`, mode: undefined } : { options, mode: '0700' };
  return { at, from: mount.from, type, pass: '0', needsEmptyDirectory: true, ...access };
}

type ArchiveKeys = { readonly directory?: string | undefined; readonly mount?: MountKeys | undefined };

/** Returns the keys that say in which directory the region stores its WAL. */
export const findArchiveKeys = ({ postgres, backup }: RegionSpec): ArchiveKeys =>
  postgres.archive ?? backup?.repository ?? {};

/** Returns the mount of a region's WAL archive or repository; undefined without the key `mount`. */
export function findArchiveMount(spec: RegionSpec): Mount | undefined {
  const { directory, mount } = findArchiveKeys(spec);
  return directory === undefined || mount === undefined ? undefined : buildArchiveMount(directory, mount);
}

/**
 * Returns the mount of a WAL archive on one site of a pair: the site's own archive (`write`) or the other site's
 * (`read`). Returns undefined if the site's `mounts` has no such key.
 */
export function findSiteMount({ pair }: RegionSpec, site: string, archive: keyof ByArchive<never>): Mount | undefined {
  const mount = getOwn(pair?.archives?.mounts, site)?.[archive];
  return pair?.archives && mount && buildArchiveMount(pair.archives[archive], mount, archive === 'read');
}

/** Returns the mounts of all WAL archives on a node of a region, or on a site. */
export function listArchiveMounts(spec: RegionSpec, node: string): readonly Mount[] {
  const mounts = [findArchiveMount(spec), findSiteMount(spec, node, 'write'), findSiteMount(spec, node, 'read')];
  return mounts.filter((mount) => mount !== undefined);
}
