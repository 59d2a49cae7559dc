// Which commands of cfha need a case on real servers in every default run. A new command needs one until it is listed as harmless.
import type { Entry } from '../../../harness/suite/entry.ts';

const under = (group: string, names: string): readonly string[] =>
  names.split(' ').map((name) => `${group} ${name}`.trim());

const onlyRead = [
  ...under('', 'init schema export status history check diagnose report explain scan serve lb'),
  ...under('backup', 'list check'),
  'wal status',
  ...under('feed', 'status check-schema verify'),
  ...under('sites', 'status import archive witness-secret'),
  'sites witness file',
];

/** These change units, certificates, packet filters or cfha itself. PostgreSQL keeps its data and its role. */
const changeHostOnly = [...under('', 'certificates upgrade'), 'sites gate'];

/** PostgreSQL or systemd runs these, so a case cannot see their exit code. Each works in every case of the other command. */
const runByServers: Readonly<Record<string, string>> = {
  'wal archive': 'backup restore',
  'wal restore': 'backup restore-region',
  watcher: 'cleanup', // of the failure that the watcher has reported
  'sites archive-wal': 'sites prune',
  'sites watch': 'sites switchover',
  'sites keeper': 'sites switchover',
  'sites witness run': 'sites failover',
};

/** Options that remove or replace data which the plain command keeps. */
const variants = [
  'rejoin --clone',
  'sites rejoin --clone',
  'unlock --accept-loss',
  'update --back',
  'update --accept',
  'backup restore-region --accept',
];

/** `commands`: all commands of cfha. `cases`: those of the suites of the default run. */
export function findCoverageProblems(commands: readonly string[], cases: readonly Entry[]): readonly string[] {
  const harmless = [...onlyRead, ...changeHostOnly];
  const covered = cases.filter(({ level }) => level === 'default').flatMap(({ covers = [] }) => covers);
  const isCovered = (command: string): boolean =>
    covered.some((one) => one === command || one.startsWith(`${command} --`));
  return [
    ...[...harmless, ...Object.keys(runByServers)]
      .filter((command) => !commands.includes(command))
      .map((command) => `cfha ${command} is listed as an exception, but does not exist`),
    ...[...commands.filter((command) => !harmless.includes(command)), ...variants]
      .filter((command) => !isCovered(runByServers[command] ?? command))
      .map((command) => `cfha ${command} may change data or roles, but no case of the level "default" covers it`),
  ];
}
