// A healthy region with a host of each role goes through every presenter and plan. The compiler demands a row for a new
// role.
import { describe, expect, it } from '@jest/globals';
import { buildNodeStatusBody } from '../../../../../status/serve/node-status.ts';
import { formatPage } from '../../../../../status/serve/page/page.ts';
import { findNode, type View } from '../../../../../lib/pacemaker/cib/region-view.ts';
import type { NodeRole } from '../../../../../lib/pacemaker/node-roles.ts';
import { describeRejoinEnd, readNodeRole } from '../../../../../lib/pacemaker/standbys.ts';
import { promoteWithoutPrimary } from '../../../../../operate/roles/failover.ts';
import { restartPostgres } from '../../../../../operate/roles/restart.ts';
import { endStandby, putIntoStandby } from '../../../../../operate/roles/standby.ts';
import { createSwitchoverCommand } from '../../../../../operate/roles/switchover/switchover.ts';
import { formatLocalTime } from '../../../../../status/judge/cluster/pause-text.ts';
import { services } from '../../../../../status/present/check/services.ts';
import { readReportedRole } from '../../../../../status/present/node-table.ts';
import { buildRegionRecord } from '../../../../../status/present/region-record.ts';
import { combineStatus, nodeStatusSchema } from '../../../../../status/present/remote/endpoint-status.ts';
import { formatScreen } from '../../../../../status/present/watch/screen.ts';
import { buildRegionState } from '../../../../../status/report/region-state.ts';
import type { StatusObject } from '../../../../../status/report/status-object.ts';
import { describeMissingWal } from '../../../../../operate/update/lifecycle/stop.ts';
import { formatStatus } from '../../../../../status/present/status-text.ts';
import { findingWith, primaryState, standbyState } from '../../../status/serve/states.ts';
import { aView, primary, standby, withNode } from '../pretend-view.ts';

/** `row`: in the table. `card`: on the page. `never`: what no plan about the host may say. */
type Expected = Readonly<{ name: string; row: RegExp; card: RegExp; never: RegExp }>;

const roles: Readonly<Record<NodeRole, Expected>> = {
  primary: { name: 'db1', row: /primary .* runs/, card: /write db1 primary/, never: /reader|delay/ },
  'synchronous standby': {
    name: 'db2',
    row: /standby .* streams, synchronous/,
    card: / synchronous db2 standby/,
    never: /reader|delay/,
  },
  standby: {
    name: 'db3',
    row: /standby .* streams, asynchronous/,
    card: /asynchronous db3 standby/,
    never: /reader|delay|commits wait/,
  },
  reader: {
    name: 'db4',
    row: / {2}reader .* streams, asynchronous/,
    card: /asynchronous db4 reader/,
    never: /its delay|commits wait|as a standby|becomes the primary|Warning/,
  },
  'delayed reader': {
    name: 'db5',
    row: /delayed reader .* replays on time/,
    card: /delayed by 1h db5 delayed reader/,
    never: /stream|commits wait|as a standby|becomes the primary|Warning/,
  },
  'quorum host': { name: 'vote', row: /quorum host .* votes/, card: /vote only vote quorum host/, never: /"plan"/ },
};

const withData = (status: string, more = {}) => ({ attributes: { 'pg-data-status': status, ...more } });
const view = aView({
  parameters: { demote_to: 'standby', rep_mode: 'sync' },
  nodes: [
    primary('db1'),
    standby('db2', withData('STREAMING|SYNC')),
    standby('db3'),
    standby('db4', { ...withData('STREAMING|READER'), reader: { delaySeconds: 0 } }),
    standby('db5', {
      ...withData('DISCONNECT', { 'pg-replay-delay': '3600 waiting' }),
      reader: { delaySeconds: 3600 },
    }),
  ],
});
const lags = ['db2', 'db3', 'db4'].map((node) => ({ node, bytes: 1000, seconds: 0.5 }));
const facts = { node: 'db1', local: primaryState, lags, fencing: [], now: new Date('2027-01-02T12:00Z') };
const built = buildRegionState(view, facts);
const state = { ...built, status: { ...built.status, quorum_host: { host: 'vote', votes: true } } };

const checks = view.nodes.map(({ name: node }) => {
  const fromArchive = node === 'db5' && { lagBytes: undefined, missingBytes: undefined };
  const record = { at: 0, region: { ...buildRegionRecord(state), node } };
  return findingWith(node === 'db1' ? primaryState : { ...standbyState, ...fromArchive }, { record });
});
const pages = checks.map((one) => formatPage(one, { host: '', timeOfDayMs: 0, monotonicMs: 0 }));
const watched = { name: '', report: state.status, problem: undefined, atMs: 0 };

const texts = {
  status: formatStatus(state.status),
  '--verbose': formatStatus(state.status, { verbose: true }),
  '--host': formatStatus(
    combineStatus(
      checks.map((one) => nodeStatusSchema.parse(buildNodeStatusBody(one, ''))),
      [],
    ),
  ),
  '--watch': formatScreen([watched], [], { columns: 100, rows: 50, nowMs: 0 }).join('\n'),
};

function stopServer(name: string): View {
  const node = findNode(view, name);
  return node === undefined ? view : withNode(view, { ...node, role: undefined, standby: true });
}

const plans: Readonly<Record<string, (name: string) => unknown>> = {
  restart: (name) => restartPostgres(name, 1).plan(view),
  standby: (name) => putIntoStandby(name).plan(view),
  unstandby: (name) => endStandby(name).plan(stopServer(name)),
  switchover: (name) => createSwitchoverCommand({ to: name, force: true, blockers: [] }).plan(view),
  failover: (name) => promoteWithoutPrimary(name, 'all').plan(stopServer('db1')),
  rejoin: (name) => describeRejoinEnd(view, name),
  stop: (name) => describeMissingWal(view, name, 'db1'),
};

describe.each(Object.entries(roles))('the %s', (role, { name, row, card, never }) => {
  it('has that role in the CIB and in the JSON', () => {
    const found = [
      ...view.nodes.filter((one) => one.name === name).map((one) => readNodeRole(view, one)),
      ...state.status.nodes.filter((one) => one.name === name).map(readReportedRole),
    ];
    expect(found).toEqual(role === 'quorum host' ? [] : [role, role]);
  });

  it.each(Object.entries(texts))('has its row in %s', (_, text) => {
    expect(text.split('\n').find((line) => line.startsWith(`${name} `))).toMatch(row);
    expect(text).toMatch(/^To do: +nothing/m);
  });

  it('has its card on the page of each node', () => {
    for (const page of pages) expect(page.replaceAll(/(<[^>]*>)+/g, ' ')).toMatch(card);
  });

  it.each(Object.entries(plans))('is not mistaken by the plan of %s', (_, plan) => {
    expect(JSON.stringify(plan(name))).not.toMatch(never);
  });
});

it('no page and no check complains of a role', () => {
  expect(pages.join().match(/class="(node (?!good)\w+|link cut)"/g)).toBeNull();
  expect([services.lag, services.failover].map((one) => one.measure(state).state)).toEqual(['ok', 'ok']);
});

it.each([
  ['db2', /commits wait/],
  ['db3', /not at all/],
])('a stop of the standby %s names its effect on clients', (name, wait) => {
  for (const command of [restartPostgres(name, 1), putIntoStandby(name)])
    expect(command.plan(view)).toMatchObject({ wait: expect.stringMatching(wait) });
});

it.each([
  [{ behindSeconds: 3600 }, '2027-01-02T11:00Z'],
  [{ atSeconds: Date.parse('2027-01-02T11:50Z') / 1000 }, '2027-01-02T11:50Z'],
])('a delayed reader that publishes %j has the data of %s', (value, time) => {
  const { status } = buildRegionState(view, { ...facts, measurements: { db5: { 'data-time': { value } } } });
  expect(formatStatus(status)).toContain(`db5 has the data of ${formatLocalTime(Date.parse(time))}; its delay is 1h`);
});

it.each([
  ['', '192.168.100.100'],
  ['.frankfurt.prod.example.com', '2001:db8:1234:5678:9abc:def0:1234:5678'],
])('the healthy status fits 100 columns with names such as db1%s, at %s', (domain, address) => {
  const status = JSON.parse(JSON.stringify(state.status).replaceAll(/db\d/g, `$&${domain}`)) as StatusObject;
  const text = formatStatus({ ...status, address, nodes: status.nodes.map((node) => ({ ...node, address })) });
  expect(text.split('\n').filter(({ length }) => length > 100)).toEqual([]);
  expect([text, texts['--verbose']].map((one) => one.includes('the cluster has quorum'))).toEqual([false, true]);
});

it('the stop of the node with the readers’ address names that address', () => {
  const readersVip = { id: 'readers', address: '10.77.0.101', on: 'db4', maxLagSeconds: 30 };
  for (const command of [restartPostgres('db4', 1), putIntoStandby('db4')])
    expect(command.plan({ ...view, readersVip })).toMatchObject({ wait: expect.stringContaining('10.77.0.101') });
});
