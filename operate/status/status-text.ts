// The text of `cfha status`.
import type { RegionStatus } from './region-status.ts';

export function formatStatus(status: RegionStatus): string {
  const { change, pause, scheduled, write, loss, failover, backups, feeds, warnings, nodes, todo } = status;
  const [why = '', ...more] = failover;
  return [
    ...(change === undefined ? [] : [`Under way:              ${change.says}`]),
    ...pause.map((line, n) => `${n === 0 ? 'Paused:                 ' : '                        '}${line}`),
    ...(scheduled === undefined ? [] : [`Scheduled switchover:   ${scheduled}`]),
    `Writable:               ${write}`,
    `Lost on a failure now:  ${loss}`,
    `Failover works:         ${why}`,
    ...more.map((line) => `                        ${line}`),
    ...backups.map((line) => `Backups:                ${line}`),
    ...feeds.map((line) => `Feed:                   ${line}`),
    ...warnings.map(({ says }) => `Warning:                ${says}`),
    `To do:                  ${todo}`,
    '',
    ...nodes,
    '',
  ].join('\n');
}
