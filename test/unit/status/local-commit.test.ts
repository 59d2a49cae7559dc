import { expect, it } from '@jest/globals';
import type { StatusFacts } from '../../../status/facts/facts.ts';
import { judgeRegion } from '../../../status/report/region-status.ts';
import { aView, primary, standby } from '../operate/roles/pretend-view.ts';
import { primaryState } from './serve/states.ts';

const open = { reach: { value: { port: 5432, silent: {} } } };
const closed = { reach: { value: { port: 5432, silent: { db1: 'ETIMEDOUT' } } } };
const disk = (state: string, holdsData = true) => ({
  disks: { value: [{ mount: '/srv', paths: ['/srv/data'], holdsData, state, of: 'space', freePercent: 0 }] },
});

const admits = (...digests: string[]) => ({
  server: {
    value: { rules: digests.map((one) => [1, one]), defects: [], sorting: {}, own: [], unloaded: false, pending: [] },
  },
});

it.each<[string, Partial<StatusFacts>, RegExp]>([
  ['one standby reaches the port', { measurements: { db1: open, db2: closed, db3: open } }, /^yes/],
  ['no standby reaches the port', { measurements: { db1: open, db2: closed, db3: closed } }, /^unknown/],
  ['the virtual IP does not answer', { silent: { db1: 'no answer within 1.5 s' } }, /^unknown/],
  ['the data disk is full', { measurements: { db1: disk('full') } }, /^unknown.*is full/],
  ['a data disk is read-only', { measurements: { db1: disk('read-only') } }, /^unknown.*is read-only/],
  ['the data disk is nearly full', { measurements: { db1: disk('low') } }, /^yes/],
  ['other disks are full', { measurements: { db1: disk('full', false), db2: disk('full') } }, /^yes/],
  [
    'only a standby admits clients',
    { measurements: { db1: admits(), db2: admits('a') } },
    /^unknown.*pg_hba.conf on db1/,
  ],
  ['no node admits remote clients', { measurements: { db1: admits(), db2: admits() } }, /^yes/],
])('judges a commit through the socket if %s', (_, facts, answer) => {
  const { write } = judgeRegion(aView({ nodes: [primary('db1'), standby('db2'), standby('db3')] }), {
    local: primaryState,
    commit: { outcome: 'committed', readOnly: [] },
    fencing: [],
    now: new Date(),
    ...facts,
  });
  expect(write).toMatch(answer);
});

it.each([
  ['db1', /^no/],
  ['db2', /^unknown/],
])('judges a silent primary on %s, whose own server gives no session', (node, answer) => {
  const facts = { node, local: undefined, fencing: [], now: new Date(), silent: { db1: 'no answer' } };
  expect(judgeRegion(aView(), facts).write).toMatch(answer);
});

it.each([
  [true, /^unknown: .* db1 is not fenced/],
  [false, /^no: there is no primary/],
])('judges a primary that has left; awaits its fencing: %s', (lost, answer) => {
  const nodes = [primary('db1', { online: false, role: undefined, ...(lost && { lost }) }), standby('db2')];
  expect(judgeRegion(aView({ nodes }), { local: undefined, fencing: [], now: new Date() }).write).toMatch(answer);
});

it('names the firewall if commits wait because no standby reaches the port', () => {
  const facts = { local: undefined, fencing: [], now: new Date(), measurements: { db1: open, db2: closed } };
  const commit = { outcome: 'waits', seconds: 9, event: 'SyncRep' } as const;
  expect(judgeRegion(aView(), { ...facts, commit }).todo).toContain('firewalls');
});

it('denies no primary on a node that has not joined the cluster', () => {
  const nodes = [primary, standby].map((build, n) => build(`db${n + 1}`, { online: false, role: undefined }));
  const facts = { node: 'db1', local: undefined, fencing: [], now: new Date() };
  expect(judgeRegion(aView({ nodes }), facts).write).toMatch(/^unknown: this node has not joined/);
});
