// The goal that the region is healthy: one node is the primary, all others stream from it, and PostgreSQL answers at
// the virtual IP.
import { getOwn } from '../../../lib/own-property.ts';
import { findValueForNode } from '../../../lib/pacemaker/node-name.ts';
import { attributes } from '../../../meta/attributes.ts';
import { listReadersIps, getClientAddress, listVirtualIps } from '../../../region/inventory/virtual-ips.ts';
import type { RegionContext } from '../../context.ts';
import { findClusterFacts, getHostFacts, type Facts } from '../../look/facts.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { Goal } from '../../engine/goal.ts';
import { listNodeNames } from '../../hosts/goals.ts';
import { listReplicationRoleRepairs } from '../../database/databases-goal.ts';
import { findReaderProblems } from './reader-health.ts';
import { listFailedStarts } from './failed-starts.ts';

/** Returns the names of the resource's node attributes that show its health. */
function buildAttributeNames({ cluster: { resources } }: RegionSpec) {
  const { status, dataStatus, obstacle, unfit } = attributes;
  const { postgresql } = resources;
  return {
    status: status.name(postgresql),
    data: dataStatus.name(postgresql),
    obstacle: obstacle.name(postgresql),
    unfit: unfit.name(postgresql),
  };
}

/** Returns the name of the node whose resource agent reports that it runs the primary; undefined if there is none. */
export function findPrimary(context: RegionContext, facts: Facts): string | undefined {
  const nodes = findClusterFacts(facts)?.status.nodes ?? {};
  const { status } = buildAttributeNames(context.spec);
  return listNodeNames(context).find(
    (name) => getOwn(findValueForNode(nodes, name)?.attributes.reboot, status) === 'PRI',
  );
}

export function buildRegionHealthyGoal(context: RegionContext): Goal {
  return {
    id: 'region/healthy',
    title: `the region is healthy: a primary, every other node follows it, the database answers at ${getClientAddress(context.spec)}`,
    withinSeconds: 180,
    failures: (facts, before) => listFailedStarts(context.spec.cluster.resources.postgresql, facts, before),
    recoveries: (facts) => {
      const name = attributes.recovery.name(context.spec.cluster.resources.postgresql);
      return Object.values(findClusterFacts(facts)?.status.nodes ?? {}).map((node) =>
        getOwn(node.attributes.reboot, name),
      );
    },
    lacks: (facts) => {
      const cluster = findClusterFacts(facts)?.status;
      if (cluster === undefined) return ['Pacemaker does not answer'];
      const primary = findPrimary(context, facts);
      return [
        ...(primary === undefined
          ? describeMissingPrimary(context, facts)
          : findPrimaryProblems(context, facts, primary)),
        ...findStandbyProblems(
          context,
          facts,
          context.spec.nodes.filter(({ name, role }) => name !== primary && role !== 'reader').map(({ name }) => name),
        ),
        ...findReaderProblems(context.spec, facts),
      ];
    },
    summarizeLacks: (facts) => describeNextStage(context, facts),
    commands: (facts) => (findPrimary(context, facts) === undefined ? [] : listReplicationRoleRepairs(context, facts)),
  };
}

/** The first part of `buildRegionHealthyGoal`, from which on clients can work. */
export function buildRegionWritableGoal(context: RegionContext): Goal {
  return {
    ...buildRegionHealthyGoal(context),
    id: 'region/writable',
    title: `the database answers at ${getClientAddress(context.spec)}`,
    lacks: (facts) => {
      const primary = findPrimary(context, facts);
      return primary === undefined
        ? describeMissingPrimary(context, facts)
        : findPrimaryProblems(context, facts, primary);
    },
    commands: () => [],
  };
}

/** Names the first stage that a starting region has not passed: a promotion, the virtual IP, replication. */
function describeNextStage(context: RegionContext, facts: Facts): string[] {
  const cluster = findClusterFacts(facts);
  if (cluster === undefined) return [];
  const primary = findPrimary(context, facts);
  if (primary === undefined) return [...listAgentFailures(facts), 'Pacemaker has not promoted a node yet'];
  if (findPrimaryProblems(context, facts, primary).length > 0)
    return [`the primary ${primary} is not ready for clients at ${getClientAddress(context.spec)} yet`];
  const standbys = listNodeNames(context).filter((name) => name !== primary);
  const problems = findStandbyProblems(context, facts, standbys);
  const { obstacle, data } = buildAttributeNames(context.spec);
  return standbys
    .filter((name) => problems.some((problem) => problem.startsWith(`${name}: `)))
    .map((name) => {
      const { reboot, forever } = findValueForNode(cluster.status.nodes, name)?.attributes ?? {};
      const streams = getOwn(forever, data)?.startsWith('STREAMING') === true;
      const stage = streams ? 'not confirmed as an up-to-date standby yet' : `not streaming from ${primary} yet`;
      return `${name}: ${getOwn(reboot, obstacle) ?? stage}`;
    });
}

function listAgentFailures(facts: Facts): string[] {
  const reasons = findClusterFacts(facts)?.exitReasons ?? [];
  return reasons.map(({ node, reason }) => `${node}: the agent has failed: ${reason}`);
}

/**
 * Returns the problems of a region without a primary. The resource agent's exit reasons come first, because the cause
 * may be a failed Pacemaker probe, which `pcs status` does not always show.
 */
function describeMissingPrimary({ spec }: RegionContext, facts: Facts): string[] {
  return [...listAgentFailures(facts), `no node has ${buildAttributeNames(spec).status} = PRI`];
}

function findPrimaryProblems({ spec }: RegionContext, facts: Facts, name: string): string[] {
  const { server, addresses } = getHostFacts(facts, name);
  const { role, attributes: found } = findValueForNode(findClusterFacts(facts)?.status.nodes, name) ?? {};
  const { data: dataName } = buildAttributeNames(spec);
  const data = getOwn(found?.forever, dataName) ?? 'not set';
  const vip = getClientAddress(spec);
  const missing = listVirtualIps(spec).filter(({ address }) => !addresses.includes(address));
  return [
    ...listProblemUnless(role === 'Promoted', `${name}: not promoted`),
    ...listProblemUnless(data === 'LATEST', `${name}: ${dataName} is ${data}, not LATEST`),
    ...listProblemUnless(server.state === 'primary', `${name}: PostgreSQL is ${server.state}, not a primary`),
    ...missing.map(({ address }) => `${name}: does not have ${address}`),
    ...listReadersIps(spec).flatMap(({ address }) =>
      listProblemUnless(
        Object.values(facts.hosts).some((host) => host.addresses.includes(address)),
        `no node has ${address}`,
      ),
    ),
    // A node without Pacemaker does not try the address.
    ...Object.entries(facts.hosts).flatMap(([from, { vipAnswers, cluster }]) =>
      listProblemUnless(vipAnswers || cluster === undefined, `${from}: no answer from PostgreSQL at ${vip}`),
    ),
  ];
}

function listProblemUnless(holds: boolean, what: string): string[] {
  return holds ? [] : [what];
}

/**
 * The values of the node attributes RESOURCE-status and RESOURCE-data-status that a healthy standby has, by its kind of
 * replication.
 */
const expectedAttributes = {
  async: { status: 'HS:async', data: 'STREAMING|ASYNC' },
  sync: { status: 'HS:sync', data: 'STREAMING|SYNC' },
  quorum: { status: 'HS:sync', data: 'STREAMING|QUORUM' },
} as const;

type ExpectedAttributes = { readonly status: string; readonly data: string };

/**
 * Checks that each standby's node attributes have the values that the replication mode requires. In synchronous mode
 * without `synchronous_standbys` only one standby is synchronous.
 */
function findStandbyProblems({ spec }: RegionContext, facts: Facts, names: readonly string[]): string[] {
  const { mode, synchronous_standbys } = spec.postgres.replication;
  const compare = (name: string, wanted: ExpectedAttributes) =>
    findStandbyAttributeProblems(spec, facts, { name, wanted });
  if (mode === 'async') return names.flatMap((name) => compare(name, expectedAttributes.async));
  // The primary leaves an unfit standby out of its quorum while enough others confirm.
  const isLeftOut = (name: string): boolean =>
    isMarkedUnfit(spec, facts, name) && compare(name, expectedAttributes.async).length === 0;
  if (synchronous_standbys !== undefined)
    return names.filter((name) => !isLeftOut(name)).flatMap((name) => compare(name, expectedAttributes.quorum));
  const synchronous = names.find((name) => compare(name, expectedAttributes.sync).length === 0) ?? names[0];
  return names.flatMap((name) =>
    compare(name, name === synchronous ? expectedAttributes.sync : expectedAttributes.async),
  );
}

function isMarkedUnfit(spec: RegionSpec, facts: Facts, name: string): boolean {
  const node = findValueForNode(findClusterFacts(facts)?.status.nodes, name);
  return getOwn(node?.attributes.reboot, buildAttributeNames(spec).unfit) !== undefined;
}

function findStandbyAttributeProblems(
  spec: RegionSpec,
  facts: Facts,
  { name, wanted }: { name: string; wanted: ExpectedAttributes },
): string[] {
  const names = buildAttributeNames(spec);
  const node = findValueForNode(findClusterFacts(facts)?.status.nodes, name);
  const found = getOwn(node?.attributes.reboot, names.status);
  const data = getOwn(node?.attributes.forever, names.data);
  return [
    ...listProblemUnless(
      found === wanted.status,
      `${name}: ${names.status} is ${found ?? 'not set'}, not ${wanted.status}`,
    ),
    ...listProblemUnless(data === wanted.data, `${name}: ${names.data} is ${data ?? 'not set'}, not ${wanted.data}`),
    ...Object.entries(node?.attributes.reboot ?? {}).flatMap(([key, why]) =>
      key === names.obstacle ? [`${name}: ${why}`] : [],
    ),
  ];
}
