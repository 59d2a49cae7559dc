// cfha reads the hosts at intervals, so it can miss a short state. A step must therefore wait for a state that lasts.
import { expect, test } from '@jest/globals';
import type { RegionObservation, RegionStep } from '../../../verify/region/drill.ts';
import { regionDrills } from '../../../verify/region/drills/order.ts';
import { buildWriteWaitStep } from '../../../verify/region/drills/steps.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';
import { aBaseline } from './pretend-nodes.ts';

const baseline = aBaseline();

const before = { db1: { boot: 'first', view: aView() }, db2: { boot: 'first', view: aView() } };

/** Returns the region after both nodes have rebooted. Clients write. */
function observeRecovery(promoted: string, other: string): RegionObservation {
  const state = { boot: 'second', view: aView({ nodes: [primary(promoted), standby(other)] }) };
  return { before, states: { db1: state, db2: state }, sinceAcknowledgedMs: 10, writesInStep: 50 };
}

const mustWait = (step: RegionStep, observation: RegionObservation) => step.do === 'wait' && !step.until(observation);

test('a drill waits for an outage only if that outage lasts until the drill ends it', () => {
  const recoveries = [observeRecovery('db1', 'db2'), observeRecovery('db2', 'db1')];
  const needsOutage = (step: RegionStep) => recoveries.every((recovery) => mustWait(step, recovery));
  const waitsForOutage = regionDrills.flatMap(({ name, steps }) =>
    steps(baseline).flatMap((step) => ('says' in step && needsOutage(step) ? [`${name}: ${step.says}`] : [])),
  );
  expect(waitsForOutage.toSorted()).toEqual([
    'fence: db1 does not answer',
    'fence: db2 does not answer',
    'fence: db2 does not answer',
    'restart: clients cannot write',
  ]);
});

test.each([
  ['no write in this step', { writesInStep: 0 }, true],
  ['one write, which the client may have sent before the failure', { writesInStep: 1 }, true],
  ['two writes', { writesInStep: 2 }, false],
  ['many writes, and then a gap', { sinceAcknowledgedMs: 500 }, true],
])('the step "clients write", after %s', (_name, changes, waits) => {
  expect(mustWait(buildWriteWaitStep(), { ...observeRecovery('db1', 'db2'), ...changes })).toBe(waits);
});
