// Copies WAL files into the archive of the pair (archive_command: `cfha sites archive-wal %p %f`), and removes expired files.
// https://www.postgresql.org/docs/current/continuous-archiving.html
import { lstatSync, statfsSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { copyFile, exists, canWriteDirectory, listDirectory, deleteFile } from '../../lib/host/files/disk.ts';
import { fingerprintFile } from '../../lib/host/files/transfer.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import type { LogLine } from '../rules/facts.ts';
import type { SiteName } from '../config/site-name.ts';
import type { Site } from '../config/site.ts';
import type { PairSpec } from '../config/schema.ts';

type ArchiveOptions = {
  readonly spec: PairSpec;
  readonly site: SiteName | undefined;
  readonly say: (line: LogLine) => void;
};

/** Archives one WAL file. Returns the exit code for PostgreSQL: 0 allows PostgreSQL to remove the file, 1 makes PostgreSQL try again. */
export async function archiveWalFile({ spec, site, say }: ArchiveOptions, rest: readonly string[]): Promise<0 | 1> {
  // Only the first site archives WAL.
  if (site !== 'first') {
    say(['INFO', `Not on ${spec.first.host}, exiting`]);
    return 0;
  }
  const [from, name] = rest;
  const problem =
    from === undefined || name === undefined || name !== basename(name)
      ? 'archive-wal needs two arguments: %p %f'
      : await copyToArchive(from, name, spec.archive);
  if (problem !== undefined) say(['ERROR', problem]);
  return problem === undefined ? 0 : 1;
}

/** Copies a WAL file into the archive. Returns why that failed; undefined if the archive has the file. */
async function copyToArchive(from: string, name: string, archive: PairSpec['archive']): Promise<string | undefined> {
  if (archive === undefined) return 'archive.write is not set in global.yaml';
  const { write } = archive;
  const to = join(write, name);
  if (exists(to)) {
    // PostgreSQL may archive the same file again after a crash. A file with the same name but different content comes from another
    // PostgreSQL instance.
    const same = (await fingerprintFile(to)).sha256 === (await fingerprintFile(from)).sha256;
    return same
      ? undefined
      : `${to} exists already with other content: two servers archive into one directory, or the directory has files of an earlier server. Move the files that are not needed out of the archive`;
  }
  const { uid, gid, size } = statSync(from);
  if (!canWriteDirectory(write, { uid, groups: [gid] }))
    return `${write} is missing or not writable: mount it, or change its owner to PostgreSQL’s user`;
  const { bavail, bsize } = statfsSync(write);
  if (bavail * bsize < size) return `${write} is full: ${bavail * bsize} bytes are free`;
  copyFile(from, to, { uid, gid });
  return undefined;
}

/**
 * Returns the names of WAL files that are more than `days` older than the newest file. The age counts from the newest file, so that no file
 * expires only because the clock has jumped ahead. Timeline history files never expire.
 */
export function selectExpiredFiles(
  files: readonly { readonly name: string; readonly mtimeMs: number }[],
  { days, nowMs }: { readonly days: number; readonly nowMs: number },
): readonly string[] {
  const lastMs = Math.min(nowMs, Math.max(...files.map(({ mtimeMs }) => mtimeMs)));
  return files
    .filter(
      ({ name, mtimeMs }) =>
        /^[0-9A-F]{24}(\.[0-9A-F]{8}\.backup|\.partial)?$/.test(name) && lastMs - mtimeMs > days * 86_400_000,
    )
    .map(({ name }) => name);
}

/** Removes expired WAL files from the pair's archive, as the service user. Returns the number of removed files. */
export function pruneArchive({ spec: { archive }, user }: Pick<Site, 'spec' | 'user'>, nowMs: number): number {
  if (archive === undefined) return 0;
  return asServiceUser(user, () => {
    const files = listDirectory(archive.write).flatMap((name) => {
      const found = lstatSync(join(archive.write, name), { throwIfNoEntry: false });
      return found?.isFile() === true ? { name, mtimeMs: found.mtimeMs } : [];
    });
    const old = selectExpiredFiles(files, { days: archive.days, nowMs });
    for (const name of old) deleteFile(join(archive.write, name));
    return old.length;
  });
}
