// What to do during a failover or a switchover. Pure.
import { findNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { StatusFacts } from '../../facts/facts.ts';
import { describeConfirmOff } from '../fencing/failed-fencing.ts';
import type { OngoingChange } from '../cluster/ongoing-change.ts';
import type { Remedy } from '../finding.ts';
import { findRemedyWithoutPrimary } from './no-primary.ts';
import { adviseOnOperation, adviseOnSilentServer } from './step-advice.ts';
import { adviseOnStep } from './wait.ts';

export function adviseOnChange(
  view: View,
  facts: StatusFacts,
  { phase, node: name }: OngoingChange,
): Remedy | undefined {
  const node = findNode(view, name);
  const time = (key: string, step: string, otherwise: string): Remedy =>
    adviseOnStep(facts, { key: `${key} ${name}`, step, limitSeconds: 90 }, otherwise);
  if (phase === 'fencing') return time('fencing', `the fencing of ${name}`, describeConfirmOff(name));
  if (phase === 'election' || node === undefined) return findRemedyWithoutPrimary(view, facts);
  if (node.pendingOperation !== undefined) return adviseOnOperation(node, facts);
  if (node.failing) return time('failure', `the reaction to the failure of ${name}`, `cfha cleanup ${name}`);
  return phase === 'promotion'
    ? time('promoted', `the first monitor of ${name}`, `cfha explain --on ${name}`)
    : adviseOnSilentServer(name);
}
