// The commands that copy `postgres.source` into the first node's instance, by their place in first-instance.ts.
import { buildGoalCall, parseCallAnswer, type NodeCall } from '../../../../lib/host/node-calls/call.ts';
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { adaptDataCall } from '../../../../node/data/settings-files.ts';
import type { RegionContext } from '../../../context.ts';
import { buildSettingsEdit, serviceUser } from '../../../files/data-directory.ts';
import { cloneArgv } from '../../../files/source/physical/clone.ts';
import { compareCopyArgv, recoverArgv } from '../../../files/source/physical/recovery.ts';
import { carrySettingsArgv } from '../../../files/source/physical/settings.ts';
import { completeTarArgv } from '../../../files/source/physical/tar-completion.ts';
import { unpackTarArgv } from '../../../files/source/tar.ts';
import { buildDumpArgvs } from '../../../files/source/dump.ts';
import type { PrivateServer } from '../../../files/source/clients.ts';
import type { Remark } from '../../../files/source/remarks.ts';
import { formatConnectionString, type SourceServer as Server } from '../../../files/source/source-server.ts';
import {
  attachingMark,
  attachTablespacesCall,
  discardTablespacesCall,
  type Destination,
} from '../../../files/source/tablespaces.ts';
import { listMoveNotes, listRemarkNotes } from '../../../preflight/findings/source/move-notes.ts';
import { findBackupSource, type BackupSource } from '../../../restore/backup-source.ts';
import { placeTablespacesArgv } from '../../../restore/places.ts';
import type { Command } from '../../goal.ts';
import { buildRestoreCommands } from './restored-instance.ts';
import { asServiceUserArgv } from './standby-data.ts';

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

function buildRootCommand({ layout }: RegionContext, summary: string, run: Argv): Command {
  return { on: layout.first.name, summary, run, readNotes: listMoveNotes };
}

function buildCommand(context: RegionContext, summary: string, argv: Argv): Command {
  return buildRootCommand(context, summary, asServiceUserArgv(...argv));
}

function buildClientCommand(context: RegionContext, summary: string, argv: Argv): Command {
  return { ...buildCommand(context, summary, argv), input: `${context.passwords.source}\n` };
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
  const { preload, globals, databases, comparison } = buildDumpArgvs({
    server: describeServer(context),
    source: formatConnectionString(from),
    destination: describeDestination(context),
  });
  return {
    ...buildTablespaceCommands(context),
    fill: [buildClientCommand(context, `copy the settings of the preloaded libraries of ${from.address}`, preload)],
    load: [
      buildClientCommand(context, `copy the roles and tablespaces of ${from.address}`, globals),
      buildClientCommand(context, `copy the databases of ${from.address}`, databases),
      buildClientCommand(context, `compare the copy with ${from.address}`, comparison),
    ],
  };
}

/** Returns the command that makes the source's settings those of the region's instance in `data`. */
export function buildCarrySettingsCommand(context: RegionContext, data: string): Command {
  return buildCommand(context, 'carry over the settings of the source', carrySettingsArgv(context, data));
}

/** `copy` fills the directory, and `check` reads the running instance. */
function buildPhysicalCommands(context: RegionContext, copy: readonly Command[], check: Command): CopyCommands {
  const { building, bindir, version } = context.layout;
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
    recover: [buildRootCommand(context, 'replay the WAL of a base backup', recoverArgv(bindir, building))],
    load: [check],
  };
}

function buildCloneCommands(context: RegionContext, from: Server): CopyCommands {
  const [server, source] = [describeServer(context), formatConnectionString(from)];
  const copy = cloneArgv({ ...server, source, destination: describeDestination(context) });
  return buildPhysicalCommands(
    context,
    [buildClientCommand(context, `copy the server at ${from.address}`, copy)],
    buildClientCommand(context, `compare the copy with ${from.address}`, compareCopyArgv(server, source)),
  );
}

function buildTarCommands(context: RegionContext, tar: string): CopyCommands {
  const server = describeServer(context);
  const completion = completeTarArgv({ ...server, tar, destination: describeDestination(context) });
  return buildPhysicalCommands(
    context,
    [
      buildRootCommand(context, `unpack ${tar}`, unpackTarArgv(tar, server.data)),
      buildRootCommand(context, 'place the tablespaces, and verify the unpacked files', completion),
    ],
    { ...buildCommand(context, 'read each database of the copy', compareCopyArgv(server, '')), input: '\n' },
  );
}

function buildBackupCommands(context: RegionContext, source: BackupSource): CopyCommands {
  const { building, version } = context.layout;
  const tablespaces = buildTablespaceCommands(context);
  const { stop, restore, separate, collect } = buildRestoreCommands(context, source);
  return {
    ...tablespaces,
    discard: [stop, ...tablespaces.discard],
    fill: [
      restore,
      buildCommand(context, 'place the tablespaces', placeTablespacesArgv(describeDestination(context), building)),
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
