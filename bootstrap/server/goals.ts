// Goals for a PostgreSQL instance: cfha.conf matches the region file, the log is rotated, no setting waits for a
// restart.
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { executablePath, groupLogDirectory } from '../../region/inventory/paths.ts';
import {
  requireFiles,
  listFileWrites,
  listFileProblems,
  requireOnEachNode,
  isFileUpToDate,
  listProblemsOnNodes,
  writeFileCommand,
  lackUnless,
  collectFromNodes,
} from '../engine/requirements.ts';
import type { Facts, HostFacts } from '../look/facts.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { reloadCommand } from './commands.ts';
import type { PendingSetting, ServerFacts } from './facts.ts';
import { formatLogDirectoryRights, formatLogDirectoryRule, listLogrotateFiles } from './server-log.ts';
import { isManagedByPacemaker } from '../database/standby-goals.ts';
import { standbyLimitNames, parseIntegerSetting } from '../../lib/postgres/settings/standby-limits.ts';
import { commentOutCall } from '../../lib/node/data/settings-files.ts';
import { buildSettingsEdit } from './data-directory.ts';
import { listSettingsToRemove } from './foreign-settings.ts';
import { testNewFilesCommand } from './host-access.ts';

function describeRefusedLines({ data }: NodeLayout, { settingLines = [] }: HostFacts): readonly string[] {
  return settingLines
    .filter(({ file, error }) => file === `${data}/cfha.conf` && error !== '')
    .map(({ file, line, name, error }) => `PostgreSQL refuses ${name} in ${file} line ${String(line)}: ${error}`);
}

export function buildSettingsWrittenGoal(context: RegionContext): Goal {
  const { layout, settingsFile } = context;
  // Without a data directory nothing is compared: a later goal creates the instance with this file.
  const isOutdated = (host: HostFacts): boolean => host.data.state === 'ours' && !isFileUpToDate(settingsFile, host);
  const listEdits = (host: HostFacts, on: string): Command[] => [
    ...(isOutdated(host) ? [writeFileCommand(on, settingsFile)] : []),
    ...listSettingRemovalCommands(context, on, host),
  ];
  return {
    id: 'postgres/settings',
    title: 'the settings match the region file',
    lacks: (facts) =>
      listProblemsOnNodes(context, facts, (host) => [
        ...lackUnless(!isOutdated(host), `${settingsFile.path} differs`),
        ...describeRefusedLines(layout, host),
        ...listSettingsToRemove(context, host).map(
          ({ file, line, name }) => `${file} line ${String(line)} sets ${name}, and will be removed`,
        ),
        ...host.unloadedFiles.map((path) => `${path} was changed, and PostgreSQL has not loaded it`),
      ]),
    withinSeconds: 10,
    commands: (facts) => [
      ...collectFromNodes(context, facts, (host, on) =>
        listEdits(host, on).length === 0 ? [] : [testNewFilesCommand(context, on, host)],
      ),
      ...collectFromNodes(context, facts, (host, on) => {
        const edits = listEdits(host, on);
        const needsReload = edits.length > 0 || host.unloadedFiles.length > 0;
        return needsReload && host.server.state !== 'stopped' ? [...edits, reloadCommand(context, on)] : edits;
      }),
    ],
  };
}

function listSettingRemovalCommands(context: RegionContext, on: string, host: HostFacts): Command[] {
  const removed = listSettingsToRemove(context, host);
  return [...Map.groupBy(removed, ({ file }) => file)].map(([file, lines]) => {
    const summary = `remove ${lines.map(({ name }) => name).join(', ')} from ${file}, and keep a copy: ${file}.before-cfha`;
    return {
      on,
      summary,
      ...buildSettingsEdit(commentOutCall, { file, lines: lines.map(({ line, name }) => ({ line, name })) }),
    };
  });
}

/**
 * The goal that each node has its TLS files. The commands also reload a running server, instead of leaving that to
 * `buildSettingsWrittenGoal`. That later goal reloads only if a file is newer than the last reload. pg_stat_file()
 * reports whole seconds, so a file written just after a reload could be missed.
 */
export function buildCertificatesInstalledGoals(context: RegionContext): Goal[] {
  const { certificateFiles } = context;
  if (Object.keys(certificateFiles).length === 0) return [];
  const listFiles = (name: string) => getOwn(certificateFiles, name) ?? [];
  return [
    {
      id: 'nodes/certificates',
      title: 'each node has its own certificate and the CA certificate',
      ...requireOnEachNode(
        context,
        (host, name) => listFileProblems(listFiles(name), host),
        (host, on) => [
          ...listFileWrites(listFiles(on), host, on),
          ...(host.data.state === 'ours' && host.server.state !== 'stopped' ? [reloadCommand(context, on)] : []),
        ],
      ),
    },
  ];
}

/**
 * The goal that the directory for `postgres.log.group` exists. cfha.conf names that directory as log_directory, so
 * PostgreSQL does not start without it.
 */
export function buildLogDirectoryGoals(context: RegionContext): Goal[] {
  const { group } = context.spec.postgres.log;
  if (group === undefined) return [];
  const wanted = formatLogDirectoryRights(group);
  const listProblems = ({ logDirectory = 'missing' }: HostFacts) =>
    logDirectory === wanted ? [] : [`${groupLogDirectory} is ${logDirectory}, and must be ${wanted}`];
  return [
    {
      id: 'postgres/log-directory',
      title: `the group ${group} can read ${groupLogDirectory}`,
      ...requireOnEachNode(context, listProblems, (_, on) => [
        {
          on,
          summary: `create ${groupLogDirectory} for the group ${group}`,
          run: ['systemd-tmpfiles', '--create', '-'],
          input: formatLogDirectoryRule(group),
        },
      ]),
    },
  ];
}

/** The goal that logrotate rotates PostgreSQL's log. The goal exists only with `postgres.log.rotate: logrotate`. */
export function buildLogRotatedGoals(context: RegionContext): Goal[] {
  const logFiles = listLogrotateFiles(context.spec, context.layout);
  if (logFiles.length === 0) return [];
  return [
    { id: 'postgres/logrotate', title: 'logrotate rotates the server’s log', ...requireFiles(context, logFiles) },
  ];
}

/**
 * The goal that no setting waits for a restart. `cfha restart` restarts a server in place, and returns when the
 * standbys are streaming again. Standbys restart first, because their limit settings (such as max_connections) must not
 * be lower than the primary's. For the same reason the primary restarts first if a limit is lowered.
 */
export function buildNoPendingRestartGoal(context: RegionContext): Goal {
  const findOpen = (facts: Facts) =>
    collectFromNodes(context, facts, ({ pendingRestart, server }, name) => {
      const settings = pendingRestart.filter((one) => !isKeptForDelay(context, name, one));
      return isManagedByPacemaker(context, facts) && settings.length > 0 ? [{ name, settings, server }] : [];
    });
  return {
    id: 'postgres/in-force',
    title: 'no setting waits for a restart',
    restarts: (facts) => findOpen(facts).map(({ name }) => `PostgreSQL on ${name}`),
    lacks: (facts) => findOpen(facts).map(({ name, settings }) => `${name}: ${describePendingSettings(settings)}`),
    effects: (facts) => findOpen(facts).flatMap((one) => describeRestartEffects(context, one)),
    commands: (facts) => {
      const open = findOpen(facts);
      const standbys = open.filter(({ server }) => server.state !== 'primary');
      return [
        ...standbys.filter(({ settings }) => !settings.every(lowersLimit)),
        ...open.filter(({ server }) => server.state === 'primary'),
        ...standbys.filter(({ settings }) => settings.some(lowersLimit)),
      ].map((one) => buildRestartCommand(context, one));
    },
    withinSeconds: 60,
  };
}

/** No restart lowers a limit of a delayed reader until its delay has passed, and the higher value does no harm. */
function isKeptForDelay({ spec }: RegionContext, name: string, setting: PendingSetting): boolean {
  const isDelayed = spec.nodes.some((node) => node.name === name && node.replay_delay !== undefined);
  return isDelayed && setting.isKept === true && lowersLimit(setting);
}

type ServerAwaitingRestart = {
  readonly name: string;
  readonly settings: readonly PendingSetting[];
  readonly server: ServerFacts;
};

/**
 * Whether bootstrap performs a switchover instead of restarting this primary. A switchover restarts the former primary
 * as a standby. A switchover cannot lower a limit such as max_connections. A standby must run with at least its
 * primary's value, so the promoted standby would still have the old, higher limit.
 */
function usesSwitchover({ switchover }: RegionContext, { server, settings }: ServerAwaitingRestart): boolean {
  return switchover === true && server.state === 'primary' && !settings.some(lowersLimit);
}

function buildRestartCommand(context: RegionContext, one: ServerAwaitingRestart): Command {
  return usesSwitchover(context, one)
    ? { on: one.name, summary: 'switch over', run: [executablePath, 'switchover', '--yes'] }
    : { on: one.name, summary: 'restart PostgreSQL', run: [executablePath, 'restart', one.name, '--yes'] };
}

function describeStandbyRestart({ spec }: RegionContext, name: string): string {
  const isReader = spec.nodes.some((node) => node.name === name && node.role === 'reader');
  if (isReader) return `${name}: the reader restarts, which disconnects its clients; no commit waits`;
  return spec.postgres.replication.mode === 'sync'
    ? `${name}: the standby restarts; commits may wait a few seconds for this standby`
    : `${name}: the standby restarts, which disconnects the clients that read there`;
}

function describeRestartEffects(context: RegionContext, one: ServerAwaitingRestart): string[] {
  if (one.server.state !== 'primary') return [describeStandbyRestart(context, one.name)];
  if (usesSwitchover(context, one))
    return [`the primary moves from ${one.name} to a standby: clients are disconnected, and wait about two seconds`];
  const because =
    context.switchover === true ? ', because a switchover cannot lower a limit such as max_connections' : '';
  return [`${one.name} restarts and stays the primary${because}: clients are disconnected, and wait about a second`];
}

/**
 * Whether the restart lowers a setting, such as max_connections, that must be at least as high on a standby as on its
 * primary.
 */
function lowersLimit({ name, now, next }: PendingSetting): boolean {
  return standbyLimitNames.some((limit) => limit === name) && (parseIntegerSetting(next) ?? Infinity) < Number(now);
}

export function describePendingSettings(settings: readonly PendingSetting[]): string {
  return settings.map(({ name, now, next }) => `${name} is ${now}, and ${next} after a restart`).join('; ');
}
