// Builds the baseline of a drill: the region's roles and settings before the drill, from the facts that were collected
// for the read-only checks.
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { findOwnInterface, isArchiveConfigured, type InspectedHost } from '../../status/facts/inspection.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { findPrimaryNode } from '../../lib/pacemaker/cib/region-view.ts';
import type { ParameterName } from '../../meta/parameters.ts';
import { readBindir, readParameter } from '../../status/facts/cib-queries.ts';
import type { RegionBaseline } from './drill.ts';
import { calculateGapLimits } from './gap-limits.ts';
import { listPromotableNodes } from '../../lib/pacemaker/standbys.ts';

type BaselineFacts = {
  readonly cib: CibFacts;
  readonly hosts: readonly InspectedHost[];
  readonly database: string;
  readonly onNode: string | undefined;
};

/** Returns the nodes, roles and settings that the drills use; undefined if there is no primary or no standby. */
export function buildRegionBaseline({ cib, hosts, database, onNode }: BaselineFacts): RegionBaseline | undefined {
  const names = cib.view.nodes.map(({ name }) => name);
  const primary = findPrimaryNode(cib.view)?.name;
  const standbys = names.filter((name) => name !== primary);
  const standby = listPromotableNodes(cib.view).find(({ name }) => name !== primary)?.name;
  if (primary === undefined || standby === undefined) return undefined;
  const each = <T>(of: (host: InspectedHost) => T) => Object.fromEntries(hosts.map((host) => [host.node, of(host)]));
  const settings = (name: string) => hosts.find(({ node }) => node === name)?.server?.settings ?? {};
  return {
    primary,
    standbys,
    standby,
    nodes: names,
    cib,
    database,
    onNode,
    place: readServerLocation(cib),
    mode: cib.postgres.attributes['rep_mode'] === 'sync' ? 'sync' : 'async',
    gapLimits: calculateGapLimits(cib, hosts),
    containers: each(({ container }) => container),
    walOnRoot: each(({ files }) => files?.isWalOnRoot === true),
    macs: each((host) => findOwnInterface(host)?.mac ?? ''),
    archive: {
      configured: isArchiveConfigured(settings(primary)),
      restoreCommand: settings(standby).restore_command ?? '',
    },
  };
}

/** Returns PostgreSQL's directories, service user, port and socket option, from the resource's parameters. */
function readServerLocation(cib: CibFacts): RegionBaseline['place'] {
  const read = (name: ParameterName) => readParameter(cib.postgres, name);
  const { socketdir } = cib.postgres.attributes;
  return {
    pgdata: read('pgdata'),
    bindir: readBindir(cib),
    pgdba: read('pgdba'),
    port: read('pgport'),
    socket: socketdir === undefined ? '' : `-h ${quoted(socketdir)}`,
  };
}
