// The commands that copy `postgres.source` into the first node's instance, by their place in database/instance-goal.ts.
import { buildGoalCall, type NodeCall } from '../../../lib/host/node-calls/call.ts';
import type { RegionContext } from '../../context.ts';
import { asServiceUserArgv } from '../../server/commands.ts';
import { serviceUser } from '../../server/data-directory.ts';
import { cloneSourceCall } from '../physical/clone.ts';
import { compareCopyCall, recoverCopyCall } from '../physical/recovery.ts';
import { completeTarCall } from '../physical/tar-completion.ts';
import { unpackTarCall } from '../physical/tar-unpacking.ts';
import { compareDumpCall, copyDatabasesCall, copyGlobalsCall } from '../copy/dump.ts';
import type { ServerCopy } from '../copy/server-copy.ts';
import type { PrivateServer } from '../copy/clients.ts';
import type { Remark } from '../copy/remarks.ts';
import { formatConnectionString, type SourceServer as Server } from '../copy/source-server.ts';
import {
  attachingMark,
  attachTablespacesCall,
  discardTablespacesCall,
  placeTablespacesCall,
  type Destination,
} from '../copy/tablespaces.ts';
import { findBackupSource, type BackupSource } from '../restore/backup-source.ts';
import type { Command } from '../../engine/goal.ts';
import { buildRestoreCommands } from '../restore/restored-instance.ts';
import { copyServerSettingsCall, copyStoredSettingsCall } from '../copy/settings.ts';
import { retireDirectoryCall, retireServerCall } from '../shutdown/after-copy.ts';
import type { UpgradeSource } from '../upgrade/old-database.ts';
import { buildMoveCall } from './move-call.ts';

/**
 * `discard` runs before the directory is prepared, and `fill` before the region's files are written. `recover` runs
 * before the instance starts, and `load` and then `retire` while it runs. `attach` and `finish` run before and after the rename.
 */
type CopyCommands = Readonly<
  Record<'discard' | 'fill' | 'recover' | 'load' | 'retire' | 'attach' | 'finish', readonly Command[]>
>;

const none: CopyCommands = { discard: [], fill: [], recover: [], load: [], retire: [], attach: [], finish: [] };

export const describeServer = ({ spec, layout }: RegionContext): PrivateServer => ({
  bindir: layout.bindir,
  data: layout.building,
  port: spec.postgres.port,
});
const describeDestination = ({ spec, layout }: RegionContext): Destination => ({
  region: spec.region,
  version: layout.version,
  data: layout.data,
});

function describeCopy(context: RegionContext, from: Server): ServerCopy {
  return {
    server: describeServer(context),
    source: formatConnectionString(from),
    password: context.passwords.source,
    stops: from.stop === true && context.spec.postgres.source?.clone?.follow !== true,
    destination: describeDestination(context),
  };
}

function listRetireCommands(context: RegionContext, from: Server): readonly Command[] {
  const copy = describeCopy(context, from);
  if (!copy.stops) return [];
  const { address, port, user, sslmode } = from;
  const login = { address, port, user, ...(sslmode !== undefined && { sslmode }), password: copy.password };
  const request = { ...copy, login, isDump: context.spec.postgres.source?.dump !== undefined };
  const summary = `shut down ${address} for good, if the copy has its last commit`;
  return [{ on: context.layout.first.name, summary, ...buildGoalCall(retireServerCall, request, serviceUser) }];
}

/** Returns the function that builds the service user's commands for the running server `from`. */
export function createServerCommandBuilder(context: RegionContext, from: Server) {
  const request = describeCopy(context, from);
  return (summary: string, call: NodeCall<ServerCopy, readonly Remark[]>): Command => ({
    on: context.layout.first.name,
    summary: `${summary} ${from.address}`,
    ...buildMoveCall(call, request, serviceUser),
  });
}

function buildTablespaceCommands({ layout }: RegionContext): CopyCommands {
  const { building, bindir, data } = layout;
  const on = layout.first.name;
  const discard = buildGoalCall(discardTablespacesCall, { building, bindir }, serviceUser);
  const attach = buildGoalCall(attachTablespacesCall, { building }, serviceUser);
  const unmark = asServiceUserArgv('rm', '-f', '--', `${data}/${attachingMark}`);
  return {
    ...none,
    discard: [{ on, summary: 'remove the tablespaces of an interrupted run', ...discard }],
    attach: [{ on, summary: 'move the copied tablespaces into their places', ...attach }],
    finish: [{ on, summary: 'mark the tablespaces as complete', run: unmark }],
  };
}

function buildDumpCommands(context: RegionContext, from: Server): CopyCommands {
  const build = createServerCommandBuilder(context, from);
  return {
    ...buildTablespaceCommands(context),
    fill: [build('copy the settings of', copyServerSettingsCall)],
    retire: listRetireCommands(context, from),
    load: [
      build('copy the roles and tablespaces of', copyGlobalsCall),
      build('copy the databases of', copyDatabasesCall),
      build('compare the copy with', compareDumpCall),
    ],
  };
}

/** `copy` fills the directory, and `check` reads the running instance. */
function buildPhysicalCommands(context: RegionContext, copy: readonly Command[], check: Command): CopyCommands {
  const { building, bindir, first } = context.layout;
  const recover = buildGoalCall(recoverCopyCall, { bindir, data: building });
  return {
    ...buildTablespaceCommands(context),
    fill: copy,
    recover: [{ on: first.name, summary: 'replay the WAL of a base backup', ...recover }],
    load: [check],
  };
}

function buildCloneCommands(context: RegionContext, from: Server): CopyCommands {
  const build = createServerCommandBuilder(context, from);
  const copy = build('copy the server at', cloneSourceCall);
  const compare = build('compare the copy with', compareCopyCall);
  return { ...buildPhysicalCommands(context, [copy], compare), retire: listRetireCommands(context, from) };
}

function buildTarCommands(context: RegionContext, tar: string): CopyCommands {
  const [server, destination, on] = [describeServer(context), describeDestination(context), context.layout.first.name];
  const files = { tar, data: server.data, user: serviceUser };
  const complete = buildMoveCall(completeTarCall, { ...files, bindir: server.bindir, destination });
  const read = buildMoveCall(
    compareCopyCall,
    { server, source: '', password: '', stops: false, destination },
    serviceUser,
  );
  return buildPhysicalCommands(
    context,
    [
      { on, summary: `unpack ${tar}`, ...buildMoveCall(unpackTarCall, files) },
      { on, summary: 'place the tablespaces, and verify the unpacked files', ...complete },
    ],
    { on, summary: 'read each database of the copy', ...read },
  );
}

function buildBackupCommands(context: RegionContext, source: BackupSource): CopyCommands {
  const { building } = context.layout;
  const tablespaces = buildTablespaceCommands(context);
  const { stop, restore, separate, collect } = buildRestoreCommands(context, source);
  const place = buildMoveCall(
    placeTablespacesCall,
    { building, destination: describeDestination(context) },
    serviceUser,
  );
  return {
    ...tablespaces,
    discard: [stop, ...tablespaces.discard],
    fill: [restore, { on: context.layout.first.name, summary: 'place the tablespaces', ...place }, separate, collect],
  };
}

/** The old data can start until the region has its own, because an interrupted run needs them again. */
function buildUpgradeCommands(context: RegionContext, { data, programs }: UpgradeSource): CopyCommands {
  const { building, first } = context.layout;
  const source = { data, programs };
  const tablespaces = buildTablespaceCommands(context);
  const settings = buildGoalCall(copyStoredSettingsCall, { source, building }, serviceUser);
  const retire = buildGoalCall(retireDirectoryCall, source, serviceUser);
  return {
    ...tablespaces,
    fill: [{ on: first.name, summary: `copy the settings of ${data}`, ...settings }],
    finish: [{ on: first.name, summary: `keep a server from starting on ${data}`, ...retire }, ...tablespaces.finish],
  };
}

export function buildCopyCommands(context: RegionContext): CopyCommands {
  const backup = findBackupSource(context.spec);
  if (backup !== undefined) return buildBackupCommands(context, backup);
  const { dump, clone, tar, upgrade } = context.spec.postgres.source ?? {};
  if (dump !== undefined) return buildDumpCommands(context, dump);
  if (clone !== undefined) return buildCloneCommands(context, clone);
  if (tar !== undefined) return buildTarCommands(context, tar);
  return upgrade === undefined ? none : buildUpgradeCommands(context, upgrade);
}
