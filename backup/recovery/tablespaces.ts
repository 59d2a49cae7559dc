// Gives each tablespace of a restore a private directory. The confined server sees that directory at the tablespace's
// location. So the server replays CREATE TABLESPACE and DROP TABLESPACE as they were logged, and never reaches the
// location's real content.
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { isDirectory, isMissing, renameFile, replaceWithSymlink } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeError } from '../../lib/jobs/job.ts';
import type { MovedDirectory } from '../../lib/postgres/second-server/confinement.ts';
import { makePrivateDirectory, removeTree } from '../work-directory.ts';
import { isFreeLocation } from '../../lib/node/data/free-location.ts';
import { locateRestoredData, type RecoveryPlan } from './plan.ts';

/** The name of a staged tablespace within its location: while the restore runs, and afterwards. */
const unfinishedName = 'cfha-unfinished';
const stagedName = 'cfha-next';
/** The directory within a restored data directory that holds its tablespaces, unless they are staged. */
const keptName = 'cfha_tablespaces';

export type PrivateTablespaces = {
  /** Returns the private directory for a location, and creates it empty at the first call. */
  readonly provide: (location: string) => Promise<string>;
  readonly has: (location: string) => boolean;
  readonly listDirectories: () => readonly string[];
  /** Points the links in pg_tblspc, which lead to private directories, at the locations. */
  readonly linkToLocations: () => void;
  /** Returns the mounts for the confined server. */
  readonly mount: () => readonly MovedDirectory[];
  /** After the server has stopped, gives each tablespace its lasting place. Returns the tablespaces. */
  readonly keep: () => Promise<readonly KeptTablespace[]>;
  /** Removes the private directories that were not kept. */
  readonly discard: () => Promise<void>;
};

/** `link`: the new target of pg_tblspc/OID, relative to pg_tblspc or absolute. */
export type KeptTablespace = { readonly oid: string; readonly location: string; readonly link: string };

/** `nodeData`: the data directory of this node's server. */
export function createPrivateTablespaces(
  plan: Pick<RecoveryPlan, 'work' | 'purpose'>,
  nodeData: string,
): PrivateTablespaces {
  const directories = new Map<string, string>();
  const data = locateRestoredData(plan);
  return {
    has: (location) => directories.has(location),
    listDirectories: () => [...directories.values()],
    provide: async (location) => {
      const directory =
        directories.get(location) ??
        (plan.purpose === 'stage' || (plan.purpose === 'stage-free' && isFreeLocation(location, nodeData))
          ? await createStagingDirectory(location)
          : makePrivateDirectory(join(plan.work, 'tablespaces', String(directories.size))));
      directories.set(location, directory);
      return directory;
    },
    linkToLocations: () => {
      for (const { path, target } of listLinks(data)) {
        const [location] = [...directories].find(([, directory]) => directory === resolve(dirname(path), target)) ?? [];
        if (location === undefined)
          throw new OperationalError(`the backup has the link ${path} to ${target}, but lists no such tablespace`);
        replaceWithSymlink(path, location);
      }
    },
    mount: () =>
      [...directories].map(([location, source], n) => mountTablespace(directories, { source, target: location }, n)),
    keep: async () => {
      const kept: KeptTablespace[] = [];
      for (const { oid, path, target: location } of listLinks(data)) {
        const link = await moveTablespace(plan, { oid, location, directory: directories.get(location) });
        replaceWithSymlink(path, link);
        kept.push({ oid, location, link });
      }
      return kept;
    },
    discard: async () => {
      for (const directory of directories.values()) await removeTree(directory);
      directories.clear();
    },
  };
}

/**
 * Returns the links in pg_tblspc. A tablespace that is a directory there (allow_in_place_tablespaces) needs no care.
 */
function listLinks(data: string): readonly { readonly oid: string; readonly path: string; readonly target: string }[] {
  return readdirSync(join(data, 'pg_tblspc')).flatMap((oid) => {
    const path = join(data, 'pg_tblspc', oid);
    return lstatSync(path).isSymbolicLink() ? { oid, path, target: readlinkSync(path) } : [];
  });
}

/** Throws unless a tablespace can be staged in its location without replacing anything. */
export function expectNothingStaged(location: string): void {
  const staged = join(location, stagedName);
  if (isDirectory(staged) && readdirSync(staged).length > 0)
    throw new OperationalError(`${staged} has the tablespace of an earlier restore or upgrade. Move it away`);
}

/** An existing directory can only be left over from a killed restore, because the caller holds a lock. */
async function createStagingDirectory(location: string): Promise<string> {
  expectNothingStaged(location);
  try {
    if (isMissing(location)) makePrivateDirectory(location);
    await removeTree(join(location, unfinishedName));
    return makePrivateDirectory(join(location, unfinishedName));
  } catch (error) {
    throw new OperationalError(
      `cannot create the tablespace directory ${location}: ${describeError(error)}. Create it for the user postgres`,
    );
  }
}

/**
 * Mounts cannot be nested. So a location within another one is a link in the outer one's private directory, to a mount
 * elsewhere.
 */
function mountTablespace(directories: ReadonlyMap<string, string>, own: MovedDirectory, n: number): MovedDirectory {
  const outer = [...directories].filter(([location]) => own.target.startsWith(`${location}/`));
  const [location, directory] = outer.toSorted(([a], [b]) => a.length - b.length).at(-1) ?? [];
  if (location === undefined || directory === undefined) return own;
  const link = join(directory, relative(location, own.target));
  const target = `/cfha-tablespaces/${n}`;
  makePrivateDirectory(dirname(link));
  replaceWithSymlink(link, target);
  return { source: own.source, target };
}

/** Renames a private directory to its lasting name, and returns the target for its link. */
async function moveTablespace(
  plan: Pick<RecoveryPlan, 'work' | 'purpose'>,
  {
    oid,
    location,
    directory,
  }: { readonly oid: string; readonly location: string; readonly directory: string | undefined },
): Promise<string> {
  if (directory === undefined)
    throw new OperationalError(`the restored tablespace ${oid} at ${location} has no directory`);
  for (const name of readdirSync(directory)) if (!name.startsWith('PG_')) await removeTree(join(directory, name));
  if (directory === join(location, unfinishedName)) {
    renameFile(directory, join(location, stagedName));
    return join(location, stagedName);
  }
  renameFile(directory, join(makePrivateDirectory(join(locateRestoredData(plan), keptName)), oid));
  return join('..', keptName, oid); // relative, so that the data directory can be moved
}
