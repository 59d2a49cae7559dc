// The results of the jobs of a pair of sites. A pair has no node attributes, so its primary keeps them in a table,
// which the standby receives. So the results outlive a site.
import {
  buildJobAttributeName,
  findNewestJobResult,
  type JobName,
  type NodeAttributes,
} from '../../meta/job-results.ts';
import { cleanLine } from '../host/foreign-text.ts';
import { OperationalError } from '../host/processes/exec.ts';
import { formatErrorMessage } from '../host/system-error.ts';
import { readText, type Row } from '../postgres/client/row.ts';
import { formatNextResult, type Publisher } from './publisher.ts';
import { formatCreateTableSql, queryServer, queryServerStatus, readJobTable } from './server.ts';

/** The site of a pair on which a job runs. The service user can call the functions. */
export type JobSite = {
  readonly name: string;
  /** Whether this site may accept clients now. A primary that may not could have been replaced. */
  readonly isServing: () => boolean;
  /** Whether the other site archives into this directory too. */
  readonly sharesArchive: (directory: string) => boolean;
};

export const runsServingPrimary = async (site: JobSite, data: string): Promise<boolean> =>
  site.isServing() && (await queryServerStatus(data))?.inRecovery === false;

export const resultsTable = 'results';

/** A row stands for one attribute of one node. */
export const parseSiteResults = (rows: readonly Row[]): readonly NodeAttributes[] =>
  rows.map((row) => ({
    name: cleanLine(readText(row, 'node')),
    attributes: Object.fromEntries([[readText(row, 'name'), cleanLine(readText(row, 'value'))]]),
  }));

export const readSiteResults = async (data: string): Promise<readonly NodeAttributes[]> =>
  parseSiteResults(await readJobTable(data, resultsTable));

export function createSitePublisher(site: JobSite, data: string): Publisher {
  let failure: string | undefined;
  let stored = Promise.resolve();
  const store = async (job: JobName, problem: string | undefined): Promise<void> => {
    if (!(await runsServingPrimary(site, data)))
      throw new OperationalError('only the site that accepts clients stores results');
    await queryServer(
      data,
      formatCreateTableSql(`${resultsTable} (name text primary key, node text not null, value text not null)`),
    );
    await queryServer(
      data,
      `insert into cfha_jobs.${resultsTable} values ($1, $2, $3) on conflict (name) do update set node = $2, value = $3`,
      [
        buildJobAttributeName(job),
        site.name,
        formatNextResult(findNewestJobResult(await readSiteResults(data), job), problem),
      ],
    );
  };
  return {
    publish: (job, problem) => {
      stored = stored
        .then(() => store(job, problem))
        .catch((error: unknown) => {
          failure = cleanLine(formatErrorMessage(error));
        });
    },
    end: () => stored.then(() => failure),
  };
}
