// The commands that copy `postgres.source.dump` into the first node's instance, by their place in first-instance.ts.
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import type { RegionContext } from '../../../context.ts';
import { buildDumpArgvs } from '../../../files/source/dump.ts';
import { buildTablespaceArgvs } from '../../../files/source/tablespaces.ts';
import { formatConnectionString } from '../../../look/probe.ts';
import { listMoveNotes } from '../../../preflight/findings/source/move-notes.ts';
import type { Command } from '../../goal.ts';
import { asServiceUserArgv } from './standby-data.ts';

type Server = Parameters<typeof formatConnectionString>[0];

/**
 * `discard` runs before the directory is prepared, `fill` before the instance starts, and `load` while it runs. `attach` and `finish` run
 * before and after the rename.
 */
type CopyCommands = Readonly<Record<'discard' | 'fill' | 'load' | 'attach' | 'finish', readonly Command[]>>;

const none: CopyCommands = { discard: [], fill: [], load: [], attach: [], finish: [] };

function buildCommand({ layout }: RegionContext, summary: string, argv: Argv): Command {
  return { on: layout.first.name, summary, run: asServiceUserArgv(...argv), readNotes: listMoveNotes };
}

/** Returns a command that connects to the source server. */
function buildClientCommand(context: RegionContext, summary: string, argv: Argv): Command {
  return { ...buildCommand(context, summary, argv), input: `${context.passwords.source}\n` };
}

function buildTablespaceCommands(context: RegionContext): Omit<CopyCommands, 'fill' | 'load'> {
  const { discard, attach, finish } = buildTablespaceArgvs(context.layout);
  return {
    discard: [buildCommand(context, 'remove the tablespaces of an interrupted run', discard)],
    attach: [buildCommand(context, 'move the copied tablespaces into their places', attach)],
    finish: [buildCommand(context, 'mark the tablespaces as complete', finish)],
  };
}

function buildDumpCommands(context: RegionContext, from: Server): CopyCommands {
  const { spec, layout } = context;
  const { preload, globals, databases, comparison } = buildDumpArgvs({
    server: { bindir: layout.bindir, data: layout.building, port: spec.postgres.port },
    source: formatConnectionString(from),
    destination: { region: spec.region, version: layout.version, data: layout.data },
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

export function buildCopyCommands(context: RegionContext): CopyCommands {
  const { dump, upgrade } = context.spec.postgres.source ?? {};
  if (upgrade !== undefined) return { ...none, ...buildTablespaceCommands(context) };
  return dump === undefined ? none : buildDumpCommands(context, dump);
}
