// Which step of a move is allowed in which state of the old server and of the copies.
import { describe, expect, it } from '@jest/globals';
import type { MoveStage } from '../../../../../bootstrap/context.ts';
import { listMoveFindings } from '../../../../../bootstrap/source/cutover/findings.ts';
import { listMoveGoals } from '../../../../../bootstrap/source/cutover/plan.ts';
import type { Facts, HostFacts } from '../../../../../bootstrap/look/facts.ts';
import { standbyLimitDefaults } from '../../../../../lib/postgres/settings/standby-limits.ts';
import type { OldServer, OldServerState } from '../../../../../lib/node/follower/old-server.ts';
import type { FollowerRecord } from '../../../../../lib/node/follower/record.ts';
import { formatMessage } from '../../../../../region/messages.ts';
import { buildMoveStatus, formatMoveStatus } from '../../../../../status/move.ts';
import { aContext, aFile, aSpec } from '../../pretend-hosts.ts';

const source = { address: '10.77.0.50', port: 5432, user: 'postgres' };
const clone = { ...source, password: { file: '/root/old' }, follow: true };
const context = aContext(aSpec({ postgres: { ...aFile.postgres, source: { clone } } }));

const slot = (node: string, changes: Partial<OldServer['slots'][number]> = {}) => ({
  name: `cfha_dc1_${node}`,
  isStreaming: true,
  isLost: false,
  lagBytes: 0,
  retainedBytes: 0,
  ...changes,
});
const primary: OldServer = {
  isStandby: false,
  position: '0/50000A0',
  patroni: null,
  isSuperuser: true,
  hasServiceRole: true,
  limitsSlots: true,
  limits: standbyLimitDefaults,
  slots: [slot('db1'), slot('db2')],
  standbys: ['cfha_dc1_db1', 'cfha_dc1_db2'],
};
const withSecond = (changes: Parameters<typeof slot>[1]) => ({
  ...primary,
  slots: [slot('db1'), slot('db2', changes)],
});
const down = { problem: 'connection refused' };
const following: FollowerRecord = {
  region: 'dc1',
  node: 'db1',
  nodes: ['db1', 'db2'],
  source,
  user: 'postgres',
  bindir: '/bin',
  data: '/data',
  port: 5432,
  passfile: '/pgpass',
  stage: 'following',
};
const stopped = { ...following, stopLsn: '0/5000000' };
const complete = { ...stopped, stage: 'complete' } as const;

function factsOf(oldServer: OldServerState, first: FollowerRecord, state = 'absent'): Facts {
  const follower = { isReplaying: true, hasCibCopy: false };
  return {
    hosts: { db1: { data: { state } } as HostFacts, db2: { data: { state: 'absent' } } as HostFacts },
    followers: new Map([
      ['db1', { ...follower, record: first, oldServer, endPosition: '0/50000A0' }],
      ['db2', { ...follower, record: following }],
    ]),
  };
}

const say = (move: MoveStage, facts: Facts): string =>
  listMoveFindings({ ...context, move }, facts)
    .map((one) => `${one.code}: ${formatMessage(one).says}`)
    .join('\n');

describe('a cutover', () => {
  it.each([
    ['all nodes stream', factsOf(primary, following)],
    ['Patroni is paused', factsOf({ ...primary, patroni: { isPaused: true, ignoredSlots: [] } }, following)],
    ['the stopped server has come back as a standby', factsOf({ ...primary, isStandby: true }, complete)],
    ['the first node has its data too', factsOf({ ...primary, isStandby: true }, complete, 'ours')],
  ])('continues if %s', (_, facts) => expect(say('cutover', facts)).toBe(''));

  it.each([
    [/SOURCE_UNUSABLE.*connection refused/, factsOf(down, following)],
    [/SOURCE_UNUSABLE.*is a standby/, factsOf({ ...primary, isStandby: true }, following)],
    [/SOURCE_UNUSABLE.*superuser/, factsOf({ ...primary, isSuperuser: false }, following)],
    [/MOVE_REFUSED.*db2 does not stream/, factsOf(withSecond({ isStreaming: false }), following)],
    [/MOVE_REFUSED.*behind/, factsOf(withSecond({ lagBytes: 2 ** 30 }), following)],
    [/MOVE_REFUSED.*has been a primary since/, factsOf(primary, complete)],
    [/MOVE_REFUSED.*has been a primary since/, factsOf(primary, complete, 'ours')],
    [
      /MOVE_REFUSED.*has been a primary since/,
      factsOf({ ...primary, isStandby: true, position: '0/6000000' }, complete),
    ],
    [/SOURCE_UNSEEN/, factsOf(down, stopped)],
    [/SOURCE_UNSEEN/, factsOf(down, complete, 'ours')],
    [/MOVE_REFUSED.*Patroni/, factsOf({ ...primary, patroni: { isPaused: false, ignoredSlots: [] } }, following)],
    [/SOURCE_UNUSABLE.*not read/, { hosts: {}, followers: new Map() }],
    [/SOURCE_HAS_STANDBYS.*: 10.0.0.9$/, factsOf({ ...primary, standbys: ['cfha_dc1_db1', '10.0.0.9'] }, following)],
  ])('is refused with %s', (pattern, facts) => expect(say('cutover', facts)).toMatch(pattern));

  it('starts the timer of the archive only when the clients work again', () => {
    const spec = aSpec({ postgres: { ...aFile.postgres, source: { clone }, archive: { directory: '/srv/wal' } } });
    const ids = listMoveGoals({ ...aContext(spec), move: 'cutover' }).map(({ id }) => id);
    const wanted = ['archive/ready', 'region/writable', 'archive/timer'];
    expect(ids.filter((id) => wanted.includes(id))).toEqual(wanted);
  });

  it('stops the old server again if that is a primary again', () => {
    const goal = listMoveGoals({ ...context, move: 'cutover' }).find(({ id }) => id === 'move/stopped');
    expect([goal?.lacks(factsOf(primary, stopped)), goal?.lacks(factsOf(down, stopped))]).toEqual([
      ['10.77.0.50 runs'],
      [],
    ]);
  });
});

describe.each(['abort', 'follow'] as const)('%s, which may delete a copy,', (move) => {
  it.each([
    ['is down', factsOf(down, following)],
    ['was stopped by a cutover', factsOf(down, stopped)],
    ['is a standby', factsOf({ ...primary, isStandby: true }, stopped)],
  ])('is refused if the old server %s', (_, facts) =>
    expect(say(move, facts)).toMatch(/^(MOVE_REFUSED|SOURCE_UNUSABLE)/),
  );

  it('is allowed while the old server is the primary', () => expect(say(move, factsOf(primary, following))).toBe(''));
});

it('after going back, only the abort is allowed', () => {
  const facts = factsOf(primary, complete, 'ours');
  expect([say('abort', facts), say('follow', facts)]).toEqual(['', expect.stringMatching(/^MOVE_REFUSED/)]);
});

it.each([
  [[], /^MOVE_REFUSED.*would drop the slots/],
  [[{ name: 'cfha_dc1_db1' }, { name: 'cfha_dc1_db2' }], /^$/],
  [[{ type: 'physical' }], /^$/],
])('the nodes follow a running Patroni only if it ignores their slots: %j', (ignoredSlots, pattern) => {
  expect(say('follow', factsOf({ ...primary, patroni: { isPaused: false, ignoredSlots } }, following))).toMatch(
    pattern,
  );
});

it('the advice for Patroni keeps the slots that it ignores already', () => {
  const facts = factsOf({ ...primary, patroni: { isPaused: false, ignoredSlots: [{ type: 'logical' }] } }, following);
  expect(listMoveFindings({ ...context, move: 'follow' }, facts).map((one) => formatMessage(one).todo)).toEqual([
    expect.stringContaining('[{"type":"logical"},{"name":"cfha_dc1_db1"},{"name":"cfha_dc1_db2"}]'),
  ]);
});

it('the nodes do not follow a server that would keep their WAL without a limit', () => {
  expect(say('follow', factsOf({ ...primary, limitsSlots: false }, following))).toMatch(/^SLOTS_UNLIMITED/);
});

it('only a copy that cannot catch up is taken again', () => {
  const goal = listMoveGoals({ ...context, move: 'follow' }).at(-1);
  const copies = (changes: Parameters<typeof slot>[1]) =>
    goal
      ?.commands(factsOf(withSecond({ isStreaming: false, ...changes }), following))
      .flatMap(({ on, summary }) => (summary.startsWith('copy the server') ? on : []));
  expect([copies({}), copies({ isLost: true })]).toEqual([[], ['db2']]);
});

it('the status names the WAL that a broken stream retains', () => {
  const status = buildMoveStatus(following, withSecond({ isStreaming: false, retainedBytes: 3 * 2 ** 30 }));
  expect(formatMoveStatus('dc1', status)).toMatch(
    /db2 does not stream, and the old server keeps 3(\.0)? Gi?B.*\nTo do: let/,
  );
});
