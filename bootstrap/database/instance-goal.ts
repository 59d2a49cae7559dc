// The goal that the first node has a PostgreSQL instance. The instance is created by initdb, or comes from
// `postgres.source`.
import { writeFileCommand, firstNodeCommand } from '../engine/requirements.ts';
import {
  runSqlArgv,
  asServiceUserArgv,
  startServerArgv,
  stopServerArgv,
  includeSettingsCommand,
} from '../server/commands.ts';
import { locateUnfinished } from '../source/access/carry.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import type { RegionContext } from '../context.ts';
import { serviceUser } from '../server/data-directory.ts';
import { getHostFacts, type HostFacts } from '../look/facts.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { renameDirectoryCommand, prepareDirectoryCommand } from './standby-goals.ts';
import { findOwnerSuperuserKey, formatRolesAndDatabasesSql, listRolePasswords } from './roles.ts';
import { findSourceLocation } from '../../region/file/schema.ts';
import { analyzeCall } from '../source/copy/statistics.ts';
import { restoreFileCall } from '../source/copy/dump-file.ts';
import { buildCopyCommands, createServerCommandBuilder } from '../source/goals/copies.ts';
import { listUpgradeCommands } from '../source/goals/upgrade.ts';
import { testNewFilesCommand } from '../server/host-access.ts';
import { findSocketDirectory, formatPrivateConnection } from './private-socket.ts';
import { buildFirstWalCommands } from '../storage/wal-volume/goals.ts';
import { ensureSuperuserCall } from '../source/copy/superuser.ts';
import { refreshSettingsCall } from '../source/follower/refresh.ts';
import { buildMoveCall } from '../source/goals/move-call.ts';
import {
  buildAccessCommand,
  buildRequireSameCommand,
  buildSettleCollationsCommand,
  buildSettleCopyCommand,
  hasOldServer,
  listAdaptCommands,
  listCarryCommands,
} from '../source/goals/instance.ts';

/**
 * A new instance needs no separate test of its files: it replaces nothing, and starts with them before it gets its
 * name.
 */
function listFirstInstanceCommands(context: RegionContext, host: HostFacts): Command[] {
  if (context.spec.postgres.source?.in_place !== true) return listNewInstanceCommands(context);
  return [testNewFilesCommand(context, context.layout.first.name, host), ...listInPlaceTakeoverCommands(context)];
}

/** Returns the commands that give the unfinished instance the configuration of its source and of the region. */
function listConfigurationCommands(context: RegionContext, adapt: readonly Command[]): Command[] {
  const { layout, settingsFile } = context;
  const { building, data, first } = layout;
  return [
    ...listCarryCommands(context, building),
    ...adapt,
    writeFileCommand(first.name, { ...settingsFile, path: settingsFile.path.replace(data, () => building) }),
    includeSettingsCommand(first.name, building),
    buildAccessCommand(context, building),
  ];
}

/** Like `listConfigurationCommands`, for a copy that has followed its old server since then. */
export function listRefreshCommands(context: RegionContext): Command[] {
  const { clone } = context.spec.postgres.source ?? {};
  if (clone === undefined) return [];
  const fetch = createServerCommandBuilder(context, clone)('fetch the present settings of', refreshSettingsCall);
  // The preflight has compared the settings.
  return [fetch, ...listConfigurationCommands(context, [])].map(({ readNotes: _, ...command }) => command);
}

/**
 * The commands that build the instance in a temporary directory, and then rename that directory to the data directory.
 * `discard` leaves the temporary directory empty, and `attach` gives the tablespaces and the WAL their places.
 */
type CopyStages = Readonly<Record<'discard' | 'fill' | 'recover' | 'roles' | 'attach' | 'finish', Command[]>> &
  Readonly<{ rename: Command }>;

export function listCopyStages(context: RegionContext): CopyStages {
  const { building, first } = context.layout;
  const { discard, fill, recover, attach, finish } = buildCopyCommands(context);
  const wal = buildFirstWalCommands(context);
  return {
    discard: [...discard, ...wal.discard, prepareDirectoryCommand(context, first.name)],
    fill: [
      ...listFillDataDirectoryCommands(context),
      ...fill,
      ...listConfigurationCommands(context, listAdaptCommands(context, building)),
    ],
    recover: [...recover],
    roles: listDatabaseCommands(context, building),
    attach: [...attach, ...wal.attach],
    rename: renameDirectoryCommand(context, first.name),
    finish: [...finish],
  };
}

function listNewInstanceCommands(context: RegionContext): Command[] {
  const { discard, fill, recover, roles, attach, rename, finish } = listCopyStages(context);
  return [...discard, ...fill, ...recover, ...roles, ...attach, rename, ...finish];
}

/**
 * Returns the commands that take over an existing data directory. Bootstrap takes a directory with cfha.conf (the
 * region's settings) as complete, so that file is written last. After an interruption, the next run finds no cfha.conf
 * and repeats all commands, once the server is shut down.
 */
function listInPlaceTakeoverCommands(context: RegionContext): Command[] {
  const { data, first } = context.layout;
  return [
    ...listCarryCommands(context, data),
    ...listAdaptCommands(context, data),
    includeSettingsCommand(first.name, data),
    buildAccessCommand(context, data),
    ...listDatabaseCommands(context, data),
    writeFileCommand(first.name, context.settingsFile),
    firstNodeCommand(
      context,
      'mark the saved access rules as used',
      asServiceUserArgv('rm', '-f', '--', locateUnfinished(data)),
    ),
  ];
}

/** Returns the options of initdb that shape the data of a new instance. */
export const listInitdbOptions = ({ postgres }: RegionContext['spec']): readonly string[] => [
  '--data-checksums',
  '--encoding=UTF8',
  `--locale=${postgres.locale}`,
];

function listFillDataDirectoryCommands(context: RegionContext): Command[] {
  const { spec, layout } = context;
  const { building, bindir } = layout;
  const { source = {} } = spec.postgres;
  if ((source.tar ?? source.clone ?? source.backup) !== undefined) return [];
  if (source.upgrade !== undefined) return [...listUpgradeCommands(context, source.upgrade)];
  const initdb = [
    `${bindir}/initdb`,
    '-D',
    building,
    ...listInitdbOptions(spec),
    '--auth-local=peer',
    '--auth-host=scram-sha-256',
  ] as const;
  return [firstNodeCommand(context, 'initdb', asServiceUserArgv(...initdb))];
}

/**
 * Returns the commands that create roles and databases. The server accepts no TCP connections while these commands run.
 */
function listDatabaseCommands(context: RegionContext, folder: string): Command[] {
  const { spec } = context;
  const socket = findSocketDirectory({ data: folder, port: spec.postgres.port });
  const ifLinked = (summary: string, run: Command['run']): Command[] =>
    socket === folder ? [] : [firstNodeCommand(context, summary, run)];
  const options = [
    'listen_addresses=',
    `unix_socket_directories=${socket}`,
    'logging_collector=off',
    // The WAL of restored data stays queued, so that the region's archive gets no gap.
    ...(spec.postgres.source?.backup === undefined ? ['archive_mode=off'] : ['archive_mode=on', 'archive_command=']),
    `port=${spec.postgres.port}`,
    // In place, cfha.conf is written only after this start.
    ...Object.entries(spec.postgres.settings)
      .filter(([name]) => name.endsWith('_preload_libraries') && spec.postgres.source?.in_place === true)
      .map(([name, value]) => `${name}=${value}`),
    // A restore would wait for the disk at each object. All files are flushed before the rename.
    ...(spec.postgres.source?.dump === undefined ? [] : ['fsync=off']),
    // No commit waits for a standby of the source, and no subscription or job of an extension changes the copy.
    ...(spec.postgres.source === undefined
      ? []
      : ['synchronous_standby_names=', 'max_worker_processes=0', 'max_logical_replication_workers=0']),
  ];
  const start = startServerArgv(context, folder, options);
  // A cutover has stopped the source, and its clients wait.
  const isCutover = context.move === 'cutover';
  const { before, after } = listSourceCommands(context, folder);
  return [
    ...ifLinked('create a link for the private socket', ['ln', '-sfT', '--', folder, socket]),
    firstNodeCommand(context, 'start the new instance with a private socket and without TCP', start),
    ...(isCutover ? [] : listSuperuserCommands(context, folder, start)),
    ...before,
    buildRolesCommand(context, socket),
    ...after,
    firstNodeCommand(context, 'stop the new instance', stopServerArgv(context, folder)),
    ...ifLinked('remove the link for the private socket', ['rm', '--', socket]),
  ];
}

/** The roles of an old server keep their stored passwords. A site of a pair logs in to the other one by SCRAM. */
export function buildRolesCommand(context: RegionContext, socket: string): Command {
  const { spec, verifiers, passwords } = context;
  const keeps = hasOldServer(context) && spec.postgres.source?.backup === undefined && spec.pair === undefined;
  return {
    ...firstNodeCommand(context, 'create roles and databases', runSqlArgv(context, socket)),
    input: formatRolesAndDatabasesSql(spec, verifiers, keeps ? listRolePasswords(spec, passwords) : {}),
  };
}

/** The other sources are loaded into the result of bootstrap's own initdb, or were read as postgres already. */
function listSuperuserCommands(context: RegionContext, data: string, start: Command['run']): Command[] {
  const { source = {}, port } = context.spec.postgres;
  if (![source.clone, source.tar, source.upgrade, source.in_place].some(Boolean)) return [];
  const { bindir, first } = context.layout;
  const call = buildMoveCall(ensureSuperuserCall, { server: { bindir, data, port }, start });
  return [{ on: first.name, summary: 'create the superuser postgres, if it is missing', ...call }];
}

type SourceCommands = { readonly before: readonly Command[]; readonly after: readonly Command[] };

/**
 * Returns the commands that load `postgres.source` into the running new instance, or analyze the loaded data. `before`
 * and `after` run before and after the region's roles are created.
 */
function listSourceCommands(context: RegionContext, data: string): SourceCommands {
  const { spec, layout } = context;
  const { source, port, database } = spec.postgres;
  const server = { bindir: layout.bindir, data, port };
  const on = layout.first.name;
  const analyze = {
    on,
    summary: 'collect statistics for the planner',
    ...buildMoveCall(analyzeCall, server, serviceUser),
  };
  if (source === undefined) return { before: [], after: [] };
  const settle = buildSettleCopyCommand(context, server);
  // A cutover has compared before it stopped the old server.
  if (context.move === 'cutover') return { before: [settle], after: [] };
  if (source.dump_file !== undefined) {
    const staysSuperuser = findOwnerSuperuserKey(spec) === true;
    const restored = { file: source.dump_file, database: database.name, owner: database.owner, staysSuperuser };
    const restore = buildGoalCall(restoreFileCall, { server, user: serviceUser, ...restored });
    return { before: [], after: [{ on, summary: `restore ${source.dump_file}`, ...restore }, analyze] };
  }
  const { load, retire } = buildCopyCommands(context);
  const compare = buildRequireSameCommand(context, server);
  if (source.dump !== undefined) return { before: [...load, compare, analyze, ...retire], after: [] };
  if (source.upgrade !== undefined) return { before: [compare, settle, analyze], after: [] };
  const collations = buildSettleCollationsCommand(context, formatPrivateConnection(server), data);
  return { before: [...load, compare, collations, settle, ...retire], after: [] };
}

/** For each key of `postgres.source`: the verb that describes in the output how the instance is created. */
const pastTenseBySourceKey = [
  ['tar', 'unpacked'],
  ['dump_file', 'restored'],
  ['upgrade', 'upgraded'],
  ['clone', 'copied'],
  ['dump', 'copied'],
] as const;

function describeDataSource({ spec }: RegionContext): string {
  const { source = {} } = spec.postgres;
  if (source.in_place === true) return 'taken over in place';
  if (source.backup !== undefined) return 'restored from a backup';
  const [, verb] = pastTenseBySourceKey.find(([way]) => source[way] !== undefined) ?? [];
  return verb === undefined ? 'initialised' : `${verb} from ${findSourceLocation(source) ?? ''}`;
}

export function buildInstanceInitialisedGoal(context: RegionContext): Goal {
  const { data, first, version } = context.layout;
  return {
    id: 'postgres/initialised',
    title: `PostgreSQL ${String(version)} is ${describeDataSource(context)} on ${first.name} in ${data}`,
    lacks: (facts) =>
      getHostFacts(facts, first.name).data.state === 'ours' ? [] : [`${first.name}: no instance in ${data}`],
    commands: (facts) => listFirstInstanceCommands(context, getHostFacts(facts, first.name)),
  };
}
