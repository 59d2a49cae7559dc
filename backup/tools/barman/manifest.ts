// Compares a backup of Barman with the backup_manifest that pg_basebackup has written. `barman verify-backup` does not
// serve: Barman 2 lacks it, and it fails on every compressed backup.
import { join } from 'node:path';
import { isMissing } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { locateProgram } from '../../../lib/jobs/programs.ts';
import { openToolProgram, readManifestLines } from '../external/program.ts';

/** A backup with `backup_method = rsync` has no manifest. */
export const hasManifest = (directory: string): boolean => !isMissing(join(directory, 'backup_manifest'));

/** Throws `ToolError` if a file differs from the manifest. `ignored`: paths that need not match. */
export async function verifyFiles(job: Job, directory: string, ignored: readonly string[] = []): Promise<void> {
  const { run } = openToolProgram(job, [locateProgram(job, 'pg_verifybackup'), '--no-parse-wal']);
  await run(...ignored.map((path) => `--ignore=${path}`), directory);
}

/** Returns the size of the files in the manifest whose paths begin with `prefix`; 0 without a manifest. */
export async function addManifestSizes(directory: string, prefix = ''): Promise<number> {
  if (!hasManifest(directory)) return 0;
  let sum = 0;
  await readManifestLines(join(directory, 'backup_manifest'), (line) => {
    const [, path, size] = /"Path": "(.*)", "Size": (\d+)/.exec(line) ?? [];
    if (path?.startsWith(prefix) === true) sum += Number(size);
  });
  return sum;
}
