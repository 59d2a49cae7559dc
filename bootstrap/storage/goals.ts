// Goals for disks, mounts, SELinux labels and static routes. The goals for disks, mounts and routes exist only if the
// region file configures them.
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import { getHostFacts, type Facts, type HostFacts, type MountPointFacts } from '../look/facts.ts';
import type { Command, Goal } from '../engine/goal.ts';
import { buildLabelCall, findLabelType } from './selinux.ts';
import { buildCapacityRequest, capacityCall } from '../hosts/capacity.ts';
import { listArchiveSpaceFindings } from '../preflight/findings/sizing.ts';
import { routesUnit } from '../../region/inventory/paths.ts';
import { findArchiveMount, findSiteMount, type Mount } from '../../region/inventory/mounts.ts';
import { deriveNodeStorage, type NodeStorage } from './mounts.ts';
import {
  reloadSystemdCommand,
  listFileWrites,
  listFileProblems,
  requireOnEachNode,
  listProblemsOnNodes,
  listNodeNames,
} from '../hosts/goals.ts';
import { buildGoalCall, parseCallAnswer } from '../../lib/host/node-calls/call.ts';
import { serviceUser } from '../server/data-directory.ts';
import { formatDiskCall } from './block-device.ts';
import { mountCall, ownMountPointCall } from './mount-point.ts';

export function buildStorageMountedGoals(context: RegionContext): Goal[] {
  return buildDiskGoals(context, {
    id: 'storage',
    contents: 'the data',
    wanted: (name) => deriveNodeStorage(context.spec, context.layout, name),
    found: ({ storage }) => storage,
  });
}

type Disk = {
  readonly id: string;
  readonly contents: string;
  readonly wanted: (node: string) => NodeStorage | undefined;
  readonly found: (host: HostFacts) => HostFacts['storage'];
};

/** Returns the goals that a device has a file system, and is mounted; none if the region file names no such device. */
export function buildDiskGoals(context: RegionContext, { id, contents, wanted, found }: Disk): Goal[] {
  const device = wanted(context.layout.first.name)?.device;
  if (device === undefined) return [];
  const listFileSystemProblems = (host: HostFacts): string[] => {
    const state = found(host)?.state ?? 'unknown';
    return state === 'made' ? [] : [`${device} has no file system that cfha created for this node (state: ${state})`];
  };
  return [
    {
      id: `${id}/made`,
      title: `${device} has a file system for ${contents} on all nodes`,
      ...requireOnEachNode(context, listFileSystemProblems, (_, on) => {
        const one = wanted(on);
        if (one === undefined) return [];
        const what = one.group === '' ? one.device : `/dev/${one.group}/${one.volume} on ${one.device}`;
        const summary = `format ${what} with ${one.filesystem}, if the device is blank`;
        return [{ on, summary, ...buildGoalCall(formatDiskCall, one) }];
      }),
    },
    buildFileSystemMountedGoal(context, `${id}/mounted`, (name) => wanted(name)?.mount),
  ];
}

export function buildArchiveMountedGoals(context: RegionContext): Goal[] {
  const mount = findArchiveMount(context.spec);
  if (mount === undefined) return [];
  const goal = buildFileSystemMountedGoal(context, 'archive/mounted', () => mount);
  return [{ ...goal, commands: (facts) => [...goal.commands(facts), ...listArchiveSpaceCheckCommands(context)] }];
}

/**
 * Returns the goal that the sites of a pair have mounted a WAL archive: their own (`write`) or the other site's
 * (`read`). Returns no goal if no site lists that archive in `mounts`.
 */
export function buildSiteArchiveMountedGoals(context: RegionContext, archive: 'write' | 'read'): Goal[] {
  const findMount = (site: string) => findSiteMount(context.spec, site, archive);
  const sites = listNodeNames(context).filter((site) => findMount(site) !== undefined);
  if (sites.length === 0) return [];
  const title = `archive.${archive} is mounted on ${sites.join(' and ')}, now and at boot`;
  return [{ ...buildFileSystemMountedGoal(context, `archive/${archive}-mounted`, findMount), title }];
}

/**
 * Returns the command that compares the capacity of the WAL archive with `postgres.archive.space`. The command runs
 * after the mount, because the preflight cannot measure an archive that is not mounted yet.
 */
function listArchiveSpaceCheckCommands({ spec, layout: { first } }: RegionContext): Command[] {
  if (spec.postgres.archive?.space === undefined) return [];
  return [
    {
      on: first.name,
      summary: 'compare the capacity of the WAL archive with postgres.archive.space',
      ...buildGoalCall(capacityCall, buildCapacityRequest(spec)),
      readNotes: (result) => listArchiveSpaceFindings(spec, first.name, parseCallAnswer(capacityCall, result)),
    },
  ];
}

/**
 * The goal that a file system is mounted, now and at boot. `of`: returns a node's mount; undefined if that node has
 * none.
 */
function buildFileSystemMountedGoal(context: RegionContext, id: string, of: (name: string) => Mount | undefined): Goal {
  const all = listNodeNames(context);
  const first = of(context.layout.first.name);
  const lacking = (host: HostFacts, name: string): string[] => {
    const mount = of(name);
    return mount === undefined ? [] : findMountProblems(mount, host);
  };
  // A mount whose file server does not answer is not repaired, because any command on it could block forever.
  const isRepairable = (host: HostFacts, name: string) =>
    lacking(host, name).length > 0 && getOwn(host.folders, of(name)?.at ?? '')?.fault !== 'silent';
  const open = (facts: Facts) => all.filter((name) => isRepairable(getHostFacts(facts, name), name));
  return {
    id,
    title: `${first?.at ?? ''} is mounted on all nodes, now and at boot, and belongs to postgres`,
    lacks: (facts) => listProblemsOnNodes(all, facts, lacking),
    commands: (facts) => open(facts).flatMap((name) => listMountCommands(name, of(name))),
  };
}

const faultTexts: Record<NonNullable<MountPointFacts['fault']>, (mount: Mount) => string> = {
  silent: ({ at, from }) => `${at} does not answer: check the file server of ${from}, and the network`,
  stale: ({ at }) => `${at} has a stale NFS file handle`,
  squashed: ({ at, from }) =>
    `${at} is writable for every user, because the file server maps all users to one uid: export ${from} with root_squash instead of all_squash`,
};

function findMountProblems(mount: Mount, { folders = {} }: HostFacts): string[] {
  const { at, mode } = mount;
  const found = getOwn(folders, at) ?? { owner: '', mode: '' };
  if (found.fault !== undefined) return [faultTexts[found.fault](mount)];
  const lacks: readonly (readonly [boolean, string])[] = [
    [found.fstab === undefined, `${at} is not in /etc/fstab`],
    [found.from === undefined, `${at} is not mounted`],
    [
      mode !== undefined && (found.owner !== 'postgres' || found.mode !== mode),
      `${at} does not belong to postgres with mode ${mode ?? ''}`,
    ],
  ];
  return lacks.flatMap(([is, what]) => (is ? [what] : []));
}

function listMountCommands(name: string, mount: Mount | undefined): Command[] {
  if (mount === undefined) return [];
  const { at, from, mode } = mount;
  const mounting = { on: name, summary: `mount ${from} at ${at}, at every boot`, ...buildGoalCall(mountCall, mount) };
  if (mode === undefined) return [mounting];
  const owning = buildGoalCall(ownMountPointCall, { at, mode, user: serviceUser });
  return [mounting, { on: name, summary: `change the owner of ${at} to postgres`, ...owning }];
}

/** The goal that PostgreSQL's directories and port have the SELinux types that let PostgreSQL use them. */
export function buildSelinuxLabelsGoal(context: RegionContext): Goal {
  const all = listNodeNames(context);
  const findType = (name: string): string => findLabelType(name, context.spec, context.layout);
  const lacks = (host: HostFacts): (readonly [folder: string, what: string])[] =>
    Object.entries(host.labels ?? {}).flatMap(([folder, found]): [string, string][] => {
      if (found === undefined) return [];
      if (found.wanted !== findType(folder))
        return [[folder, `the SELinux policy has the type ${found.wanted} for ${folder}`]];
      return found.is === undefined || found.is === findType(folder)
        ? []
        : [[folder, `${folder}, or a directory above it, has the SELinux type ${found.is}`]];
    });
  return {
    id: 'nodes/labels',
    title: 'PostgreSQL’s directories and port have their types, where SELinux is enforcing',
    lacks: (facts) => listProblemsOnNodes(all, facts, (host) => lacks(host).map(([, what]) => what)),
    commands: (facts) =>
      all.flatMap((name) =>
        lacks(getHostFacts(facts, name)).map(([folder]) => ({
          on: name,
          summary: `label ${folder}, and add the label to the policy`,
          ...buildLabelCall(folder, findType(folder)),
        })),
      ),
  };
}

export function buildRoutesPresentGoals(context: RegionContext): Goal[] {
  const { spec, routeFiles } = context;
  const nodes = spec.nodes.filter(({ routes: wanted }) => wanted.length > 0);
  const names = nodes.map(({ name }) => name);
  const listFiles = (name: string) => getOwn(routeFiles, name) ?? [];
  const lacking = (host: HostFacts, name: string): string[] => {
    const wanted = nodes.find((node) => node.name === name)?.routes;
    const unit = host.units[routesUnit];
    if (wanted === undefined) return unit?.active === true ? [`${routesUnit} is left over`] : [];
    const has = (to: string, via: string) => (host.routes ?? []).some((route) => route.to === to && route.via === via);
    return [
      ...listFileProblems(listFiles(name), host),
      ...(unit?.active === true && unit.enabled ? [] : [`${routesUnit} is not active and enabled`]),
      ...wanted.filter(({ to, via }) => !has(to, via)).map(({ to, via }) => `no route to ${to} via ${via}`),
    ];
  };
  return [
    {
      id: 'nodes/routes',
      title: names.length === 0 ? 'cfha adds no routes' : `the routes of ${names.join(', ')} exist, now and at boot`,
      ...requireOnEachNode(context, lacking, (host, on) =>
        names.includes(on)
          ? [
              ...listFileWrites(listFiles(on), host, on),
              reloadSystemdCommand(on),
              { on, summary: 'enable the routes', run: ['systemctl', 'enable', routesUnit] },
              { on, summary: 'add the routes', run: ['systemctl', 'restart', routesUnit] },
            ]
          : [{ on, summary: 'stop adding the routes', run: ['systemctl', 'disable', '--now', routesUnit] }],
      ),
    },
  ];
}
