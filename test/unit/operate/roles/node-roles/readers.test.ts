import { expect, it } from '@jest/globals';
import { buildHealthAnswer } from '../../../../../status/serve/answer.ts';
import type { NodeView, View } from '../../../../../lib/pacemaker/cib/region-view.ts';
import { promoteWithoutPrimary } from '../../../../../operate/roles/failover.ts';
import { putIntoStandby } from '../../../../../operate/roles/standby.ts';
import type { StatusFacts } from '../../../../../status/facts/facts.ts';
import { judgeRegion } from '../../../../../status/report/region-status.ts';
import { createSwitchoverCommand, findSwitchoverTarget } from '../../../../../operate/roles/switchover/switchover.ts';
import { wordFinding } from '../../../../../status/report/wording.ts';
import { standbyState } from '../../../status/serve/states.ts';
import { aView, primary, standby } from '../pretend-view.ts';

const facts: StatusFacts = { local: undefined, fencing: undefined, now: new Date(0) };
const reader = standby('db3', { reader: { delaySeconds: 0 }, attributes: { 'pg-data-status': 'STREAMING|READER' } });
const delayed = (published: string): NodeView =>
  standby('db3', {
    reader: { delaySeconds: 60 },
    attributes: { 'pg-data-status': 'DISCONNECT', 'pg-replay-delay': published },
  });
const regionWith = (third: NodeView, second = standby('db2')): View =>
  aView({ nodes: [primary('db1'), second, third] });

it.each([
  ['streams', reader, [], []],
  ['is stopped', { ...reader, role: undefined }, [], ['READER_UNFIT']],
  ['is needed for quorum', { ...reader, role: undefined, online: false }, ['NODE_OFFLINE'], []],
  ['waits for its delay', delayed('60 waiting'), [], []],
  ['has run out of WAL', delayed('60 free'), [], ['READER_UNFIT']],
  ['lacks its delay', { ...reader, reader: { delaySeconds: 60 } }, [], ['READER_UNFIT']],
])('judges a reader that %s', (_, node, problems, warnings) => {
  const status = judgeRegion(regionWith(node), facts);
  expect([status.problems, status.warnings].map((all) => all.map(({ code }) => code))).toEqual([problems, warnings]);
});

it('takes a delay for no lag while the replay is on time', () => {
  const lag = { code: 'STANDBY_LAGGING', node: 'db3', says: '', todo: undefined } as const;
  const judge = (published: string) =>
    judgeRegion(regionWith(delayed(published)), { ...facts, warnings: [lag] }).warnings;
  expect(judge('60 waiting')).toEqual([]);
  expect(judge('60 free')).toContainEqual(wordFinding(lag));
});

it('counts no reader as a successor', () => {
  expect(judgeRegion(regionWith(reader), facts).failover[0]).toMatch(/^yes: db2 streams/);
  expect(findSwitchoverTarget(regionWith(reader), undefined)?.name).toBe('db2');
  const view = regionWith(reader, standby('db2', { role: undefined }));
  const { failover, lossBytes } = judgeRegion(view, { ...facts, lags: [{ node: 'db3', bytes: 0 }] });
  expect([failover, lossBytes]).toEqual([['no: PostgreSQL does not run on db2'], undefined]);
  expect(putIntoStandby('db1').plan(view)).toHaveProperty('refused');
});

it('refuses to promote a reader, and names the last resort', () => {
  const refused = 'db3 is a reader, which is never promoted';
  expect(createSwitchoverCommand({ to: 'db3', force: true, blockers: [] }).plan(regionWith(reader))).toMatchObject({
    refused,
  });
  const alone = aView({ nodes: [reader], meta: { 'cfha-readers': 'db3 db4:60' } });
  expect(promoteWithoutPrimary('db3', 'all').plan(alone)).toMatchObject({
    refused,
    todo: expect.stringMatching(/cfha-readers=db4:60'?; pcs constraint delete pg-clone-reader-db3$/),
  });
});

it('keeps load balancers away from a delayed reader', () => {
  const state = { ...standbyState, replayDelay: { seconds: 60, state: 'free' } } as const;
  const answer = buildHealthAnswer(
    { asks: 'role', primary: true, standby: {} },
    { state, failure: undefined, written: false, gateOpen: true },
  );
  expect(answer).toMatchObject({ status: 503, body: { reason: 'OTHER_ROLE' } });
});
