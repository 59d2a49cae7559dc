// The agent on a node: its real course of turns, one after the other, each taking its time; it may be killed after any.
import type { Action } from '../../../../agent/decide.ts';
import type { AgentCall, Notification } from '../../../../agent/invocation.ts';
import { mergeWithCachedCib } from '../../../../agent/look/peer-records.ts';
import { selectQueries } from '../../../../agent/look/required-queries.ts';
import { generateLoopRequests, type ActionResult, type LoopReply, type LoopRequest } from '../../../../agent/loop.ts';
import { needsRecoveryFacts } from '../../../../agent/rules/recovery/progress.ts';
import {
  isProbeWithoutQuorum,
  needsFreshMembership,
  needsPeerRecords,
} from '../../../../agent/rules/sync/record-proof.ts';
import type { ServerOrder, Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep, type Step } from '../../../../agent/steps.ts';
import type { Cluster } from '../../../../lib/pacemaker/cib/state.ts';
import type { ExitCodeName } from '../../../../meta/exit-codes.ts';
import { powerOff } from '../cluster/power.ts';
import { rules } from '../invariants.ts';
import { findRecovery } from '../postgres/recovery.ts';
import { broken, onNode, span, tell, type Node, type World } from '../world.ts';
import { changeAddress, checkOpen, withDueAddress } from './addresses.ts';
import { countLostReceivers } from './lost-receivers.ts';
import { shown } from './rules.ts';
import { askMembers, clusterOf, localOf, sessionOf, withOwnWal } from './snapshots.ts';
import { withWalSources } from './unsent-wal.ts';
import { carryOut, type Carried } from './steps.ts';

export type Order = {
  readonly action: Action;
  readonly probe?: boolean;
  readonly notification?: Notification;
  readonly alone?: boolean;
};

export type Outcome = { readonly exit: ExitCodeName; readonly code?: string };

/** One running agent. */
export type Running = {
  readonly world: World;
  readonly node: Node;
  readonly call: AgentCall;
  readonly action: Action;
  readonly course: Generator<LoopRequest, ActionResult, LoopReply>;
  readonly startedAt: number;
  readonly done: (outcome: Outcome) => void;
  /** The cluster is read once a call; what the call writes is entered here. */
  cluster: Cluster | undefined;
  /** The next look reads the CIB again. */
  again: boolean;
  order?: ServerOrder;
  /** The run of the server whose recovery the last look has seen, and how many looks have seen it. */
  sampled?: number;
  looks: number;
  /** For how many looks in a row the node's CIB has had no running standby, whether the agent has read it or not. */
  looksAlone: number;
  /** How many overlapping steps still run, and what continues when none does. */
  overlapping: number;
  joined?: () => void;
  over: boolean;
};

const timeoutMs = 60_000;
const marginMs = 3000;

export function perform(world: World, node: Node, work: { order: Order; done: (outcome: Outcome) => void }): void {
  const { order, done } = work;
  const call: AgentCall = {
    ...node.call,
    probe: order.probe === true,
    notification: order.notification,
    alone: order.alone === true,
  };
  const running: Running = {
    world,
    node,
    call,
    action: order.action,
    done,
    course: generateLoopRequests(order.action, call),
    startedAt: world.now,
    cluster: undefined,
    again: false,
    looks: 0,
    looksAlone: 0,
    overlapping: 0,
    over: false,
  };
  after(running, span(world, 10, 60), () => advance(running, undefined));
}

function after(running: Running, ms: number, run: () => void): void {
  onNode(running.world, running.node, { ms, run });
}

/** Pacemaker kills what takes too long; a fault of the schedule does so at any turn. */
function isKilled(running: Running): boolean {
  const { world, node } = running;
  if (world.now - running.startedAt > timeoutMs) return true;
  if (node.killAgentAfter === 0 || --node.killAgentAfter > 0) return false;
  tell(world, node.name, node.powerToo ? 'loses its power at this step' : `its agent is killed in ${running.action}`);
  if (node.powerToo) powerOff(world, node);
  return true;
}

function end(running: Running, outcome: Outcome): void {
  if (running.over) return;
  running.over = true;
  checkNotAborted(running, outcome.code);
  if (outcome.code === 'RECOVERY_TOO_LONG') checkSuccessor(running);
  if (running.action === 'promote' && outcome.exit === 'success' && outcome.code === undefined)
    checkOpen(running.world, running.node);
  if (running.node.power) running.done(outcome);
}

function advance(running: Running, reply: LoopReply): void {
  let given = reply;
  running.world.counts.turns++;
  for (;;) {
    const next = running.course.next(given);
    if (next.done === true) return end(running, outcomeOf(running, next.value));
    const turn = next.value;
    given = undefined;
    if (turn.turn === 'act' && changeAddress(running.world, running.node, turn.step)) continue;
    if (turn.turn !== 'report' && isKilled(running)) return end(running, { exit: 'generic', code: 'KILLED' });
    if (turn.turn !== 'report') return take(running, turn);
    running.world.counts.lostReceivers += countLostReceivers(turn, running.call);
  }
}

function take(running: Running, turn: Exclude<LoopRequest, { turn: 'report' }>): void {
  switch (turn.turn) {
    case 'look':
      return look(running);
    case 'act':
      return act(running, turn.step);
    case 'begin':
      begin(running, turn.step);
      return advance(running, undefined);
    case 'join':
      return join(running);
  }
}

function outcomeOf({ world, node, action, call }: Running, { exit, because }: ActionResult): Outcome {
  if (because !== undefined && exit !== 'success' && exit !== 'promoted') {
    tell(world, node.name, `${action} ends with ${exit}: ${because.code}`);
    if (action === 'monitor' && !call.probe && ['AGENT_LOCKED_OUT', 'CONNECTIONS_FULL'].includes(because.code))
      broken(world, rules.lockout, `on ${node.name}`);
  }
  return because === undefined ? { exit } : { exit, code: because.code };
}

function look(running: Running): void {
  const { world, node, action, call } = running;
  const wanted = selectQueries(action, call);
  if (wanted.cluster) running.cluster = clusterNow(running);
  after(running, span(world, 5, 50), () => {
    const remainingMs = Math.max(0, timeoutMs - marginMs - (world.now - running.startedAt));
    const local = localOf(world, node, remainingMs);
    const session = wanted.session ? sessionOf(world, node) : undefined;
    const known = shown(
      withRecovery({ ...local, session, cluster: running.cluster, order: running.order }, running),
      world.variant,
      node.name,
    );
    const found = withOwnWal(withDueAddress(known, running), { world, node, call, action });
    if (!needsPeerRecords(action, found, call)) return seen(running, found);
    after(running, span(world, 20, 150), () => seen(running, confirmed(running, found)));
  });
}

/** The agent needs two looks to see an advance. */
function withRecovery(snapshot: Snapshot, running: Running): Snapshot {
  const { action, call, node, sampled } = running;
  if (!needsRecoveryFacts(action, { snapshot, call })) return snapshot;
  const { run } = node.server;
  running.sampled = run;
  running.looks = sampled === run ? running.looks + 1 : 1;
  const hasStandby = Object.values(node.copy.nodes).some(({ online, role }) => online && role === 'Unpromoted');
  running.looksAlone = hasStandby ? 0 : running.looksAlone + 1;
  const idleMs = sampled === run && findRecovery(node.server)?.advances === true ? 0 : undefined;
  return { ...snapshot, recovery: { pid: run, phase: 'replay', bytesLeft: undefined, idleMs } };
}

/** An action may fail for other reasons, or if a freeze has left it no time for two looks. */
function checkNotAborted({ world, node, action, looks }: Running, code: string | undefined): void {
  if (code === 'RECOVERY_STALLED' && looks > 1 && findRecovery(node.server)?.advances === true)
    broken(world, rules.aborted, `${action} on ${node.name}`);
}

/** The last standby may be lost during the last look, after the agent has read the CIB. */
function checkSuccessor({ world, node, looksAlone }: Running): void {
  world.counts.recoveriesTooLong++;
  if (looksAlone > 1) broken(world, rules.noSuccessor, `on ${node.name}`);
}

function seen(running: Running, found: Snapshot): void {
  running.again = needsFreshMembership(running.action, { snapshot: found, call: running.call });
  advance(running, found);
}

function clusterNow(running: Running): Cluster {
  const { world, node, call, cluster, again } = running;
  const isCached = cluster !== undefined && !again && !isProbeWithoutQuorum(cluster, call);
  return isCached ? cluster : mergeWithCachedCib(cluster, withWalSources(clusterOf(world, node), world, node), running);
}

function confirmed({ world, node }: Running, found: Snapshot): Snapshot {
  return { ...found, peerRecords: askMembers(world, node) };
}

function act(running: Running, step: Step): void {
  if (step.do === 'await primary') return act(running, { do: 'wait', ms: 2000, rereadsCib: true });
  if (step.do === 'wait') {
    running.again ||= step.rereadsCib === true;
    return after(running, step.ms, () => advance(running, undefined));
  }
  const done: Carried['done'] = (failed) => after(running, 0, () => advance(running, failed));
  after(running, span(running.world, 2, 60), () => execute(running, step, done));
}

/** An overlapping step may take effect after any of the following steps, or never if the agent is killed. */
function begin(running: Running, step: Step): void {
  running.overlapping++;
  after(running, span(running.world, 2, 300), () => {
    if (running.over) return;
    execute(running, step, () => {
      if (--running.overlapping === 0) running.joined?.();
    });
  });
}

function join(running: Running): void {
  const resume = (): void => {
    delete running.joined;
    after(running, 0, () => advance(running, undefined));
  };
  if (running.overlapping === 0) resume();
  else running.joined = resume;
}

function execute(running: Running, step: Step, done: Carried['done']): void {
  const { world, node } = running;
  if (world.story !== undefined) tell(world, node.name, `${running.action}: ${describeStep(step)}`);
  carryOut(step, {
    world,
    node,
    enter: (cluster) => {
      running.cluster = cluster(running.cluster);
    },
    ordered: (order) => {
      running.order = order;
    },
    done,
  });
}
