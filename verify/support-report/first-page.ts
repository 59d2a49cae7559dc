// Formats README.txt, the first page of the tar file of `cfha report`.
import type { HistoryEntry } from '../../status/history/entry.ts';
import { formatHistory } from '../../status/history/report.ts';
import type { Diagnosis } from '../diagnose/diagnosis.ts';
import { formatDiagnosis } from '../diagnose/text.ts';

export type ReportFacts = {
  /** The name of the region; empty if it is unknown. */
  readonly region: string;
  readonly now: Date;
  readonly version: string;
  readonly diagnosis: Diagnosis;
  /** The output of `cfha status` from the node that reports the worst status. */
  readonly status: string | undefined;
  readonly entries: readonly HistoryEntry[];
  /** The nodes whose history could not be read, each with the reason. */
  readonly missing: readonly { readonly node: string; readonly problem: string }[];
};

/**
 * Returns the report's first page: the verdict, the nodes that did not answer, the status, the diagnosis and the last
 * five events.
 */
export function formatFirstPage(facts: ReportFacts): string {
  const { region, now, version, diagnosis, status, entries, missing } = facts;
  const { first } = diagnosis;
  return [
    `Report of region ${region === '' ? '(without a region file)' : region}, ${now.toISOString()}, cfha ${version}`,
    '',
    first === undefined ? 'Verdict: no problem was found' : `Verdict: there are problems. Begin with:\n  ${first}`,
    ...missing.map(({ node, problem }) => `Missing: ${node} did not answer: ${problem}`),
    '',
    '== cfha status',
    '',
    status ?? 'no node has a running cluster\n',
    '== cfha diagnose',
    '',
    formatDiagnosis(diagnosis),
    '== cfha history, the last five events',
    '',
    formatHistory(entries.slice(-5)),
    'Passwords, keys and hashes are replaced by ***. Check the files before you pass them on.',
    '',
  ].join('\n');
}
