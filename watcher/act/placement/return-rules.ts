// Decides when the primary returns to the preferred node. Pure.
import {
  findNode,
  getAttribute,
  isStreaming,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import { readLastFailure } from '../../../lib/pacemaker/last-failure.ts';
import type { Preference } from '../../../lib/pacemaker/placement/preference.ts';
import { formatWindow, isWindowOpen } from '../../../lib/units/time-window.ts';
import { readTopic, type Measurements } from '../../../status/facts/topic.ts';
import { findPendingSwitchover } from '../../../operate/roles/switchover/schedule.ts';
import { countReturns, maxReturns, workTopic } from '../../../status/facts/topics/placement.ts';

export type ReturnFacts = {
  readonly view: View;
  readonly preference: Preference;
  readonly measurements: Measurements;
  /** In ms since 1970. */
  readonly nowMs: number;
};

function findUnhealthiness({ view, preference }: ReturnFacts): string | undefined {
  const node = findNode(view, preference.node);
  if (node === undefined || !isStreaming(view, node)) return `${preference.node} does not stream`;
  if (node.failing || node.failures > 0) return `PostgreSQL has failed on ${node.name}`;
  return node.standby || getAttribute(view, node, 'obstacle') !== undefined
    ? `${node.name} cannot be promoted`
    : undefined;
}

function isChanging(view: View, node: NodeView): boolean {
  const isRestarting = getAttribute(view, node, 'restart')?.endsWith('done') === false;
  return node.pendingOperation !== undefined || isRestarting || getAttribute(view, node, 'rejoin') !== undefined;
}

function findOtherWork({ view, measurements }: ReturnFacts): string | undefined {
  if (view.siteRole !== undefined) return 'the region is a site of a pair';
  if (view.maintenance) return 'the region is paused';
  if (findPendingSwitchover(view) !== undefined) return 'another switchover is scheduled';
  if (view.bans.some(({ avoids }) => avoids)) return 'a location constraint restricts PostgreSQL';
  return view.nodes.flatMap((node) => {
    // An absent node may have the record of an unfinished update.
    if (!node.online || node.standby) return `${node.name} is out of service`;
    if (isChanging(view, node)) return `PostgreSQL is changing its state on ${node.name}`;
    const work = readTopic(measurements, node, workTopic);
    return 'value' in work ? work.value : work.unknown;
  })[0];
}

/** Returns what forbids a return at this moment; undefined if nothing does. */
export function findReturnObstacle(facts: ReturnFacts): string | undefined {
  const {
    view,
    preference: { node, window },
    nowMs,
  } = facts;
  if (countReturns(findNode(view, node)) >= maxReturns) return `${maxReturns} returns have not lasted a day`;
  const closed =
    window === undefined || isWindowOpen(window, nowMs) ? undefined : `the window is ${formatWindow(window)}`;
  return findUnhealthiness(facts) ?? findOtherWork(facts) ?? closed;
}

/** Monotonic times: of the last look, and since when `node` has been healthy and the region free of other work. */
export type ReturnMemory = { readonly node: string } & Readonly<Record<'lookedMs' | 'healthyMs' | 'quietMs', number>>;

/** A longer time without a look proves no health. */
const maxLookGapMs = 60_000;
/** One command often follows another. */
const minQuietMs = 30_000;

export function addReturnLook(memory: ReturnMemory | undefined, facts: ReturnFacts, atMs: number): ReturnMemory {
  const fresh = { node: facts.preference.node, lookedMs: atMs, healthyMs: atMs, quietMs: atMs };
  if (memory?.node !== fresh.node || atMs - memory.lookedMs > maxLookGapMs) return fresh;
  // No monitor runs during a pause, so the CIB proves nothing.
  const isHealthy = !facts.view.maintenance && findUnhealthiness(facts) === undefined;
  return {
    ...fresh,
    healthyMs: isHealthy ? memory.healthyMs : atMs,
    quietMs: findOtherWork(facts) === undefined ? memory.quietMs : atMs,
  };
}

/** Returns why the return waits; undefined if it is due. */
export function findReasonToWait(
  { node, lookedMs, healthyMs, quietMs }: ReturnMemory,
  facts: ReturnFacts,
): string | undefined {
  const obstacle = findReturnObstacle(facts);
  if (obstacle !== undefined) return obstacle;
  const preferred = findNode(facts.view, node);
  const seconds = facts.preference.healthy_for * 4 ** countReturns(preferred);
  // A node can fail and rejoin between two looks.
  const sinceFailureMs = facts.nowMs - (readLastFailure(preferred?.attributes)?.at ?? -Infinity) * 1000;
  if (Math.min(lookedMs - healthyMs, sinceFailureMs) < seconds * 1000)
    return `${node} must first be healthy for ${seconds} s`;
  return lookedMs - quietMs < minQuietMs ? 'other work has only just ended' : undefined;
}
