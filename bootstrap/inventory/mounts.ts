// The mount of the WAL archive, with the fields of /etc/fstab.
import type { RegionSpec } from '../region-file/schema.ts';

export type Mount = {
  readonly at: string;
  readonly from: string;
  readonly type: string;
  readonly options: string;
  /** The last field of /etc/fstab: 2 if fsck checks the file system at boot, else 0. */
  readonly pass: '0' | '2';
  readonly mode: string;
};

/**
 * The mount option that lets PostgreSQL write to NFS under SELinux, where all files of a mount have one label. Without SELinux, mount(8)
 * ignores the option.
 */
const nfsLabelOption = 'context=system_u:object_r:postgresql_db_t:s0';

/**
 * `bg`: a node that boots while the NFS server is down retries the mount until the server is back. `nosharecache`: another mount of the
 * same export may have another label.
 */
const defaultNfsOptions = `nofail,_netdev,bg,soft,timeo=100,retrans=3,nosharecache,${nfsLabelOption}`;

/** Returns the mount of the WAL archive; undefined without `postgres.archive.mount`. */
export function findArchiveMount({ postgres: { archive } }: RegionSpec): Mount | undefined {
  const { directory, mount } = archive ?? {};
  if (directory === undefined || mount === undefined) return undefined;
  const type = mount.type ?? (mount.from.includes(':/') ? 'nfs' : 'auto');
  const options = mount.options ?? (type.startsWith('nfs') ? defaultNfsOptions : 'nofail');
  return { at: directory, from: mount.from, type, options, pass: '0', mode: '0700' };
}
