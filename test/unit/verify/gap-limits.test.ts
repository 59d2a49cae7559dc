import { describe, expect, it } from '@jest/globals';
import { calculateGapLimits } from '../../../verify/region/gap-limits.ts';
import type { InspectedHost } from '../../../status/facts/inspection.ts';
import { facts } from './pretend-nodes.ts';

const timeouts = (token: number, consensus: number) => ({
  'runtime.config.totem.token': String(token),
  'runtime.config.totem.consensus': String(consensus),
});

function calculate(watchers: readonly InspectedHost['watcher'][], corosync: InspectedHost['corosync']) {
  const { cib, hosts } = facts();
  return calculateGapLimits(
    cib,
    hosts.map((node, n) => ({ ...node, corosync, watcher: watchers[n] })),
  );
}

describe('the limits of the drills', () => {
  it('are wide if a node has no watcher', () =>
    expect(calculate(['full', undefined], {})).toEqual({ switchover: 30, crash: 60, freeze: 300, nodeLoss: 60 }));

  it.each([
    { name: 'safe', watcher: 'report-only', corosync: timeouts(3000, 3600), freeze: 300, nodeLoss: 47 },
    { name: 'normal', watcher: 'full', corosync: timeouts(3000, 600), freeze: 30, nodeLoss: 44 },
    { name: 'fast', watcher: 'full', corosync: timeouts(1000, 200), freeze: 30, nodeLoss: 42 },
    { name: 'a long token', watcher: 'full', corosync: timeouts(30_000, 36_000), freeze: 30, nodeLoss: 106 },
  ] as const)('follow the profile: $name', ({ watcher, corosync, freeze, nodeLoss }) =>
    expect(calculate([watcher, watcher], corosync)).toEqual({ switchover: 20, crash: 20, freeze, nodeLoss }),
  );
});
