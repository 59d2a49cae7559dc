// The parts from which most goals are made: what each node must have, with the commands that supply it. Pure.
import { writeFileArgv } from '../../lib/host/files/transfer.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { withReader } from '../../lib/host/system-files/readers.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import { getHostFacts, type Facts, type HostFacts } from '../look/facts.ts';
import type { Goal, Command } from './goal.ts';
import type { WantedFile } from './wanted-file.ts';

export const listNodeNames = ({ spec }: RegionContext): readonly string[] => spec.nodes.map((node) => node.name);

export const lackUnless = (holds: boolean, what: string): string[] => (holds ? [] : [what]);

type ListForNode<T> = (host: HostFacts, name: string) => readonly T[];

/** Calls `list` with the facts of each node, and joins the results. */
export function collectFromNodes<T>(context: RegionContext, facts: Facts, list: ListForNode<T>): T[] {
  return listNodeNames(context).flatMap((name) => list(getHostFacts(facts, name), name));
}

/** Returns one line "NODE: PROBLEM" for each problem that `list` finds on a node. */
export function listProblemsOnNodes(context: RegionContext, facts: Facts, list: ListForNode<string>): string[] {
  return collectFromNodes(context, facts, (host, name) => list(host, name).map((what) => `${name}: ${what}`));
}

type Requirement = Pick<Goal, 'lacks' | 'commands'>;

/** Returns the parts of a goal that each node reaches on its own. Only a node with a problem gets commands. */
export function requireOnEachNode(
  context: RegionContext,
  listProblems: ListForNode<string>,
  listCommands: ListForNode<Command>,
): Requirement {
  return {
    lacks: (facts) => listProblemsOnNodes(context, facts, listProblems),
    commands: (facts) =>
      collectFromNodes(context, facts, (host, on) =>
        listProblems(host, on).length === 0 ? [] : listCommands(host, on),
      ),
  };
}

/** Something that a node lacks, with the command that supplies it there. */
export type Repair = Omit<Command, 'on'> & { readonly lack: string };

/** Like `requireOnEachNode`, if each problem has a command of its own. */
export function requireRepairs(context: RegionContext, listRepairs: ListForNode<Repair>): Requirement {
  return requireOnEachNode(
    context,
    (host, on) => listRepairs(host, on).map(({ lack }) => lack),
    (host, on) => listRepairs(host, on).map(({ lack: _, ...command }) => ({ ...command, on })),
  );
}

/** `more`: the commands that follow on a node which has got a file. */
export function requireFiles(
  context: RegionContext,
  files: readonly WantedFile[],
  ...more: ((on: string) => Command)[]
): Requirement {
  return requireOnEachNode(
    context,
    (host) => listFileProblems(files, host),
    (host, on) => [...listFileWrites(files, host, on), ...more.map((build) => build(on))],
  );
}

export function isFileUpToDate(wanted: WantedFile, { files }: HostFacts): boolean {
  const file = getOwn(files, wanted.path);
  return file?.sha256 === wanted.sha256 && file.mode === wanted.mode && file.owner === wanted.owner;
}

export function listFileProblems(files: readonly WantedFile[], host: HostFacts): string[] {
  return files.filter((file) => !isFileUpToDate(file, host)).map(({ path }) => `${path} is missing or differs`);
}

export function listFileWrites(files: readonly WantedFile[], host: HostFacts, on: string): Command[] {
  return files.filter((file) => !isFileUpToDate(file, host)).map((file) => writeFileCommand(on, file));
}

export function writeFileCommand(name: string, file: WantedFile): Command {
  return {
    on: name,
    summary: `write ${file.path}, ${file.description}`,
    run: writeFileArgv(file, file.folderMode),
    input: file.content,
    readerInputs: file.readerInputs ?? [withReader({ path: file.path, text: file.content })],
  };
}

export function listUnitProblems(wanted: readonly string[], { units }: HostFacts): string[] {
  return wanted
    .filter((unit) => getOwn(units, unit)?.active !== true || getOwn(units, unit)?.enabled !== true)
    .map((unit) => `${unit} does not run or is not enabled`);
}

export function systemctlCommand(on: string, verb: 'enable' | 'disable' | 'restart', unit: string): Command {
  return { on, summary: `${verb} ${unit}`, run: ['systemctl', verb, unit] };
}

export function reloadSystemdCommand(on: string): Command {
  return { on, summary: 'reload systemd', run: ['systemctl', 'daemon-reload'] };
}

/** Returns a command for the node that acts for the whole cluster. */
export function firstNodeCommand({ layout }: RegionContext, summary: string, run: Argv): Command {
  return { on: layout.first.name, summary, run };
}
