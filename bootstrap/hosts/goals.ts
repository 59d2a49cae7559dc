// Goals that concern a single node: the cfha executable, host names, password files, pcsd, and PostgreSQL's unit.
import { findAddressFamily } from '../../lib/host/network/address.ts';
import { writeFileArgv } from '../../lib/host/files/transfer.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { withReader } from '../../lib/host/system-files/readers.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext, WantedFile } from '../context.ts';
import { addHostCall } from './hosts-file.ts';
import { installOwnCall } from './executable/own-executable.ts';
import { getHostFacts, type Facts, type HostFacts } from '../look/facts.ts';
import { listHostsToResolve } from '../../region/file/schema.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { executablePath } from '../../region/inventory/paths.ts';

type NodeNames = readonly string[];
export const listNodeNames = ({ spec }: RegionContext): NodeNames => spec.nodes.map((node) => node.name);

/** Calls `missing` for each node, and returns one line "NODE: PROBLEM" for each problem that the function returns. */
export function listProblemsOnNodes(
  names: NodeNames,
  facts: Facts,
  missing: (host: HostFacts, name: string) => readonly string[],
): string[] {
  return names.flatMap((name) => missing(getHostFacts(facts, name), name).map((what) => `${name}: ${what}`));
}

type ListForNode<T> = (host: HostFacts, name: string) => readonly T[];
type Requirement = Pick<Goal, 'lacks' | 'commands'>;

/** Returns the parts of a goal that each node reaches on its own. Only a node with a problem gets commands. */
export function requireOnEachNode(
  context: RegionContext,
  listProblems: ListForNode<string>,
  listCommands: ListForNode<Command>,
): Requirement {
  const names = listNodeNames(context);
  return {
    lacks: (facts) => listProblemsOnNodes(names, facts, listProblems),
    commands: (facts) =>
      names.flatMap((name) => {
        const host = getHostFacts(facts, name);
        return listProblems(host, name).length === 0 ? [] : listCommands(host, name);
      }),
  };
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

export function listFileProblems(files: readonly WantedFile[], host: HostFacts): string[] {
  return files.filter((file) => !isFileUpToDate(file, host)).map(({ path }) => `${path} is missing or differs`);
}

export function listFileWrites(files: readonly WantedFile[], host: HostFacts, on: string): Command[] {
  return files.filter((file) => !isFileUpToDate(file, host)).map((file) => writeFileCommand(on, file));
}

export function listUnitProblems(wanted: readonly string[], { units }: HostFacts): string[] {
  return wanted
    .filter((unit) => getOwn(units, unit)?.active !== true || getOwn(units, unit)?.enabled !== true)
    .map((unit) => `${unit} does not run or is not enabled`);
}

export function reloadSystemdCommand(on: string): Command {
  return { on, summary: 'reload systemd', run: ['systemctl', 'daemon-reload'] };
}

export function buildExecutableInstalledGoal(context: RegionContext): Goal {
  const { agentFiles } = context;
  const { path, bytes, sha256 } = context.executable;
  const isCurrent = ({ files: { [executablePath]: file } }: HostFacts): boolean =>
    file?.sha256 === sha256 && file.mode === '0755' && file.owner === 'root';
  const listProblems = (host: HostFacts): string[] => [
    ...(isCurrent(host) ? [] : [`${executablePath} is not this version of cfha`]),
    ...listFileProblems(agentFiles, host),
  ];
  const install = {
    summary: `install ${executablePath}`,
    ...buildGoalCall(installOwnCall, { path: executablePath, sha256 }),
    otherwise: { run: writeFileArgv({ path: executablePath, mode: '0755', owner: 'root', bytes }), inputFile: path },
  };
  return {
    id: 'nodes/executable',
    title: 'cfha and the resource agent are installed',
    ...requireOnEachNode(context, listProblems, (host, on) => [
      ...(isCurrent(host) ? [] : [{ on, ...install }]),
      ...listFileWrites(agentFiles, host, on),
    ]),
  };
}

export function buildNamesResolvedGoal(context: RegionContext): Goal {
  const hosts = listHostsToResolve(context.spec);
  // A name counts as resolved only if it has an address of the expected IP family.
  const isKnown = (found: readonly string[] = [], address = '') =>
    found.some((one) => findAddressFamily(one) === findAddressFamily(address));
  const missing = ({ names: known }: HostFacts) =>
    hosts.filter(({ name, address }) => !isKnown(getOwn(known, name), address));
  const all = listNodeNames(context);
  const lacks: Goal['lacks'] = (facts) =>
    listProblemsOnNodes(all, facts, (host) => missing(host).map(({ name }) => `the name ${name} does not resolve`));
  return {
    id: 'nodes/names',
    title: `the names of all nodes${context.spec.quorum === undefined ? '' : ' and of the quorum device’s host'} resolve on every node`,
    lacks,
    commands: (facts) =>
      all.flatMap((name) =>
        missing(getHostFacts(facts, name)).map(({ name: other, address }) => ({
          on: name,
          summary: `add ${other} to /etc/hosts`,
          ...buildGoalCall(addHostCall, { address, name: other }),
        })),
      ),
  };
}

export function isFileUpToDate(wanted: WantedFile, { files }: HostFacts): boolean {
  const file = getOwn(files, wanted.path);
  return file?.sha256 === wanted.sha256 && file.mode === wanted.mode && file.owner === wanted.owner;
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

export function buildPasswordFilesInstalledGoal(context: RegionContext): Goal {
  return {
    id: 'nodes/secrets',
    title: 'the password files are installed, readable only by their owners',
    ...requireFiles(context, context.secretFiles),
  };
}

export function buildPostgresUnitDisabledGoal(context: RegionContext): Goal {
  const { unit } = context.layout;
  return {
    id: 'postgres/service',
    title: `${unit} does not start PostgreSQL at boot, only the cluster starts it`,
    ...requireOnEachNode(
      context,
      ({ units }) => (getOwn(units, unit)?.enabled === true ? [`${unit} is enabled`] : []),
      (_, on) => [{ on, summary: `disable ${unit}`, run: ['systemctl', 'disable', unit] }],
    ),
  };
}

export function buildPcsdRunningGoal(context: RegionContext): Goal {
  return {
    id: 'cluster/pcsd',
    title: 'pcsd runs and is enabled',
    ...requireOnEachNode(
      context,
      (host) => listUnitProblems(['pcsd.service'], host).map(() => 'pcsd does not run or is not enabled'),
      (_, on) => [{ on, summary: 'enable and start pcsd', run: ['systemctl', 'enable', '--now', 'pcsd.service'] }],
    ),
  };
}
