// The preflight compares the facts of all nodes with the region file, and returns all findings before bootstrap changes
// anything.
import { getOwn } from '../../lib/own-property.ts';
import type { RegionContext } from '../context.ts';
import { buildFirewallConfiguredGoal } from '../network/goals.ts';
import { findClusterFacts, type Facts, type HostFacts } from '../look/facts.ts';
import { listTimeoutFindings } from './findings/agent.ts';
import { listManualAccessNotes } from './findings/access.ts';
import { listAdoptionFindings, listReplicationRoleNotes } from './findings/adoption.ts';
import {
  listClusterFindings,
  listHandBuiltClusterFindings,
  listOddNodesNotes,
  listResourceIdFindings,
  listWrongAgentFindings,
  listReplacementFindings,
  listNodeRoleFindings,
} from './findings/cluster.ts';
import { listSbdFindings } from './findings/fencing/sbd.ts';
import { listApplicationNotes, listDatabaseFindings } from './findings/databases.ts';
import { listDataFindings, listSpaceFindings, listStorageAndMountFindings } from './findings/data.ts';
import { listNameAndAddressFindings, listPortFindings, listProbeFindings } from './findings/network.ts';
import { isRegionCluster } from '../cluster/goals.ts';
import { hasPostgresResource } from '../cluster/cib/desired-configuration.ts';
import type { PortResults } from '../network/port-test.ts';
import type { HostProbe } from './measure/probe.ts';
import type { Message } from '../../region/messages.ts';
import { selectStartersForData } from '../../lib/node/facts/starters.ts';
import { findSourceLocation } from '../../region/file/schema.ts';
import { findPackaging } from '../../lib/postgres/packagings.ts';
import {
  listAutomaticInstallations,
  listAutomaticRestarts,
  type AutomaticUpdates,
} from '../../lib/node/facts/automatic-updates.ts';
import { listFormerAddressFindings } from '../nodes/former-address.ts';

export type PreflightInput = {
  readonly facts: Facts;
  readonly probes: Readonly<Record<string, HostProbe | undefined>>;
  readonly ports: PortResults;
};

/** Returns the findings about the nodes, their data, the cluster and the network. */
export function listRegionFindings(context: RegionContext, { facts, probes, ports }: PreflightInput): Message[] {
  // The ports are tested after the goal that opens them. A goal needs the facts of all nodes.
  const answering = context.spec.nodes.filter(({ name }) => Object.hasOwn(facts.hosts, name));
  const opensPorts =
    answering.length < context.spec.nodes.length || buildFirewallConfiguredGoal(context).lacks(facts).length > 0;
  const isBuilt = isRegionBuilt(context, facts);
  const mustBeMember = (host: string): boolean =>
    isBuilt && host !== context.replaced && context.joining?.includes(host) !== true;
  const isEmptyReplacement = (host: string, { data }: HostFacts): boolean =>
    !mustBeMember(host) && data.state !== 'ours';
  const hosts = Object.entries(facts.hosts);
  const manual = context.adoption === undefined ? listHandBuiltClusterFindings(context, facts) : [];
  const foreign = manual.length > 0 ? manual : listResourceIdFindings(context, facts);
  if (foreign.length > 0) return foreign;
  return [
    ...hosts.flatMap(([host, found]) => [
      ...listNameAndAddressFindings(context.spec, host, found),
      ...listFormerAddressFindings(context.spec, host, found),
      ...listClusterFindings(context, host, { found, isBuilt: mustBeMember(host) }),
      ...listDataFindings(context, host, { found, isBuilt: mustBeMember(host), facts }),
      ...listStorageAndMountFindings(context, host, found),
      ...listSbdFindings(context, host, found),
      ...listDatabaseFindings(context, host, found),
    ]),
    ...hosts.flatMap(([host, found]) => {
      const probe = getOwn(probes, host);
      return [
        ...listProbeFindings(context, host, { found, isBuilt, probe }),
        ...listStartedElsewhereFindings(context, host, probe),
        ...listAutomaticUpdateFindings(context, host, probe),
        ...(found.data.state === 'ours' ? [] : listSourceFindings(context, host, probe?.source)),
        // The free space is not checked before bootstrap has created and mounted the storage.
        ...(probe === undefined || isStorageUnmounted(found) || (isBuilt && !isEmptyReplacement(host, found))
          ? []
          : listSpaceFindings(context.spec, host, probe.space)),
        ...(opensPorts ? [] : listPortFindings(host, getOwn(ports, host))),
      ];
    }),
    ...listReplacementFindings(context, facts),
    ...listAdoptionFindings(context, facts, isBuilt),
    ...listReplicationRoleNotes(context, isBuilt),
    ...listApplicationNotes(context, facts),
    ...listManualAccessNotes(context, facts),
    ...listOddNodesNotes(context),
    ...listStandbySiteFindings(facts),
    ...listNodeRoleFindings(context, facts, isBuilt),
    ...(isBuilt ? [...listWrongAgentFindings(context, facts), ...listTimeoutFindings(context, facts)] : []),
  ];
}

/**
 * Returns REGION_FOLLOWS_SITE if the region is one of two sites (a pair), and currently the standby site. All nodes of
 * such a region stream from the other site, so it lacks the primary that bootstrap needs. Such a region also has agent
 * parameters for streaming from the other site, which bootstrap would report as differences from the region file.
 */
const listStandbySiteFindings = (facts: Facts): Message[] =>
  findClusterFacts(facts)?.configuration.followsSite === true ? [{ code: 'REGION_FOLLOWS_SITE' }] : [];

export const isStorageUnmounted = ({ storage }: HostFacts): boolean =>
  storage !== undefined && storage.mounted !== true;

/**
 * Returns a warning for each unit or cron line that starts PostgreSQL outside the cluster. The distribution's own unit
 * and start.conf are left out, because bootstrap disables that unit.
 */
function listStartedElsewhereFindings(
  { layout }: RegionContext,
  host: string,
  probe: HostProbe | undefined,
): Message[] {
  return selectStartersForData(probe?.starters ?? [], layout.data)
    .filter(({ what }) => what !== layout.unit && !what.startsWith('/etc/postgresql/'))
    .map(({ what, command }) => ({ code: 'STARTED_ELSEWHERE', host, what, command }));
}

function listAutomaticUpdateFindings(
  { layout }: RegionContext,
  host: string,
  updates: AutomaticUpdates = {},
): Message[] {
  const { server } = findPackaging(layout.bindir, layout.version);
  const found = [...listAutomaticRestarts(updates), ...listAutomaticInstallations(updates, server)];
  return found.map((what) => ({ code: 'AUTOMATIC_UPDATES', host, what }));
}

/** Returns SOURCE_UNUSABLE if the first node cannot use `postgres.source`. */
function listSourceFindings({ spec, layout }: RegionContext, host: string, because: string | undefined): Message[] {
  const what = findSourceLocation(spec.postgres.source ?? {});
  if (because === undefined || what === undefined || host !== layout.first.name) return [];
  return [{ code: 'SOURCE_UNUSABLE', host, what, because }];
}

/** Whether the region has been built: its cluster exists and has the PostgreSQL resource. */
export function isRegionBuilt(context: RegionContext, facts: Facts): boolean {
  return Object.values(facts.hosts).some(
    ({ cluster, corosync }) =>
      cluster !== undefined &&
      hasPostgresResource(context.spec, cluster.configuration) &&
      isRegionCluster(context, corosync),
  );
}
