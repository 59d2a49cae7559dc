// Goals for disks, mounts and SELinux labels. Those for disks and mounts exist only if the region file has their keys.
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import { requireOnEachNode, listNodeNames, lackUnless, requireRepairs } from '../engine/requirements.ts';
import type { HostFacts } from '../look/facts.ts';
import type { Command, Goal } from '../engine/goal.ts';
import type { LabelFacts } from './labels.ts';
import { buildLabelCall, findLabelType } from './selinux.ts';
import { buildCapacityRequest, capacityCall } from '../hosts/capacity.ts';
import { listArchiveSpaceFindings } from '../preflight/findings/sizing.ts';
import { findArchiveMount, findSiteMount, type Mount } from '../../region/inventory/mounts.ts';
import { deriveNodeStorage, type NodeStorage } from './mounts.ts';
import { buildGoalCall, parseCallAnswer } from '../../lib/host/node-calls/call.ts';
import { serviceUser } from '../server/data-directory.ts';
import { formatDiskCall } from './block-device.ts';
import { mountCall, ownMountPointCall, type MountPointFacts } from './mount-point.ts';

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
  return {
    id,
    title: `${of(context.layout.first.name)?.at ?? ''} is mounted on all nodes, now and at boot, and belongs to postgres`,
    ...requireOnEachNode(
      context,
      (host, on) => findMountProblems(of(on), host),
      (host, on) => listMountCommands(of(on), host, on),
    ),
  };
}

const faultTexts: Record<NonNullable<MountPointFacts['fault']>, (mount: Mount) => string> = {
  silent: ({ at, from }) => `${at} does not answer: check the file server of ${from}, and the network`,
  stale: ({ at }) => `${at} has a stale NFS file handle`,
  squashed: ({ at, from }) =>
    `${at} is writable for every user, because the file server maps all users to one uid: export ${from} with root_squash instead of all_squash`,
};

function findMountProblems(mount: Mount | undefined, { folders }: HostFacts): string[] {
  if (mount === undefined) return [];
  const { at, mode } = mount;
  const found = getOwn(folders, at) ?? { owner: '', mode: '' };
  if (found.fault !== undefined) return [faultTexts[found.fault](mount)];
  const hasRights = mode === undefined || (found.owner === 'postgres' && found.mode === mode);
  return [
    ...lackUnless(found.fstab !== undefined, `${at} is not in /etc/fstab`),
    ...lackUnless(found.from !== undefined, `${at} is not mounted`),
    ...lackUnless(hasRights, `${at} does not belong to postgres with mode ${mode ?? ''}`),
  ];
}

function listMountCommands(mount: Mount | undefined, { folders }: HostFacts, on: string): Command[] {
  // A mount whose file server does not answer is not repaired, because any command on it could block forever.
  if (mount === undefined || getOwn(folders, mount.at)?.fault === 'silent') return [];
  const { at, from, mode } = mount;
  const mounting = { on, summary: `mount ${from} at ${at}, at every boot`, ...buildGoalCall(mountCall, mount) };
  if (mode === undefined) return [mounting];
  const owning = buildGoalCall(ownMountPointCall, { at, mode, user: serviceUser });
  return [mounting, { on, summary: `change the owner of ${at} to postgres`, ...owning }];
}

/** The goal that PostgreSQL's directories and port have the SELinux types that let PostgreSQL use them. */
export function buildSelinuxLabelsGoal(context: RegionContext): Goal {
  return {
    id: 'nodes/labels',
    title: 'PostgreSQL’s directories and port have their types, where SELinux is enforcing',
    ...requireRepairs(context, ({ labels = {} }) =>
      Object.entries(labels).flatMap(([folder, found]) => {
        const type = findLabelType(folder, context.spec, context.layout);
        const lack = findLabelProblem(folder, type, found);
        if (lack === undefined) return [];
        return { lack, summary: `label ${folder}, and add the label to the policy`, ...buildLabelCall(folder, type) };
      }),
    ),
  };
}

function findLabelProblem(folder: string, type: string, { wanted, is = type }: LabelFacts): string | undefined {
  if (wanted !== type) return `the SELinux policy has the type ${wanted} for ${folder}`;
  return is === type ? undefined : `${folder}, or a directory above it, has the SELinux type ${is}`;
}
