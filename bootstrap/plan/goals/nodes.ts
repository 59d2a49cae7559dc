// Goals that concern a single node: the cfha executable, host names, password files, pcsd, and PostgreSQL's unit.
import { findAddressFamily } from '../../../lib/host/network/address.ts';
import { writeFileArgv } from '../../../lib/host/files/transfer.ts';
import { addHostArgv } from '../../../lib/host/system-files/foreign-file.ts';
import { withReader } from '../../../lib/host/system-files/readers.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { RegionContext, WantedFile } from '../../context.ts';
import { getHostFacts, type Facts, type HostFacts } from '../../look/facts.ts';
import { listHostsToResolve } from '../../region-file/schema.ts';
import type { Command, Goal } from '../goal.ts';
import { executablePath } from '../../inventory/paths.ts';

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

/**
 * Returns the `commands` function for a goal. That function skips the nodes that are in the desired state already: those for which
 * `goal.lacks` has no line "NODE: PROBLEM".
 */
function restrictToIncompleteNodes(
  goal: Pick<Goal, 'lacks'>,
  names: NodeNames,
  commands: (name: string) => readonly Command[],
): Goal['commands'] {
  return (facts) =>
    names.filter((name) => goal.lacks(facts).some((what) => what.startsWith(`${name}: `))).flatMap(commands);
}

export function buildExecutableInstalledGoal(context: RegionContext): Goal {
  const { agentFiles } = context;
  const { path, bytes, sha256 } = context.executable;
  const names = listNodeNames(context);
  const lacks: Goal['lacks'] = (facts) =>
    listProblemsOnNodes(names, facts, (host) => {
      const file = host.files[executablePath];
      return [
        ...(file?.sha256 === sha256 && file.mode === '0755' && file.owner === 'root'
          ? []
          : [`${executablePath} is not this version of cfha`]),
        ...agentFiles.filter((one) => !isFileUpToDate(one, host)).map((one) => `${one.path} is missing or differs`),
      ];
    });
  return {
    id: 'nodes/executable',
    title: 'cfha and the resource agent are installed',
    lacks,
    commands: restrictToIncompleteNodes({ lacks }, names, (name) => [
      {
        on: name,
        summary: `install ${executablePath}`,
        run: writeFileArgv({ path: executablePath, mode: '0755', owner: 'root', bytes }),
        inputFile: path,
      },
      ...agentFiles.map((file) => writeFileCommand(name, file)),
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
          run: addHostArgv(address, other),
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
  const { secretFiles } = context;
  const missing = (host: HostFacts) => secretFiles.filter((file) => !isFileUpToDate(file, host));
  const all = listNodeNames(context);
  return {
    id: 'nodes/secrets',
    title: 'the password files are installed, readable only by their owners',
    lacks: (facts) =>
      listProblemsOnNodes(all, facts, (host) => missing(host).map((file) => `${file.path} is missing or differs`)),
    commands: (facts) =>
      all.flatMap((name) => missing(getHostFacts(facts, name)).map((file) => writeFileCommand(name, file))),
  };
}

export function buildPostgresUnitDisabledGoal(context: RegionContext): Goal {
  const { unit } = context.layout;
  const all = listNodeNames(context);
  const lacks: Goal['lacks'] = (facts) =>
    listProblemsOnNodes(all, facts, ({ units }) =>
      getOwn(units, unit)?.enabled === true ? [`${unit} is enabled`] : [],
    );
  return {
    id: 'postgres/service',
    title: `${unit} does not start PostgreSQL at boot, only the cluster starts it`,
    lacks,
    commands: restrictToIncompleteNodes({ lacks }, all, (name) => [
      { on: name, summary: `disable ${unit}`, run: ['systemctl', 'disable', unit] },
    ]),
  };
}

export function buildPcsdRunningGoal(context: RegionContext): Goal {
  const all = listNodeNames(context);
  const lacks: Goal['lacks'] = (facts) =>
    listProblemsOnNodes(all, facts, ({ units }) =>
      units['pcsd.service']?.active === true && units['pcsd.service'].enabled
        ? []
        : ['pcsd does not run or is not enabled'],
    );
  return {
    id: 'cluster/pcsd',
    title: 'pcsd runs and is enabled',
    lacks,
    commands: restrictToIncompleteNodes({ lacks }, all, (name) => [
      { on: name, summary: 'enable and start pcsd', run: ['systemctl', 'enable', '--now', 'pcsd.service'] },
    ]),
  };
}
