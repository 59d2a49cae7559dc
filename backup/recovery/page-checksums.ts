// Compares each page of a stopped trial copy with its checksum. Reading the tables touches no index, and pg_basebackup
// skips a page whose header has a high LSN.
import { relative } from 'node:path';
import type { Job } from '../../lib/jobs/job.ts';
import { formatLastOutputLines, locateProgram, tryProgram } from '../../lib/jobs/programs.ts';
import { locateRestoredData } from './plan.ts';
import type { RestoredData } from './server.ts';

const maxReportedFiles = 5;

/** A backup may have torn pages of free space maps and visibility maps, which the server resets when it reads them. */
const isSelfRepairing = (file: string): boolean => /_(fsm|vm)(\.\d+)?$/.test(file);

/**
 * Returns a sentence for each damaged file. Says so if pg_checksums cannot read all pages, as without checksums or with
 * a stray file.
 */
export async function findDamagedPages(job: Job, { plan, tablespaces }: RestoredData): Promise<readonly string[]> {
  const data = locateRestoredData(plan);
  await tablespaces.keep(); // until now, the links in pg_tblspc lead to the live tablespaces
  job.progress('reading all pages');
  const result = await tryProgram(job, [locateProgram(job, 'pg_checksums'), '--check', `--pgdata=${data}`]);
  if (!result.stdout.includes('Checksum operation completed'))
    job.progress(`the pages of the indexes were not all tested: ${formatLastOutputLines(result)}`);
  const failures = [...result.stderr.matchAll(/checksum verification failed in file "(.+?)",/g)];
  return [...new Set(failures.map(([, file = '']) => relative(data, file)))]
    .filter((file) => !isSelfRepairing(file))
    .slice(0, maxReportedFiles)
    .map((file) => `${file} has a damaged page`);
}
