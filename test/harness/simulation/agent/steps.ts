// Carrying out the agent's steps in the simulated world.
import type { Reason } from '../../../../agent/reasons.ts';
import { rogueLockText } from '../../../../agent/rules/election/timeline-record.ts';
import { listGuardedFiles } from '../../../../agent/rules/settings/agent-config.ts';
import { parseLogicalWaitConf } from '../../../../agent/rules/sync/logical-wait.ts';
import { describeRepModeConf, formatRepModeConf } from '../../../../agent/rules/sync/sync-names.ts';
import type { ServerOrder } from '../../../../agent/snapshot.ts';
import type { Step } from '../../../../agent/steps.ts';
import { changeNodeAttribute, type Cluster } from '../../../../lib/pacemaker/cib/state.ts';
import { attributes } from '../../../../meta/attributes.ts';
import { chance } from '../../random.ts';
import { write } from '../cluster/store.ts';
import { acceptLoss, checkAttributeWrite } from '../invariants.ts';
import { findRecovery, recover } from '../postgres/recovery.ts';
import { promote, reload, start, stop } from '../postgres/server.ts';
import { onNode, span, type Node, type World } from '../world.ts';
import { checkStandbyStart } from './addresses.ts';
import type { Variant } from './rules.ts';
import { fetchUnsentWal } from './unsent-wal.ts';

export type Carried = {
  readonly world: World;
  readonly node: Node;
  readonly enter: (change: (known: Cluster | undefined) => Cluster | undefined) => void;
  readonly ordered: (order: ServerOrder) => void;
  readonly done: (failed: Reason | undefined) => void;
};

type NamedStep<D extends Step['do']> = Extract<Step, { do: D }>;

export function carryOut(step: Step, carried: Carried): void {
  const { world, node, done } = carried;
  switch (step.do) {
    case 'set attribute':
      return setAttribute(step, carried);
    case 'start server':
      return startServer(step, carried);
    case 'stop server':
      return stop(world, node, () => done(undefined));
    case 'promote server':
      return promoteServer(carried);
    case 'fetch unsent WAL':
      return fetchUnsentWal(world, node, { step, done });
    case 'continue promotion':
      return awaitPromotion(carried);
    case 'restore include lines':
      node.files.included ||= node.files.isBeingWritten !== true;
      return step.withoutReload === true ? done(undefined) : carryOut({ do: 'reload server' }, carried);
    case 'reload server':
      if (node.files.isBeingWritten !== true && (node.files.included || node.files.names === undefined))
        reload(world, node);
      return done(undefined);
    case 'end sessions':
      node.full = false;
      return done(undefined);
    case 'drop slot':
      node.server.slot = undefined;
      return done(undefined);
    case 'ban this node':
      node.lrm.keptOff = true;
      return done(undefined);
    default:
      changeFiles(step, node, world.variant);
      return done(undefined);
  }
}

/** pg_ctl waits until its time is over where the server does not end recovery. */
function promoteServer(carried: Carried): void {
  const { world, node, done } = carried;
  if (node.nextRecoveryMs !== undefined) return awaitPromotion(carried);
  const failed = { code: 'STEP_FAILED', step: 'promote server', message: 'not in time' } as const;
  if (!node.promotionFails) return done(promote(world, node) ? undefined : failed);
  onNode(world, node, { ms: span(world, 1000, 40_000), run: () => done(failed) });
}

/** The server replays its backlog, and then promotes itself, whatever the agent and the cluster do meanwhile. */
function awaitPromotion({ world, node, ordered, done }: Carried): void {
  if (node.server.recovery && findRecovery(node.server) === undefined)
    recover(world, node, { ms: 100, run: () => void promote(world, node) });
  ordered({ to: 'promote', isDone: false });
  onNode(world, node, { ms: 1000, run: () => done(undefined) });
}

function startServer(step: NamedStep<'start server'>, { world, node, ordered, done }: Carried): void {
  const report = (ready: boolean) =>
    done(ready ? undefined : { code: 'SERVER_FAILED', at: 'start', cause: 'it ended' });
  const isDone = step.unattended !== true && node.nextRecoveryMs === undefined;
  checkStandbyStart(world, node);
  node.files.included ||= node.files.names !== undefined;
  ordered({ to: 'start', isDone });
  const isGuarded = world.schedule.unguarded !== true && listGuardedFiles(node.call).includes('rep_mode.conf');
  start(world, node, isDone ? report : () => undefined, { isGuarded });
  if (step.isolated === true) node.server.isolated = true;
  if (!isDone) done(undefined);
}

function changeFiles(step: Step, { files, server }: Node, variant: Variant): void {
  switch (step.do) {
    case 'write file':
      if (step.file === 'logical_wait.conf' && variant === 'waits-for-all' && server.up)
        return waitForMore(files, step.content);
      if (step.file === 'rep_mode.conf' && variant === 'starts-alone' && !server.up)
        return takeRepMode(files, formatRepModeConf([]));
      return file(files, step.file, step.content);
    case 'remove file':
      return file(files, step.file, undefined);
    case 'include in configuration':
    case 'remove from configuration':
      if (step.file === 'rep_mode.conf') files.included = step.do === 'include in configuration';
      return;
    default:
      return;
  }
}

function file(files: Node['files'], name: string, content: string | undefined): void {
  switch (name) {
    case 'standby.signal':
      files.standbySignal = content !== undefined;
      return;
    case 'recovery.conf':
      files.ranAsStandby = content !== undefined;
      files.hasPrimary = content?.includes("primary_conninfo = ''") === false;
      return;
    case 'PGSQL.lock':
      files.lock = content !== undefined;
      files.rogueLock = content === rogueLockText;
      return;
    case 'rep_mode.conf':
      return takeRepMode(files, content);
    case 'logical_wait.conf':
      files.logicalWait = parseLogicalWaitConf(content ?? '');
      return;
    default:
      if (name.startsWith('xlog_note.')) takeNote(files, Number(name.slice('xlog_note.'.length)), content);
  }
}

function takeNote(files: Node['files'], n: number, content: string | undefined): void {
  files.notes = content === undefined ? files.notes.slice(0, n) : [...files.notes.slice(0, n), content];
}

/** The rule that ends no wait: slots are only added. */
function waitForMore(files: Node['files'], content: string): void {
  files.logicalWait = [...new Set([...(files.logicalWait ?? []), ...(parseLogicalWaitConf(content) ?? [])])];
}

function takeRepMode(files: Node['files'], content: string | undefined): void {
  files.repMode = content;
  const { syncNames, fallbackNames } = describeRepModeConf(content ?? '');
  files.names = syncNames;
  files.fallbackNames = fallbackNames;
}

const startsPromotion = ({ key, value }: NamedStep<'set attribute'>): boolean =>
  key === 'promoting' && value !== undefined;

function setAttribute(step: NamedStep<'set attribute'>, { world, node, enter, done }: Carried): void {
  const { name, lifetime } = attributes[step.key];
  const attribute = name('pg');
  checkAttributeWrite(world, node, step);
  if (startsPromotion(step)) acceptLoss(world, node);
  const failed = node.attributesLost && chance(world.random, 0.6);
  // A write that failed may still have taken effect.
  if (!failed || chance(world.random, 0.5))
    write(world, node, { node: step.node, lifetime, name: attribute, value: step.value });
  if (!failed) enter((known) => entered(known, step.node, { name: attribute, lifetime, value: step.value }));
  const message = 'no answer';
  done(failed && step.must === true ? { code: 'ATTRIBUTE_NOT_WRITTEN', attribute, message } : undefined);
}

function entered(
  known: Cluster | undefined,
  name: string,
  value: Parameters<typeof changeNodeAttribute>[1],
): Cluster | undefined {
  const node = known?.nodes[name];
  return known === undefined || node === undefined
    ? known
    : { ...known, nodes: { ...known.nodes, [name]: changeNodeAttribute(node, value) } };
}
