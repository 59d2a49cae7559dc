// Decides which node `cfha start` lets Pacemaker promote, and what that may lose. Pure.
import {
  findNode,
  findPrimaryNode,
  getAttribute,
  type NodeView,
  type View,
} from '../../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { readStopRecord } from '../../../lib/pacemaker/stop-record.ts';
import { isSynchronousStatus } from '../../../meta/attributes.ts';
import { readAgentParameters } from '../../../status/facts/agent-parameters.ts';
import { isRecordedEligible } from '../../../status/judge/cluster/promotion-loss.ts';

/** `promotable`: the nodes that answer, and may be the primary. `absent`: those that do not answer. */
export type Attendance = Readonly<Record<'promotable' | 'absent', readonly string[]>>;

export type Choice = {
  /** The node that has all WAL by the record of the stop. Without one, the agents elect the primary. */
  readonly proven?: string;
  /** The nodes that their agents would promote only with `--accept-loss all`. */
  readonly forced: readonly string[];
  /** The commits that may be lost; undefined if there are none. */
  readonly loss?: string;
};

const readDataStatus = (view: View, node: string): string | undefined =>
  getAttribute(view, findNode(view, node), 'dataStatus');

export function choosePrimary(view: View, attendance: Attendance): Choice {
  const { promotable, absent } = attendance;
  if (isServing(view)) return { forced: [] };
  const last = promotable.find((node) => readDataStatus(view, node) === 'LATEST');
  const proven = selectProvenNode(view, promotable, last);
  if (proven !== undefined)
    return { proven, forced: proven === last ? [] : listForced(view, { promotable: [proven], absent }) };
  if (absent.length === 0) return { forced: [] };
  if (last === undefined) return { forced: listForced(view, attendance), loss: describeStandbyLoss(view, attendance) };
  // A majority has a member of every earlier quorum, so it knows the last promotion.
  if (absent.length * 2 < view.nodes.length) return { forced: [] };
  return {
    forced: [],
    loss: `${last} was the primary when it went down. If ${absent.join(' or ')} was promoted after that, all commits since then are lost; otherwise none`,
  };
}

const isServing = (view: View): boolean =>
  view.quorate && findPrimaryNode(view) !== undefined && readStopRecord(view) === undefined;

function selectProvenNode(view: View, promotable: readonly string[], last: string | undefined): string | undefined {
  const record = readStopRecord(view);
  if (record === undefined) return undefined;
  const complete = promotable.filter((node) => record.includes(node));
  return last ?? complete.find((node) => isRecordedEligible(view, findNode(view, node))) ?? complete[0];
}

/** With quorum commit, an election also waits for absent standbys. */
function listForced(view: View, { promotable, absent }: Attendance): readonly string[] {
  const eligible = promotable.filter((node) => isRecordedEligible(view, findNode(view, node)));
  if (eligible.length === 0) return promotable;
  return lacksVoters(view, absent) ? eligible : [];
}

function lacksVoters(view: View, absent: readonly string[]): boolean {
  const needed = readAgentParameters(view).synchronous_standbys;
  return needed > 0 && absent.filter((node) => isSynchronousStatus(readDataStatus(view, node))).length >= needed;
}

function describeStandbyLoss(view: View, { promotable, absent }: Attendance): string {
  const synchronous = promotable.find((node) => isSynchronousStatus(readDataStatus(view, node)));
  return synchronous !== undefined && !lacksVoters(view, absent)
    ? `${synchronous} was a synchronous standby when it went down. If the primary continued without it, all commits since then are lost; otherwise no acknowledged one`
    : `commits did not have to wait for ${promotable.join(' or ')}. All that only ${absent.join(' or ')} has received are lost, and their number is unknown`;
}

/** Nodes with equal WAL are all elected, one after the other. The chosen one gets this time to take part. */
const electionGraceMs = 30_000;

/**
 * Returns a function that tells whether the agents, which compare the present WAL, have decided against the node of the
 * record.
 */
export function watchElection(before: View, chosen: string): (view: View, nowMs: number) => boolean {
  let absentSinceMs = Infinity;
  return (view, nowMs) => {
    absentSinceMs = isPassedOver(view, chosen) ? Math.min(absentSinceMs, nowMs) : Infinity;
    const hasConceded =
      readDataStatus(view, chosen) === 'DISCONNECT' && readDataStatus(before, chosen) !== 'DISCONNECT';
    return hasConceded || isBehindWinner(view, chosen) || nowMs - absentSinceMs >= electionGraceMs;
  };
}

/** Returns the elected nodes; none if the chosen node is among them. */
function listWinners(view: View, chosen: string): readonly NodeView[] {
  const elected = view.nodes.filter((node) => node.online && getAttribute(view, node, 'score') === '1000');
  return elected.some(({ name }) => isSameNode(name, chosen)) ? [] : elected;
}

/** With quorum commit a loser keeps its data-status. The positions have a fixed number of digits. */
function isBehindWinner(view: View, chosen: string): boolean {
  const own = getAttribute(view, findNode(view, chosen), 'xlogLoc');
  return (
    own !== undefined && listWinners(view, chosen).some((node) => (getAttribute(view, node, 'xlogLoc') ?? '') > own)
  );
}

/**
 * A server on an earlier timeline runs, but publishes no position. Without that comparison, the winners must have had
 * all WAL at the stop.
 */
function isPassedOver(view: View, chosen: string): boolean {
  const node = findNode(view, chosen);
  const isSilent = (['xlogLoc', 'recovery'] as const).every((key) => getAttribute(view, node, key) === undefined);
  const complete = (readStopRecord(view) ?? []).map((name) => findNode(view, name));
  const winners = listWinners(view, chosen);
  return (
    node?.role === 'Unpromoted' && isSilent && winners.length > 0 && winners.every((one) => complete.includes(one))
  );
}
