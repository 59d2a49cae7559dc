// The commands that copy `postgres.source` into the first node's instance, by their place in first-instance.ts.
import { buildGoalCall, parseCallAnswer, type NodeCall } from '../../../lib/host/node-calls/call.ts';
import { adaptDataCall } from '../../../node/data/settings-files.ts';
import type { RegionContext } from '../../context.ts';
import { buildSettingsEdit, serviceUser } from '../../files/data-directory.ts';
import { cloneSourceCall } from '../physical/clone.ts';
import { compareCopyCall, recoverCopyCall } from '../physical/recovery.ts';
import { carrySettingsCall } from '../physical/settings-program.ts';
import { buildCarryRequest } from '../physical/settings.ts';
import { completeTarCall } from '../physical/tar-completion.ts';
import { unpackTarCall } from '../physical/tar-unpacking.ts';
import { compareDumpCall, copyDatabasesCall, copyGlobalsCall, copyPreloadCall } from '../copy/dump.ts';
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
import { listRemarkNotes } from '../findings/move-notes.ts';
import { findBackupSource, type BackupSource } from '../../restore/backup-source.ts';
import type { Command } from '../../plan/goal.ts';
import { buildRestoreCommands } from '../../plan/goals/data/restored-instance.ts';
import { asServiceUserArgv } from '../../plan/goals/data/standby-data.ts';

/**
 * `discard` runs before the directory is prepared, and `fill` before the region's files are written. `recover` runs
 * before the instance starts, and `load` while it runs. `attach` and `finish` run before and after the rename.
 */
type CopyCommands = Readonly<Record<'discard' | 'fill' | 'recover' | 'load' | 'attach' | 'finish', readonly Command[]>>;

const none: CopyCommands = { discard: [], fill: [], recover: [], load: [], attach: [], finish: [] };

const describeServer = ({ spec, layout }: RegionContext): PrivateServer => ({
  bindir: layout.bindir,
  data: layout.building,
  port: spec.postgres.port,
});
const describeDestination = ({ spec, layout }: RegionContext): Destination => ({
  region: spec.region,
  version: layout.version,
  data: layout.data,
});

/** Returns the part of a command that makes a call of a move, and turns its remarks into notes. */
export function buildMoveCall<Request>(
  call: NodeCall<Request, readonly Remark[]>,
  request: NoInfer<Request>,
  user?: string,
): Pick<Command, 'run' | 'input' | 'readNotes'> {
  return {
    ...buildGoalCall(call, request, user),
    readNotes: (result) => listRemarkNotes(parseCallAnswer(call, result)),
  };
}

/** Returns the function that builds the service user's commands for the running server `from`. */
function createServerCommandBuilder(context: RegionContext, from: Server) {
  const request: ServerCopy = {
    server: describeServer(context),
    source: formatConnectionString(from),
    password: context.passwords.source,
    destination: describeDestination(context),
  };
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
    fill: [build('copy the settings of the preloaded libraries of', copyPreloadCall)],
    load: [
      build('copy the roles and tablespaces of', copyGlobalsCall),
      build('copy the databases of', copyDatabasesCall),
      build('compare the copy with', compareDumpCall),
    ],
  };
}

/** Returns the command that makes the source's settings those of the region's instance in `data`. */
export function buildCarrySettingsCommand(context: RegionContext, data: string): Command {
  const call = buildMoveCall(carrySettingsCall, buildCarryRequest(context, data), serviceUser);
  return { on: context.layout.first.name, summary: 'carry over the settings of the source', ...call };
}

/** `copy` fills the directory, and `check` reads the running instance. */
function buildPhysicalCommands(context: RegionContext, copy: readonly Command[], check: Command): CopyCommands {
  const { building, bindir, version, first } = context.layout;
  const recover = buildGoalCall(recoverCopyCall, { bindir, data: building });
  return {
    ...buildTablespaceCommands(context),
    fill: [
      ...copy,
      buildCarrySettingsCommand(context, building),
      {
        on: context.layout.first.name,
        summary: 'adapt the settings of the copied instance',
        ...buildSettingsEdit(adaptDataCall, { data: building, version }),
      },
    ],
    recover: [{ on: first.name, summary: 'replay the WAL of a base backup', ...recover }],
    load: [check],
  };
}

function buildCloneCommands(context: RegionContext, from: Server): CopyCommands {
  const build = createServerCommandBuilder(context, from);
  const copy = build('copy the server at', cloneSourceCall);
  return buildPhysicalCommands(context, [copy], build('compare the copy with', compareCopyCall));
}

function buildTarCommands(context: RegionContext, tar: string): CopyCommands {
  const [server, destination, on] = [describeServer(context), describeDestination(context), context.layout.first.name];
  const files = { tar, data: server.data, user: serviceUser };
  const complete = buildMoveCall(completeTarCall, { ...files, bindir: server.bindir, destination });
  const read = buildMoveCall(compareCopyCall, { server, source: '', password: '', destination }, serviceUser);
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
  const { building, version } = context.layout;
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
    fill: [
      restore,
      { on: context.layout.first.name, summary: 'place the tablespaces', ...place },
      separate,
      collect,
      buildCarrySettingsCommand(context, building),
      {
        on: context.layout.first.name,
        summary: 'adapt the settings of the restored instance',
        ...buildSettingsEdit(adaptDataCall, { data: building, version }),
      },
    ],
  };
}

export function buildCopyCommands(context: RegionContext): CopyCommands {
  const backup = findBackupSource(context.spec);
  if (backup !== undefined) return buildBackupCommands(context, backup);
  const { dump, clone, tar, upgrade } = context.spec.postgres.source ?? {};
  if (dump !== undefined) return buildDumpCommands(context, dump);
  if (clone !== undefined) return buildCloneCommands(context, clone);
  if (tar !== undefined) return buildTarCommands(context, tar);
  return upgrade === undefined ? none : buildTablespaceCommands(context);
}
