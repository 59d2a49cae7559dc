// The goal that the agent's node_list and clone-max count a node, or no longer do. relisting.ts changes them.
import { getOwn } from '../../../lib/own-property.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { lackUnless } from '../../engine/requirements.ts';
import { findClusterFacts, findPostgresResource, type Facts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { findPromotedNode, includesNode, isChanging } from '../change.ts';
import { relistCall } from '../relisting.ts';
import { buildUninterruptedCall, type StepContext } from './step.ts';

export function readNodeList(spec: RegionSpec, facts: Facts): string[] {
  return (findPostgresResource(spec, facts)?.attributes['node_list'] ?? '').split(/\s+/).filter(Boolean);
}

/** The primary comes last, as in `cfha migrate`. Pacemaker does not probe a node that joins or leaves. */
function listNodesToProbe(facts: Facts, list: readonly string[]): string[] {
  const cluster = findClusterFacts(facts);
  const primary = findPromotedNode(cluster);
  return Object.values(cluster?.status.nodes ?? {})
    .map(({ name }) => name)
    .filter((name) => includesNode(list, name) && !isChanging(cluster, name))
    .toSorted((a, b) => Number(a === primary) - Number(b === primary));
}

export function buildNodeListGoal({ node, on, all: { spec } }: StepContext, isListed: boolean): Goal {
  const { postgresql: resource, clone } = spec.cluster.resources;
  const rank = (name: string): number => spec.nodes.findIndex((one) => isSameNode(one.name, name));
  return {
    id: 'node-list',
    title: `the agent ${isListed ? 'counts' : 'no longer counts'} ${node} among the nodes`,
    withinSeconds: 30,
    effects: () => ['Pacemaker pauses for some seconds, which would delay a failover; no server restarts'],
    lacks: (facts) => {
      const list = readNodeList(spec, facts);
      const count = getOwn(findClusterFacts(facts)?.configuration.clones, clone)?.meta['clone-max'] ?? 'not set';
      return lackUnless(
        includesNode(list, node) === isListed && count === String(list.length),
        `node_list is "${list.join(' ')}", and clone-max is ${count}`,
      );
    },
    commands: (facts) => {
      const others = readNodeList(spec, facts).filter((name) => !isSameNode(name, node));
      if (others.length === 0) return [];
      const list = (isListed ? [...others, node] : others).toSorted((a, b) => rank(a) - rank(b));
      const call = buildUninterruptedCall(relistCall, {
        resource,
        clone,
        list,
        probed: listNodesToProbe(facts, others),
      });
      return [{ on, summary: 'change node_list and clone-max, and probe each server again', ...call }];
    },
  };
}
