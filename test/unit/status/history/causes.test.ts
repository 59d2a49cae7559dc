import { expect, it } from '@jest/globals';
import { findHistoryEntries } from '../../../../status/history/entries.ts';
import { parseLoggedEvents, type LoggedEvent } from '../../../../status/history/signs.ts';

const of = (
  kind:
    | 'promoted'
    | 'lost'
    | 'resigned'
    | 'found primary'
    | 'in standby'
    | 'stopping'
    | 'demoted'
    | 'shut down'
    | 'streaming',
  seconds: number,
  node = 'db1',
): LoggedEvent => ({ kind, node, atMs: seconds * 1000 });
const request: LoggedEvent = {
  kind: 'requested',
  by: 'anna on db2',
  promotes: 'db2',
  isReturn: false,
  atMs: 8_900_000,
};

it.each<[string, readonly LoggedEvent[], string]>([
  [
    'a standby was cut off before',
    [of('promoted', 0), of('lost', 8900), of('found primary', 8950), of('resigned', 8995)],
    'switchover at 8995',
  ],
  ['a plan was confirmed before the crash', [of('promoted', 0), request, of('lost', 8990)], 'failover at 8990'],
  [
    'the primary has survived an earlier sign',
    [of('promoted', 0), of('in standby', 100), of('lost', 8990)],
    'failover at 8990',
  ],
  [
    'this node has missed a promotion',
    [of('promoted', 0, 'db2'), of('found primary', 500), of('lost', 8990)],
    'failover at 8990',
  ],
])('the cause of a promotion is right if %s', (_, signs, expected) => {
  const entries = findHistoryEntries([...signs, of('promoted', 9000, 'db2')]);
  expect(entries.map(({ kind, atMs }) => `${kind} at ${atMs / 1000}`).at(-1)).toBe(expected);
});

const findLastEntry = (...signs: readonly LoggedEvent[]) =>
  findHistoryEntries([of('promoted', 0), ...signs, of('promoted', 9000, 'db2')]).findLast(({ from }) => from === 'db1');

it('a pause is no request for a promotion', () => {
  const pause = { ...request, promotes: false };
  expect(findLastEntry(pause, of('in standby', 8990))).toMatchObject({
    by: 'unknown',
    cause: 'db1 was put into standby',
  });
});

it('a promotion that an administrator orders after a crash has both the crash and the administrator', () =>
  expect(findLastEntry(of('lost', 8800), request)).toMatchObject({ kind: 'failover', by: 'anna on db2' }));

it('a failed fencing is no phase', () => {
  const fenced = (atMs: number, ok: boolean) =>
    ({ kind: 'fenced', node: 'db1', by: 'db2', client: 'c', ok, atMs }) as const;
  const { phases } = findLastEntry(of('lost', 8800), fenced(8_810_000, false), fenced(8_990_000, true)) ?? {};
  expect(phases?.find(({ phase }) => phase === 'fenced')?.atMs).toBe(8_990_000);
});

it('three promotions within seconds are three entries', () => {
  const signs = [
    of('promoted', 0),
    of('promoted', 2),
    of('resigned', 4),
    of('promoted', 6, 'db2'),
    of('resigned', 9, 'db2'),
    of('promoted', 12),
  ];
  const entries = findHistoryEntries(parseLoggedEvents([], { resource: 'postgresql', vip: undefined }, signs));
  expect(entries.map(({ node }) => node)).toEqual(['db1', 'db2', 'db1']);
});

it('a planned change without a known last commit starts when the server is stopped, not at the request', () => {
  const { phases } = findLastEntry(request, { kind: 'stopping', node: 'db1', atMs: 8_998_000 }) ?? {};
  expect(phases?.[0]).toMatchObject({ phase: 'stopping', atMs: 8_998_000 });
});

it('a score that is withdrawn after the demotion does not start the outage', () => {
  const events = [of('stopping', 8950), of('resigned', 8951), of('demoted', 8952), of('stopping', 8999)];
  expect(findLastEntry(...events)?.phases[0]).toMatchObject({ phase: 'stopping', atMs: 8_950_000 });
});

it('a demotion without a request starts when the server is stopped, too', () => {
  const { phases } = findLastEntry({ kind: 'stopping', node: 'db1', atMs: 8_997_000 }, of('resigned', 8999)) ?? {};
  expect(phases?.[0]).toMatchObject({ phase: 'stopping', atMs: 8_997_000 });
});

it.each([
  ['db2', 2],
  ['db1', 1],
])('two clones of db2 for one reason, between which %s has streamed, are %d entries', (streaming, count) => {
  const clone = (atMs: number) =>
    ({ kind: 'message', node: 'db2', code: 'CLONING', text: 'no data', values: {}, atMs }) as const;
  const text = `Setting postgresql-status[${streaming}]: HS:alone -> HS:async`;
  const line = { atMs: 20_000, program: 'pacemaker-attrd', node: 'db1', text };
  const signs = parseLoggedEvents([line], { resource: 'postgresql', vip: undefined }, [clone(0), clone(40_000)]);
  expect(findHistoryEntries(signs)).toHaveLength(count);
});

it('a shutdown of the region and the start of the other node is no switchover', () => {
  const [standbyDown, primaryDown] = [of('shut down', 8000, 'db2'), of('shut down', 8900)];
  expect(findLastEntry(standbyDown, primaryDown)).toMatchObject({
    kind: 'start',
    cause: 'the region was shut down, and started again on db2',
  });
  expect(findLastEntry(standbyDown, of('streaming', 8100, 'db2'), primaryDown)?.kind).toBe('switchover');
});

it.each([
  ['db2', 'db2'],
  [true, 'a standby'],
])('the cause is the request that promotes %s', (promotes, next) =>
  expect(findLastEntry({ ...request, promotes }, of('demoted', 8990))?.cause).toBe(
    `an administrator requested the promotion of ${next}`,
  ),
);

it.each([
  [
    'synchronous',
    '144 bytes of WAL that only db1 had; not acknowledged to a client, unless synchronous_commit was off or local',
  ],
  ['unknown', '144 bytes of WAL that only db1 had'],
] as const)('the loss of a promotion that holds %s WAL is: %s', (holds, says) => {
  const promoting = {
    kind: 'message',
    node: 'db2',
    code: 'PROMOTING',
    text: '',
    values: { holds },
    atMs: 8_999_000,
  } as const;
  const rewinding = {
    ...promoting,
    node: 'db1',
    code: 'REWINDING',
    values: { lostBytes: 144 },
    atMs: 9_100_000,
  };
  expect(findLastEntry(of('lost', 8990), promoting, rewinding)?.loss).toEqual({ bytes: 144, says });
});

it('tells of a standby that has failed and streams again, unless a failover does', () => {
  const failed = (node: string): LoggedEvent => ({
    kind: 'failed',
    node,
    operation: 'monitor',
    because: 'not running',
    atMs: 9000,
  });
  const listCauses = (...events: readonly LoggedEvent[]) =>
    findHistoryEntries([of('promoted', 0), ...events]).flatMap(({ kind, cause }) => (kind === 'rejoin' ? cause : []));
  expect(listCauses(failed('db2'), of('streaming', 15, 'db2'), of('streaming', 30, 'db2'))).toEqual([
    'PostgreSQL failed on db2 (not running), and streams again',
  ]);
  expect(listCauses(failed('db1'), of('promoted', 11, 'db2'), of('streaming', 15))).toEqual([]);
});

it('reads a saved message of the agent under the code of today', () => {
  const text = 'postgresql_start_0[7] error output [ ocf-exit-reason:[LOCKED] former primary: unknown ]';
  const events = parseLoggedEvents([{ atMs: 1, node: 'db1', program: 'pacemaker-execd', text }], {
    resource: 'postgresql',
    vip: undefined,
  });
  expect(findHistoryEntries(events)).toMatchObject([{ kind: 'refusal', code: 'FORMER_PRIMARY_LOCKED' }]);
});
