// What the goals and findings of a move ask about the followers and the old server. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import type { Login, OldServer } from '../../../lib/node/follower/old-server.ts';
import type { FollowerRecord } from '../../../lib/node/follower/record.ts';
import { judgeStream, type Stream } from '../../../lib/node/follower/stream.ts';
import type { RegionContext } from '../../context.ts';
import type { Facts } from '../../look/facts.ts';
import { isManagedByPacemaker } from '../../database/standby-goals.ts';

/** Throws for a region file without `postgres.source.clone`. */
export function getLogin({ spec, passwords }: RegionContext): Login {
  const clone = spec.postgres.source?.clone;
  if (clone === undefined) throw new Error('the region file has no postgres.source.clone');
  const { address, port, user, sslmode } = clone;
  return { address, port, user, ...(sslmode !== undefined && { sslmode }), password: passwords.source };
}

/** Returns the context in which the commands for the first node's copy run on this node. */
export function seenFrom(context: RegionContext, name: string): RegionContext {
  const first = context.spec.nodes.find((node) => node.name === name) ?? context.layout.first;
  return { ...context, layout: { ...context.layout, first } };
}

export const findRecord = ({ followers }: Facts, node: string): FollowerRecord | undefined =>
  followers?.get(node)?.record;

export const listFollowingNodes = ({ followers }: Facts): readonly string[] =>
  [...(followers ?? [])].flatMap(([node, { record }]) => (record === undefined ? [] : node));

/** Returns undefined if the old server does not answer. */
export function findOldServer({ layout }: RegionContext, { followers }: Facts): OldServer | undefined {
  const state = followers?.get(layout.first.name)?.oldServer;
  return state === undefined || 'problem' in state ? undefined : state;
}

export function findStream(context: RegionContext, facts: Facts, node: string): Stream | undefined {
  const old = findOldServer(context, facts);
  return old && judgeStream(old, context.spec.region, node);
}

/** Whether the first node's copy has become the region's data. From then on, it needs nothing from the old server. */
export const hasMovedIn = ({ layout }: RegionContext, facts: Facts): boolean =>
  getOwn(facts.hosts, layout.first.name)?.data.state === 'ours';

export const hasStopRecord = ({ layout }: RegionContext, facts: Facts): boolean =>
  findRecord(facts, layout.first.name)?.stopLsn !== undefined;

/** Whether the first node has the old server's last record, and streams no more. */
export const hasEndedStream = (context: RegionContext, facts: Facts): boolean =>
  hasMovedIn(context, facts) || findRecord(facts, context.layout.first.name)?.stage === 'complete';

/** Whether a cutover has stopped the old server, and it has not started again. Once the region runs, it may be read. */
export function isOldServerStopped(context: RegionContext, facts: Facts): boolean {
  const old = findOldServer(context, facts);
  if (isManagedByPacemaker(context, facts)) return old?.isStandby !== false;
  return (hasStopRecord(context, facts) || hasMovedIn(context, facts)) && old === undefined;
}
