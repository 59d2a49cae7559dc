// cfha report: collects the status, configuration and logs of a region for a support case, removes the secrets, and
// writes one .tar.gz file.
import { resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { formatChanges } from '../../status/history/report.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { cleanLines } from '../../lib/host/foreign-text.ts';
import { redactSecrets } from '../../lib/host/log.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { formatSize } from '../../lib/units/size.ts';
import { programVersion } from '../../meta/program-version.ts';
import { readRegionHistory } from '../../status/history/command.ts';
import { collectDiagnosis } from '../diagnose/command.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { writeNewReport } from '../report-files.ts';
import { parseCibFacts } from '../../status/facts/cib-facts.ts';
import { formatFirstPage } from './first-page.ts';
import { collectNodeFiles, selectLogSpans } from './node-files.ts';
import { listConfiguredSecrets } from './secrets.ts';
import { formatTar } from './tar.ts';
import { savedOutputsFileName, collectCommandOutputs } from './answers.ts';

export type ReportOptions = {
  /** The path of the region file; undefined if only the local node is examined. */
  readonly file: string | undefined;
  readonly region: string;
  readonly resource: string | undefined;
  /** The path of the .tar.gz file to write; undefined: a new file in the current directory. */
  readonly output: string | undefined;
};

const historyPeriodMs = 14 * 86_400_000;

/** Returns the exit code. 0: the report was written; 1: no node answers, or the file cannot be written. */
export async function reportCommand(
  { file, region, resource, output }: ReportOptions,
  hosts: Hosts,
  { out, err }: Output,
): Promise<0 | 1> {
  const now = new Date(timeOfDayMs());
  err('cfha: reading the history of the nodes\n');
  const history = await readRegionHistory({ resource, sinceMs: now.getTime() - historyPeriodMs }, hosts);
  if (history.cib === undefined) {
    err(history.missing.map(({ node, problem }) => `cfha: ${node} does not answer: ${problem}\n`).join(''));
    return 1;
  }
  const reached = { ...hosts, names: hosts.names.filter((name) => !history.missing.some(({ node }) => node === name)) };
  const cib = parseCibFacts(history.cib, resource, now.getTime());
  const spans = selectLogSpans(history.entries, now.getTime());
  err('cfha: examining the region, and collecting its logs\n');
  const [{ diagnosis, verdicts }, ...parts] = await Promise.all([
    collectDiagnosis(reached, file, resource),
    ...reached.names.map(async (node) => ({
      node,
      ...(await collectNodeFiles((command) => hosts.run(node, command), cib, spans)),
    })),
  ]);
  const secrets = [...listConfiguredSecrets(history.cib), ...parts.flatMap((part) => part.secrets)];
  const files = parts.flatMap((part) => part.files.map(({ name, text }) => ({ name: `${part.node}/${name}`, text })));
  const answers = collectCommandOutputs({ ...history, now, files, diagnosis, verdicts });
  const status = answers.status.parts[0]?.text;
  const page = formatFirstPage({ ...history, region, now, version: programVersion, diagnosis, status });
  const redact = (text: string): string => cleanLines(redactSecrets(text, secrets));
  const all = [
    ...[
      { name: 'README.txt', text: page },
      { name: 'changes.txt', text: formatChanges(history.changes, false) },
      ...files,
    ].map(({ name, text }) => ({ name, text: redact(text) })),
    // Each string is redacted separately, so that the file remains valid JSON.
    {
      name: savedOutputsFileName,
      text: JSON.stringify(answers, (_, value: unknown) => (typeof value === 'string' ? redact(value) : value)),
    },
  ];
  const stamp = now.toISOString().slice(0, 16).replaceAll(/[-:]/g, '').replace('T', '-');
  const folder = ['cfha-report', region, stamp].filter((word) => word !== '').join('-');
  const path = resolve(output ?? `${folder}.tar.gz`);
  const archive = gzipSync(
    formatTar(
      all.map((each) => ({ ...each, name: `${folder}/${each.name}` })),
      now,
    ),
  );
  if (!writeNewReport(path, archive, err)) return 1;
  out(`${redactSecrets(page, secrets).split('\n\n== ')[0] ?? ''}\n\n${path}: ${formatSize(archive.length)}\n`);
  return 0;
}
