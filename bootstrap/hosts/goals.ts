// Goals that concern a single node: the cfha executable, host names, password files, and PostgreSQL's unit.
import { findAddressFamily } from '../../lib/host/network/address.ts';
import { writeFileArgv } from '../../lib/host/files/transfer.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import {
  listFileProblems,
  requireOnEachNode,
  listFileWrites,
  requireRepairs,
  requireFiles,
  systemctlCommand,
} from '../engine/requirements.ts';
import { installOwnCall } from './executable/calls.ts';
import { addHostCall } from './hosts-file.ts';
import type { HostFacts } from '../look/facts.ts';
import { listHostsToResolve } from '../../region/file/schema.ts';
import type { Goal } from '../engine/goal.ts';
import { executablePath } from '../../region/inventory/paths.ts';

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
  const ofQuorum = context.spec.quorum === undefined ? '' : ' and of the quorum device’s host';
  // A name counts as resolved only if it has an address of the expected IP family.
  const isKnown = (found: readonly string[] = [], address = '') =>
    found.some((one) => findAddressFamily(one) === findAddressFamily(address));
  return {
    id: 'nodes/names',
    title: `the names of all nodes${ofQuorum} resolve on every node`,
    ...requireRepairs(context, ({ names }) =>
      listHostsToResolve(context.spec)
        .filter(({ name, address }) => !isKnown(getOwn(names, name), address))
        .map(({ name, address }) => ({
          lack: `the name ${name} does not resolve`,
          summary: `add ${name} to /etc/hosts`,
          ...buildGoalCall(addHostCall, { address, name }),
        })),
    ),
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
      (_, on) => [systemctlCommand(on, 'disable', unit)],
    ),
  };
}
