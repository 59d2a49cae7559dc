// The text of `cfha status`.
import type { RegionStatus } from './region-status.ts';

const addCode = (line: string, code: string | undefined): string => (code === undefined ? line : `${line} [${code}]`);

export function formatStatus(status: RegionStatus): string {
  const { change, pause, scheduled, write, loss, failover, backups, feeds, warnings, nodes, todo } = status;
  const [why = '', ...more] = failover.map((line, n) => addCode(line, status.problems[n]?.code));
  return [
    ...(change === undefined ? [] : [`Under way:              ${change.says}`]),
    ...pause.map((line, n) => `${n === 0 ? 'Paused:                 ' : '                        '}${line}`),
    ...(scheduled === undefined ? [] : [`Scheduled switchover:   ${scheduled}`]),
    `Writable:               ${addCode(write, status.notWritable)}`,
    `Lost on a failure now:  ${loss}`,
    `Failover works:         ${why}`,
    ...more.map((line) => `                        ${line}`),
    ...backups.map((line) => `Backups:                ${line}`),
    ...feeds.map((line) => `Feed:                   ${line}`),
    ...warnings.map(({ says, code }) => `Warning:                ${addCode(says, code)}`),
    `To do:                  ${todo}`,
    '',
    ...nodes,
    '',
  ].join('\n');
}
