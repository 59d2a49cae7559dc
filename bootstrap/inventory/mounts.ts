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

const defaultNfsOptions = 'nofail,_netdev,soft,timeo=100,retrans=3';

/** Returns the mount of the WAL archive; undefined without `postgres.archive.mount`. */
export function findArchiveMount({ postgres: { archive } }: RegionSpec): Mount | undefined {
  const { directory, mount } = archive ?? {};
  if (directory === undefined || mount === undefined) return undefined;
  const type = mount.type ?? (mount.from.includes(':/') ? 'nfs' : 'auto');
  const options = mount.options ?? (type.startsWith('nfs') ? defaultNfsOptions : 'nofail');
  return { at: directory, from: mount.from, type, options, pass: '0', mode: '0700' };
}
