// Whether a lost node could be fenced, for `cfha status`.
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { FenceProof } from '../../../lib/pacemaker/fence-device.ts';
import type { FenceEvent } from '../../../lib/pacemaker/fence-history.ts';
import type { Problem } from '../../../meta/status-problems.ts';
import { formatLocalTime } from '../pause-text.ts';

export type FencingFacts = {
  /** All recorded fencings, the oldest first. */
  readonly fencing: readonly FenceEvent[] | undefined;
  /** The result of this node's last test of the fence devices. */
  readonly fenceProof?: FenceProof | undefined;
};

export function findFencingProblems(view: View, facts: FencingFacts): readonly Problem[] {
  return [
    ...findMissingFencing(view),
    ...findFailedDevices(view),
    ...findFenceTestProblems(facts),
    ...findFencingProblem(facts.fencing),
  ];
}

export function describeReadyFencing({ fencing }: FencingFacts): string {
  const last = findLastFencing(fencing);
  return `fencing is on and its devices answer (${last === undefined ? 'never used' : `last: ${describeFencing(last)}`})`;
}

function findMissingFencing({ stonith, devices, watchdogFencing }: View): readonly Problem[] {
  if (!stonith)
    return [
      {
        code: 'FENCING_OFF',
        says: 'no: fencing is off (stonith-enabled=false)',
        todo: 'pcs property set stonith-enabled=true',
      },
    ];
  if (devices.length > 0 || watchdogFencing === true) return [];
  return [
    {
      code: 'FENCE_DEVICE_MISSING',
      says: 'no: the cluster has no fence device',
      todo: 'create one: pcs stonith create …',
    },
  ];
}

function findFailedDevices({ devices }: View): readonly Problem[] {
  return devices
    .filter(({ failed }) => failed)
    .map(({ id }) => ({
      code: 'FENCE_DEVICE_FAILED',
      says: `no: the fence device ${id} does not answer`,
      todo: `find the cause in pacemaker.log and repair it; then pcs stonith cleanup ${id}`,
    }));
}

function findFenceTestProblems({ fenceProof }: FencingFacts): readonly Problem[] {
  const todo = 'correct the fence device (journalctl -t cfha-status), then on each node: systemctl restart cfha-status';
  return (fenceProof?.failures ?? []).map(({ node, says }) => ({
    code: 'FENCE_PROOF_FAILED',
    node,
    says: `no: ${says}`,
    todo,
  }));
}

function findFencingProblem(fencing: FencingFacts['fencing']): readonly Problem[] {
  const last = findLastFencing(fencing);
  if (last?.status !== 'failed') return [];
  const { target: node } = last;
  const says = `unsure: the last fencing failed (${describeFencing(last)})`;
  return [{ code: 'FENCING_FAILED', node, says, todo: 'pcs stonith history' }];
}

/** Returns the last fencing that has ended. */
function findLastFencing(fencing: FencingFacts['fencing']): FenceEvent | undefined {
  return fencing?.findLast(({ status }) => status !== 'pending');
}

function describeFencing({ action, target, status, endedMs }: FenceEvent): string {
  const at = endedMs === undefined ? '' : ` at ${formatLocalTime(endedMs)}`;
  return `${action} of ${target}${at}: ${status}`;
}
