// SELinux labels. A confined PostgreSQL can use only the directories and ports that have one of its types.
import { selinuxTypes } from '../../lib/postgres/selinux.ts';
import { serviceUser } from '../server/data-directory.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { findArchiveKeys, findArchiveMount, findSiteMount } from '../../region/inventory/mounts.ts';
import { groupLogDirectory } from '../../region/inventory/paths.ts';
import { deriveNodeStorage, findWalVolume } from './mounts.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { labelDirectoryCall, labelPortCall, portPrefix, type LabelQuestion } from '../storage/labels.ts';

const standardPort = 5432;

/**
 * Returns the directories of a node that need PostgreSQL's SELinux type. A WAL archive on NFS is left out, because an
 * NFS mount has one label for all its files.
 */
export function listLabelledFolders(spec: RegionSpec, layout: NodeLayout, node: string): readonly string[] {
  const storage = deriveNodeStorage(spec, layout, node);
  const archives = listLocalArchives(spec, node);
  const log = listLogFolders(spec, layout);
  return [
    ...new Set([
      ...(storage === undefined ? [] : [storage.mount.at]),
      layout.data,
      ...listWalFolders(spec),
      ...archives,
      ...log,
    ]),
  ];
}

/** A directory that cfha does not mount may have the files of other programs, so only its pg_wal is labelled. */
function listWalFolders(spec: RegionSpec): readonly string[] {
  const { wal } = spec.postgres;
  const folder = wal?.storage === undefined ? findWalVolume(spec) : wal.directory;
  return folder === undefined ? [] : [folder];
}

/** Returns the directory of PostgreSQL's log if other programs use it. */
function listLogFolders({ postgres: { log } }: RegionSpec, { data }: NodeLayout): readonly string[] {
  if (log.group !== undefined) return [groupLogDirectory];
  return log.rotate === 'logrotate' ? [`${data}/log`] : [];
}

/** Returns the type that a directory or a port must have. */
export function findLabelType(name: string, spec: RegionSpec, layout: NodeLayout): string {
  if (name.startsWith(portPrefix)) return selinuxTypes.port;
  const isLog = listLogFolders(spec, layout).includes(name) || name === spec.postgres.settings['log_directory'];
  return isLog ? selinuxTypes.log : selinuxTypes.data;
}

/** Returns true if the region file has a directory or a port for which the distribution's policy may have no rule. */
export function needsPolicyRules(spec: RegionSpec): boolean {
  const { data, port, log } = spec.postgres;
  const archives = spec.nodes.flatMap(({ name }) => listLocalArchives(spec, name));
  const isUnknown = (folder?: string): boolean =>
    folder !== undefined && !/^\/var\/lib\/(pgsql|postgresql)(\/|$)/.test(folder);
  const hasSharedLog = log.group !== undefined || log.rotate === 'logrotate';
  return (
    port !== standardPort ||
    hasSharedLog ||
    [data, spec.storage?.mount, ...listWalFolders(spec), ...archives].some(isUnknown)
  );
}

/**
 * Returns the directory into which the node archives its WAL, unless that directory is on NFS. For a pair of sites, the
 * directory is the mount point in the site's key `mounts.write` of the sites file.
 */
function listLocalArchives(spec: RegionSpec, node: string): readonly string[] {
  const mount = findArchiveMount(spec) ?? findSiteMount(spec, node, 'write');
  const directory = findArchiveKeys(spec).directory ?? mount?.at;
  return directory === undefined || mount?.type.startsWith('nfs') === true ? [] : [directory];
}

function findS3Port({ backup }: RegionSpec): number | undefined {
  const endpoint = backup?.repository?.s3?.endpoint;
  return endpoint === undefined ? undefined : Number(/:(\d+)$/.exec(endpoint)?.[1] ?? 443);
}

/** Returns the directories and ports whose SELinux types the look reads. */
export function buildLabelQuestion(spec: RegionSpec, layout: NodeLayout, node: string): LabelQuestion {
  const { port, settings } = spec.postgres;
  return {
    server: `${layout.bindir}/postgres`,
    data: layout.data,
    user: serviceUser,
    folders: listLabelledFolders(spec, layout, node),
    further: [spec.pair?.archives?.write ?? '', settings['log_directory'] ?? ''].filter((path) => path.startsWith('/')),
    port: port === standardPort ? undefined : port,
    s3Port: findS3Port(spec),
  };
}

/**
 * A pattern may contain neither blanks nor bytes outside ASCII, so those are written as numbers. Without the brackets,
 * libselinux would take the first component of the path literally.
 */
function escapeLabelCharacter(character: string): string {
  if ('.+'.includes(character)) return `\\${character}`;
  return Buffer.from(character).toString('hex').replaceAll(/../g, '[\\x$&]');
}

/**
 * Returns the SELinux path pattern for a data directory, its content, and the copies that bootstrap and the agent
 * create next to it.
 */
export function formatLabelPattern(folder: string): string {
  return `${folder.replaceAll(/[^\w/@-]/gu, escapeLabelCharacter)}(\\.cfha-new|\\.cfpgsql-[a-z]+)?(/.*)?`;
}

/** Returns the command that adds a port or a directory to the SELinux policy, and labels the directory's files. */
export function buildLabelCall(name: string, type: string): ReturnType<typeof buildGoalCall> {
  return name.startsWith(portPrefix)
    ? buildGoalCall(labelPortCall, { type, port: name.slice(portPrefix.length) })
    : buildGoalCall(labelDirectoryCall, { type, pattern: formatLabelPattern(name), folder: name, user: serviceUser });
}
