// Formats docs/internals/test-report.md: what one run of scripts/test has played, where, and with which result.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { availableParallelism, cpus, release, totalmem } from 'node:os';
import { join } from 'node:path';
import { root } from '../../harness/checkout.ts';
import { countsLine, sum, type Counts } from '../../harness/suite/counts.ts';

export type PartResult = Readonly<{ part: Readonly<{ name: string }>; counts: Counts; seconds: number }>;
export type RunFacts = Readonly<{ command: string; commit: string; machine: string; seconds: number }>;

const formatMinutes = (seconds: number): string => (seconds / 60).toFixed(1);

export function formatReport(run: RunFacts, results: readonly PartResult[]): string {
  const rows = results.map(
    ({ part, counts, seconds }) =>
      `| ${part.name} | ${counts.passed} | ${counts.failed} | ${counts.skipped} | ${formatMinutes(seconds)} |`,
  );
  return `# The last recorded test run

The option \`--record\` of \`scripts/test\` writes this page. Several parts run at a time, so their minutes add up to more than the duration.

- Command: \`${run.command}\`
- Commit: \`${run.commit}\`
- Machine: ${run.machine}
- Duration: ${formatMinutes(run.seconds)} minutes
- ${countsLine(sum(results.map(({ counts }) => counts)))}

| part | passed | failed | skipped | minutes |
| --- | --: | --: | --: | --: |
${rows.join('\n')}
`;
}

/** Writes the page for the run of this process. */
export function recordRun(results: readonly PartResult[]): void {
  const file = join(root, 'docs/internals/test-report.md');
  const describe = ['-C', root, 'describe', '--always', '--dirty', '--exclude=*'];
  const memory = `${Math.round(totalmem() / 2 ** 30)} GB`;
  const run = {
    command: ['scripts/test', ...process.argv.slice(2)].join(' '),
    commit: execFileSync('git', describe, { encoding: 'utf8' }).trim(),
    machine: `${availableParallelism()} cores (${cpus()[0]?.model.trim() ?? 'unknown'}), ${memory}, Linux ${release()}`,
    seconds: process.uptime(),
  };
  writeFileSync(file, formatReport(run, results));
  execFileSync(process.execPath, ['node_modules/prettier/bin/prettier.cjs', '--write', file], { cwd: root });
}
