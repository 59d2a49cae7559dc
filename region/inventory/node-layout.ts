// Finds PostgreSQL's directories and systemd unit on the nodes, and whether IPaddr2 can skip IPv6 duplicate address
// detection. The result depends on the region file, the distribution and PostgreSQL's version.
import { findPackaging } from '../../lib/postgres/packagings.ts';
import { supportedVersions } from '../../lib/postgres/versions.ts';
import type { Node, RegionSpec } from '../file/schema.ts';

/**
 * What a node has installed. `servers`: the bindir of each major version. `versions`: those of the cluster's programs.
 */
type InstalledSoftware = Readonly<{
  family: 'debian' | 'redhat' | 'other';
  servers: Readonly<Record<number, string>>;
  versions: Readonly<Record<string, string>>;
  vipSupportsNodad: boolean;
  kernel?: string;
}>;

/**
 * PostgreSQL's version, directories and systemd unit on the nodes. Bootstrap creates the instance on the node `first`,
 * and clones it to the `others`.
 */
export type NodeLayout = {
  readonly first: Node;
  readonly others: readonly Node[];
  readonly version: number;
  /** Directory of PostgreSQL's programs, such as pg_ctl. */
  readonly bindir: string;
  readonly data: string;
  /** Home directory of the user postgres. */
  readonly home: string;
  /** The directory in which a new data directory is built. The directory is renamed to `data` when it is complete. */
  readonly building: string;
  /** Directory in which the resource agent stores its state files (parameter tmpdir). */
  readonly agentFolder: string;
  /** Path of the libpq password file with the replication password. */
  readonly passfile: string;
  /**
   * The distribution's systemd unit for PostgreSQL. Bootstrap disables the unit, because only the cluster starts
   * PostgreSQL.
   */
  readonly unit: string;
  /** The directory of the distribution's settings files for services. */
  readonly serviceSettings: '/etc/default' | '/etc/sysconfig';
  /**
   * Whether the installed IPaddr2 has the parameter `nodad`, with which an IPv6 virtual IP skips duplicate address
   * detection.
   */
  readonly vipSupportsNodad: boolean;
  readonly pacemakerVersion: string | undefined;
  /** Set if a crash recovery can safely flush whole file systems, instead of each file. */
  readonly hasSyncfs?: true;
};

/**
 * Returns the major version of PostgreSQL for the region: `postgres.version`, or else the newest version that every
 * node has. Returns undefined if no such version is installed on every node.
 */
export function selectServerVersion(spec: RegionSpec, surveys: readonly InstalledSoftware[]): number | undefined {
  const everywhere = Object.keys(surveys[0]?.servers ?? {})
    .map(Number)
    .filter(
      (v) =>
        v >= supportedVersions.from && v <= supportedVersions.to && surveys.every((s) => s.servers[v] !== undefined),
    );
  if (spec.postgres.version !== undefined) return everywhere.find((v) => v === spec.postgres.version);
  return everywhere.length === 0 ? undefined : Math.max(...everywhere);
}

export function findNodeLayout(spec: RegionSpec, survey: InstalledSoftware, version: number): NodeLayout {
  const [first, ...others] = spec.nodes;
  if (first === undefined) throw new Error('the region file has no nodes');
  const bindir = survey.servers[version] ?? '';
  const { home, data, unit } = findPackaging(bindir, version);
  const used = spec.postgres.data ?? data;
  return {
    first,
    others,
    version,
    bindir,
    data: used,
    home,
    building: `${used}.cfha-new`,
    agentFolder: `${home}/tmp`,
    passfile: `${home}/.cfha/replication.pgpass`,
    unit,
    serviceSettings: survey.family === 'debian' ? '/etc/default' : '/etc/sysconfig',
    vipSupportsNodad: survey.vipSupportsNodad,
    pacemakerVersion: survey.versions['pacemaker'],
    ...(version >= 14 && reportsSyncfsErrors(survey) && { hasSyncfs: true }),
  };
}

/** Before Linux 5.8, syncfs(2) succeeds although a write has failed. */
function reportsSyncfsErrors({ kernel = '' }: InstalledSoftware): boolean {
  const [major = 0, minor = 0] = kernel.split('.').map((part) => Number.parseInt(part));
  return major > 5 || (major === 5 && minor >= 8);
}
