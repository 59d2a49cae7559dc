import { expect, it } from '@jest/globals';
import type { ControlData } from '../../../../lib/postgres/data/controldata.ts';
import { hasAllWal } from '../../../../operate/update/major.ts';

const primary: ControlData = {
  systemId: '7',
  state: 'shut down',
  checkpoint: 100n,
  timeline: 2,
  minRecoveryEnd: 0n,
  minRecoveryTimeline: 0,
  rewindable: true,
  segmentBytes: 1 << 24,
  blockBytes: 8192,
};
const standby: ControlData = { ...primary, state: 'shut down in recovery', minRecoveryEnd: 220n };

it.each<[string, Partial<ControlData>, Partial<ControlData>, boolean]>([
  ['has replayed the shutdown checkpoint', {}, {}, true],
  ['lags', { checkpoint: 10n, minRecoveryEnd: 99n }, {}, false],
  ['is on another timeline', { timeline: 1 }, {}, false],
  ['has a primary that crashed', {}, { state: 'in production' }, false],
  ['has a primary that recovered more WAL', {}, { state: standby.state, minRecoveryEnd: 300n }, false],
])('the standby of an upgrade %s', (_, own, other, expected) =>
  expect(hasAllWal({ ...standby, ...own }, { ...primary, ...other })).toBe(expected),
);
