// Regions as data, and a simulated cluster that executes the commands of a verb.
import {
  type Shutdown,
  selectNextStep,
  type CommandStep,
  type CommandProgress,
  type RegionCommand,
} from '../../../../operate/roles/region-command.ts';
import type { NodeView, View } from '../../../../lib/pacemaker/cib/region-view.ts';
import type { StatusFacts } from '../../../../status/facts/facts.ts';
import { deriveRegion } from '../../../../status/judge/region.ts';
import { buildRecordWrite, listPowerProofs } from '../../../../lib/pacemaker/fencing/power/proofs.ts';

type Changes = Partial<Omit<NodeView, 'attributes'>> & { readonly attributes?: Readonly<Record<string, string>> };

export function aNodeView(name: string, changes: Changes = {}): NodeView {
  return {
    name,
    online: true,
    standby: false,
    role: 'Unpromoted',
    attributes: {},
    failures: 0,
    reason: undefined,
    failing: false,
    failedAt: undefined,
    pendingOperation: undefined,
    monitored: true,
    ...changes,
  };
}

export const primary = (name: string, changes: Changes = {}): NodeView =>
  aNodeView(name, { role: 'Promoted', attributes: { 'pg-status': 'PRI', 'pg-data-status': 'LATEST' }, ...changes });

export const standby = (name: string, changes: Changes = {}): NodeView =>
  aNodeView(name, { attributes: { 'pg-status': 'HS:async', 'pg-data-status': 'STREAMING|ASYNC' }, ...changes });

/** A healthy region: db1 is the primary, db2 its standby. */
export function aView(changes: Partial<View> = {}): View {
  const view = anUnprovedView(changes);
  const record = { state: 'proved', atMs: 1_700_000_000_000, offSeconds: undefined } as const;
  const writes = listPowerProofs(view).map((use) => buildRecordWrite(use, record));
  const prove = (node: NodeView): NodeView => {
    const proofs = writes.filter((one) => one.node === node.name).map(({ name, value = '' }) => [name, value] as const);
    return { ...node, attributes: { ...Object.fromEntries(proofs), ...node.attributes } };
  };
  return { ...view, nodes: view.nodes.map(prove) };
}

function anUnprovedView(changes: Partial<View>): View {
  const ids = changes.devices?.map(({ id }) => id) ?? ['fencing'];
  const device = { agent: 'stonith:fence_vmware_soap', attributes: {}, disabled: false, bans: {}, ownConstraints: [] };
  return {
    fenceSetup: {
      nodes: changes.nodes?.map(({ name }) => name) ?? ['db1', 'db2'],
      devices: ids.map((id) => ({ ...device, id })),
      topology: {},
      watchdog: changes.watchdogFencing === true,
    },
    resource: 'pg',
    clone: 'pg-clone',
    parameters: { demote_to: 'standby' },
    meta: {},
    quorate: true,
    maintenance: false,
    permanentMaintenance: [],
    nodes: [primary('db1'), standby('db2')],
    stonith: true,
    devices: [{ id: 'fencing', failed: false }],
    bans: [],
    vip: { id: 'vip', address: '10.77.0.100', on: 'db1' },
    ...changes,
  };
}

/** Returns the shutdown that a command plans in a region that replicates. */
export function planShutdown(command: RegionCommand, view: View): Shutdown {
  const plan = command.plan({ ...view, parameters: { rep_mode: 'async', ...view.parameters } });
  if (!('plan' in plan) || plan.shutdown === undefined) throw new Error(`no shutdown in ${JSON.stringify(plan)}`);
  return plan.shutdown;
}

/** Plays a verb: `act` is the cluster's reaction to a command, `time` its progress during a wait. */
export function play(
  verb: RegionCommand,
  before: View,
  { act, time = (view) => view, stopAfter = Infinity }: World,
): { marks: string[]; end: Extract<CommandStep, { do: 'end' }> | undefined } {
  const marks: string[] = [];
  let view = before;
  let progress: CommandProgress = {
    before,
    done: [],
    sinceMs: 0,
    quietMs: 0,
    nowMs: 1_700_000_000_000,
    stopping: false,
  };
  let news: string | undefined;
  for (let turn = 0; turn < 1000; turn++) {
    const move = selectNextStep(verb, view, { ...progress, stopping: turn >= stopAfter });
    if (move.do === 'end') return { marks, end: move };
    if (move.do === 'run') {
      marks.push(move.mark);
      view = act(move.mark, view);
      progress = { ...progress, done: [...progress.done, move.mark], sinceMs: 0, quietMs: 0 };
    } else {
      view = time(view);
      const quietMs = move.reached === news ? progress.quietMs + 1000 : 0;
      news = move.reached;
      progress = { ...progress, sinceMs: progress.sinceMs + 1000, quietMs, nowMs: progress.nowMs + 1000 };
    }
  }
  return { marks, end: undefined };
}

export type World = {
  readonly act: (mark: string, view: View) => View;
  readonly time?: (view: View) => View;
  readonly stopAfter?: number;
};

export function withNode(view: View, node: NodeView): View {
  return { ...view, nodes: view.nodes.map((other) => (other.name === node.name ? node : other)) };
}

export const aRegion = (view: View, facts: Partial<StatusFacts> = {}) =>
  deriveRegion(view, { local: undefined, fencing: [], now: new Date(0), ...facts });
