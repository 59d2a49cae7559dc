// A command that may change data or roles needs a case on real servers in the release gate. So does the plan of every
// change.
import type { CommandNode } from '../../../../cli/command-tree.ts';
import { isInGate, type Entry } from '../../../harness/suite/entry.ts';

/**
 * PostgreSQL or systemd runs these, so a case cannot see their exit code. Each works in every case of the other
 * command.
 */
const runByServers: Readonly<Record<string, string>> = {
  'wal archive': 'backup restore',
  'wal restore': 'backup restore-region',
  watcher: 'cleanup', // of the failure that the watcher has reported
  'sites archive-wal': 'sites prune',
};

/** Options that remove or replace data which the plain command keeps. `pair VERB`: that verb on a pair. */
const variants = [
  'rejoin --clone',
  'pair switchover',
  'pair failover',
  'pair confirm-off',
  'pair rejoin',
  'pair rejoin --clone',
  'pair verify',
  'unlock --accept-loss',
  'upgrade-postgres --back',
  'upgrade-postgres --accept',
  'backup restore-region --accept',
];

const listCovered = (cases: readonly Entry[]): readonly string[] =>
  cases.filter(isInGate).flatMap(({ covers = [] }) => covers);

/** `commands`: those with the effect `changes data`. */
export function findCoverageProblems(commands: readonly string[], cases: readonly Entry[]): readonly string[] {
  const covered = listCovered(cases).filter((one) => !one.endsWith(' --plan'));
  const isCovered = (command: string): boolean =>
    covered.some((one) => one === command || one.startsWith(`${command} --`));
  return [
    ...Object.keys(runByServers)
      .filter((command) => !commands.includes(command))
      .map((command) => `cfha ${command} is listed as an exception, but is no command that changes data`),
    ...[...commands, ...variants]
      .filter((command) => !isCovered(runByServers[command] ?? command))
      .map((command) => `cfha ${command} may change data or roles, but no case of the gate covers it`),
  ];
}

/** Services and internal commands need no plan. */
export function findPlanProblems(nodes: readonly CommandNode[], cases: readonly Entry[]): readonly string[] {
  const covered = listCovered(cases).map((one) => `cfha ${one}`);
  return nodes
    .filter(
      ({ command }) =>
        command !== undefined && command.effect !== 'reads' && !['service', 'internal'].includes(command.group),
    )
    .flatMap(({ name, options }) => [
      ...['plan', 'yes', 'json']
        .filter((flag) => !options.some((one) => one.name === flag))
        .map((flag) => `${name} lacks --${flag}`),
      ...(covered.includes(`${name} --plan`) ? [] : [`no case of the gate covers ${name} --plan`]),
    ]);
}
