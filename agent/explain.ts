// Explains the state of this node, and what the agent would do for each action. Pure.
import { getOwn } from '../lib/own-property.ts';
import { isReplicated, type AgentCall } from './invocation.ts';
import { decide } from './decide.ts';
import type { Decision } from './decision.ts';
import { formatReason } from './reasons.ts';
import { listOnlinePeers } from './rules/sync/record-proof.ts';
import { applyAttributeChange, readAttribute } from './rules/attributes.ts';
import { isBanned, readOwnScore } from './rules/promotion-score.ts';
import {
  getServerStatus,
  classifyServer,
  describeServerFailure,
  findPromotedNode,
  type Snapshot,
  type ServerState,
} from './snapshot.ts';
import { describeStep, type Step } from './steps.ts';
import type { TableAction } from './table.ts';

/**
 * What `cfha explain` reports about one node: the state of its server, the outcome of each action, and whether it can
 * be promoted.
 */
export type Explanation = {
  readonly resource: string;
  readonly node: string;
  readonly state: ServerState;
  /** The facts of the snapshot, as lines of output. */
  readonly found: readonly string[];
  /** What the agent would do for each action, as text. */
  readonly cells: Readonly<Record<TableAction, string>>;
  readonly promotable: { readonly yes: boolean; readonly because: readonly string[] };
};

const explainedActions: readonly TableAction[] = ['monitor', 'start', 'stop', 'promote', 'demote'];

export function explainState(snapshot: Snapshot, call: AgentCall): Explanation {
  const cells = Object.fromEntries(
    explainedActions.map((action) => [action, describeActionOutcome(action, snapshot, call)]),
  ) as Record<TableAction, string>;
  const objections = findPromotionObjections(snapshot, call);
  return {
    resource: call.resource,
    node: call.node,
    state: classifyServer(snapshot),
    found: describeSnapshot(snapshot, call),
    cells,
    promotable: {
      yes: objections.length === 0,
      because: objections.length === 0 ? ['nothing prevents a promotion'] : objections,
    },
  };
}

/** Returns what the agent would decide at the action's deadline if the snapshot stayed the same. */
function decideAtDeadline(action: TableAction, snapshot: Snapshot, call: AgentCall): Decision {
  return decide(action, { ...snapshot, remainingMs: 0 }, call);
}

function describeActionOutcome(action: TableAction, snapshot: Snapshot, call: AgentCall): string {
  const now = decide(action, snapshot, call);
  const waits = now.then === 'look again' && now.steps.every((step) => step.do === 'wait');
  return waits
    ? `wait, and if nothing changes: ${describeDecision(decideAtDeadline(action, snapshot, call))}`
    : describeDecision(now);
}

function describeDecision({ steps, then, because }: Decision): string {
  const end = then === 'look again' ? then : `exit ${then}`;
  const why = because === undefined ? '' : `: ${formatReason(because)}`;
  return [...steps.map(describeStep), end].join(', ') + why;
}

/** A condition and a line of output. The line is printed only if the condition is true. */
type ConditionalLine = readonly [boolean, string];

function selectApplicableLines(lines: readonly ConditionalLine[]): readonly string[] {
  return lines.filter(([applies]) => applies).map(([, line]) => line);
}

function listWalSenders(snapshot: Snapshot) {
  return getServerStatus(snapshot)?.senders ?? [];
}

function describeSnapshot(snapshot: Snapshot, call: AgentCall): readonly string[] {
  const { postmaster, cluster } = snapshot;
  const isUnresponsive = postmaster !== undefined && getServerStatus(snapshot) === undefined;
  return selectApplicableLines([
    [postmaster === undefined, 'no postmaster runs in the data directory'],
    [postmaster !== undefined, `postmaster ${String(postmaster?.pid)} (${postmaster?.status ?? 'no status yet'})`],
    [isUnresponsive, `the server does not answer: ${describeServerFailure(snapshot)}`],
    ...listWalSenders(snapshot).map((row): ConditionalLine => [
      true,
      `${row.applicationName} streams from this node: ${row.state ?? '?'}, ${row.syncState ?? '?'}`,
    ]),
    [snapshot.lock, `${call.parameters.tmpdir}/PGSQL.lock exists`],
    [cluster === undefined, `the cluster cannot be read: ${snapshot.clusterFailure ?? 'not queried'}`],
    [cluster !== undefined, `Pacemaker's promoted instance: ${findPromotedNode(snapshot) ?? 'none'}`],
  ]);
}

/** Returns everything that prevents a promotion of this node. Without an objection, Pacemaker may promote the node. */
function findPromotionObjections(snapshot: Snapshot, call: AgentCall): readonly string[] {
  if (!isReplicated(call)) return [`rep_mode=${call.parameters.rep_mode} has no promoted role`];
  const primary = findPromotedNode(snapshot);
  const refused = simulatePromotionRefusal(snapshot, call);
  return [
    ...(refused === undefined ? [] : [...findServerStateObjections(snapshot), `the agent would refuse: ${refused}`]),
    ...selectApplicableLines([
      [isBanned({ snapshot, call }), 'the promotion score of this node is -INFINITY'],
      [
        readOwnScore({ snapshot, call }) === undefined,
        'this node has no promotion score: no primary has recorded it as a standby, and no election was held',
      ],
      [primary !== undefined && primary !== call.node, `${primary ?? ''} is promoted, and only one node can be`],
    ]),
  ];
}

function findServerStateObjections(snapshot: Snapshot): readonly string[] {
  const state = classifyServer(snapshot);
  return selectApplicableLines([
    [state !== 'standby' && state !== 'primary', `the server is ${state}`],
    [snapshot.lock && state === 'stopped', 'PGSQL.lock prevents the start of the server'],
  ]);
}

/**
 * The maximum number of snapshots in a simulated promotion. A real promotion needs fewer snapshots to reach the step
 * `promote server`.
 */
const maxSimulatedSnapshots = 5;

/**
 * Returns why the agent would refuse a promotion now; undefined if it would promote. The function applies the rule for
 * `promote` to simulated snapshots, and assumes that every write of an attribute succeeds.
 */
function simulatePromotionRefusal(before: Snapshot, call: AgentCall): string | undefined {
  let snapshot = before;
  for (let look = 0; look < maxSimulatedSnapshots; look++) {
    const decision = decideAtDeadline(
      'promote',
      { ...snapshot, peerRecords: simulatePeerRecords(snapshot, before, call) },
      call,
    );
    if (decision.then !== 'look again') return describeRefusal(decision);
    if (decision.steps.some(({ do: what }) => what === 'promote server' || what === 'start server')) return undefined;
    const next = decision.steps.reduce((seen, step) => simulateStep(seen, step, call), snapshot);
    if (next === snapshot) return decision.otherwise && formatReason(decision.otherwise.because);
    snapshot = next;
  }
  return undefined;
}

function describeRefusal({ then, because }: Decision): string | undefined {
  return then === 'success' ? undefined : because === undefined ? `exit ${then}` : formatReason(because);
}

/** Returns the snapshot as it would be after a step. */
function simulateStep(snapshot: Snapshot, step: Step, call: AgentCall): Snapshot {
  if (step.do === 'set attribute') return applyAttributeChange(snapshot, call, step);
  return step.do === 'remove file' && step.file.startsWith('xlog_note') ? { ...snapshot, notes: [] } : snapshot;
}

/**
 * Returns, for each other online node, the attribute `data-status` of all nodes in that node's copy of the CIB.
 * `before` is the real snapshot, and `now` the simulated one. If a copy was not queried, or the simulation has changed
 * the value, the function uses the value in this node's CIB.
 */
function simulatePeerRecords(now: Snapshot, before: Snapshot, call: AgentCall): NonNullable<Snapshot['peerRecords']> {
  const recorded = (snapshot: Snapshot, node: string) => readAttribute(snapshot, call, { node, key: 'dataStatus' });
  const nodes = Object.keys(now.cluster?.nodes ?? {});
  const of = (member: string) =>
    nodes.map((node) => {
      const known =
        recorded(now, node) === recorded(before, node) ? getOwn(getOwn(before.peerRecords, member), node) : undefined;
      return [node, known ?? recorded(now, node) ?? ''] as const;
    });
  return Object.fromEntries(listOnlinePeers(now, call).map((member) => [member, Object.fromEntries(of(member))]));
}
