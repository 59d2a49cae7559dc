// The status of a region that is plain data.
import type { StatusFacts } from '../../../status/facts/facts.ts';
import { judgeRegion } from '../../../status/report/region-status.ts';
import type { FenceEvent } from '../../../lib/pacemaker/fencing/history.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { aNodeView, aView } from '../operate/roles/pretend-view.ts';
import { formatStatus } from '../../../status/present/status-text.ts';
import { combineStepTimes } from '../../../status/facts/topics/steps.ts';
import { buildRegionState } from '../../../status/report/region-state.ts';

export const now = new Date(1_764_050_012_000);
export const asked: StatusFacts = { local: undefined, fencing: undefined, now };
export const stopped = (name: string, changes: Parameters<typeof aNodeView>[1] = {}) =>
  aNodeView(name, { role: undefined, ...changes });
export const failed: typeof stopped = (name, changes) =>
  stopped(name, { failures: Infinity, reason: '[STEP_FAILED] the disk is full', ...changes });
export const justTimed = { db2: { steps: { value: {} } } };
export const status = (changes: Partial<View>, more: Partial<StatusFacts> = {}) => {
  const view = aView(changes);
  const facts = { ...asked, steps: combineStepTimes(view, justTimed), ...more };
  return { ...judgeRegion(view, facts), text: formatStatus(buildRegionState(view, facts).status) };
};

/** A fencing that ended this number of seconds ago. */
export const fencing = (target: string, result: FenceEvent['status'], secondsAgo = 10): FenceEvent => ({
  action: 'reboot',
  target,
  status: result,
  client: 'pacemaker-controld.70',
  origin: 'db1',
  endedMs: result === 'pending' ? undefined : now.getTime() - secondsAgo * 1000,
});
