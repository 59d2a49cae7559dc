import { describe, expect, it } from '@jest/globals';
import { putIntoStandby } from '../../../../operate/roles/standby.ts';
import { createSwitchoverCommand } from '../../../../operate/roles/switchover/switchover.ts';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { aView, play, primary, standby, withNode } from './pretend-view.ts';

const verb = createSwitchoverCommand({ to: undefined, force: true, blockers: [] });

const obstacle = 'REPLAY_PAUSED: replay is paused on this standby';
const hindered = standby('db2', { attributes: { 'pg-data-status': 'STREAMING|ASYNC', 'pg-obstacle': obstacle } });

const switched = (data = 'STREAMING|ASYNC'): View =>
  aView({
    nodes: [
      standby('db1', { attributes: { 'pg-data-status': data, 'pg-handover': '0000000003000000' } }),
      primary('db2', { attributes: { 'pg-status': 'PRI', 'pg-master-baseline': '0000000003000078' } }),
    ],
  });

describe('cfha switchover, before', () => {
  it('says what happens and how long clients wait', () => {
    expect(verb.plan(aView())).toMatchObject({
      plan: { length: 5 },
      wait: expect.stringContaining('two seconds'),
    });
  });

  it('has nothing to do for the primary itself', () => {
    expect(createSwitchoverCommand({ to: 'db1', force: true, blockers: [] }).plan(aView())).toEqual({
      nothing: 'db1 is the primary already',
    });
  });

  it.each([
    ['no primary', aView({ nodes: [standby('db1'), standby('db2')] }), /no primary/],
    ['maintenance mode', aView({ maintenance: true }), /maintenance/],
    ['no quorum', aView({ quorate: false }), /quorum/],
    [
      'a standby that does not stream',
      aView({ nodes: [primary('db1'), standby('db2', { attributes: { 'pg-data-status': 'DISCONNECT' } })] }),
      /stream/,
    ],
    ['a standby whose replay is paused', aView({ nodes: [primary('db1'), hindered] }), /replay is paused/],
    [
      'a node that is off',
      aView({ nodes: [primary('db1'), standby('db2', { online: false, role: undefined })] }),
      /online/,
    ],
    ['a node in standby', aView({ nodes: [primary('db1'), standby('db2', { standby: true })] }), /standby/],
    ['a node where it failed', aView({ nodes: [primary('db1'), standby('db2', { failures: 1 })] }), /failed/],
    [
      'a preference, which could outweigh the target',
      aView({ bans: [{ id: 'mine', node: 'db1', bans: false, avoids: false }] }),
      /mine/,
    ],
    ['constraints of others', aView({ bans: [{ id: 'cli-ban', node: 'db2', bans: true, avoids: true }] }), /cli-ban/],
  ])('refuses with %s, and says what to do', (_, view, because) => {
    const plan = verb.plan(view);
    expect(plan).toMatchObject({ refused: expect.stringMatching(because), todo: expect.stringMatching(/./) });
  });

  it('refuses if a consumer would find no slot, unless that is accepted', () => {
    const plan = (command: typeof verb, attributes: Readonly<Record<string, string>>) => {
      const db1 = primary('db1', { attributes: { 'pg-consumer-slots': 'feed other' } });
      const db2 = standby('db2', { attributes: { 'pg-data-status': 'STREAMING|ASYNC', ...attributes } });
      return JSON.stringify(command.plan(aView({ nodes: [db1, db2] })));
    };
    const careful = createSwitchoverCommand({ to: undefined, force: false, blockers: [] });
    expect(plan(careful, { 'pg-synchronised-slots': 'other' })).toMatch(
      /"refused".*db2 cannot get the replication slots feed,/,
    );
    expect(plan(careful, { 'pg-synchronised-slots': 'feed other' })).toMatch(/feed, other move to the new primary"/);
    expect(plan(careful, { 'pg-wal-sources': 'db1 db2' })).toMatch(
      /feed, other move to the new primary, which restarts/,
    );
    expect(plan(createSwitchoverCommand({ to: undefined, force: true, blockers: [] }), {})).toMatch(
      /"plan".*feed, other stay behind/,
    );
    expect(plan(putIntoStandby('db1'), {})).toMatch(/"refused".*db2 cannot get the replication slots/);
  });

  it('takes its own constraint, left by one that was killed, for its own', () => {
    expect(
      verb.plan(aView({ bans: [{ id: 'cfha-switchover', node: 'db1', bans: true, avoids: true }] })),
    ).toHaveProperty('plan');
  });
});

describe('cfha switchover', () => {
  it('waits for the promotion, removes its constraint, waits for the old primary, and proves', () => {
    const stages = [aView(), switched('DISCONNECT'), switched('DISCONNECT'), switched()];
    const { marks, end } = play(verb, aView(), { act: (_, view) => view, time: () => stages.shift() ?? switched() });
    expect(marks).toEqual(['begin', 'end']);
    expect(end).toMatchObject({ code: 0, record: { from: 'db1', to: 'db2', proven: true } });
  });

  it('claims no proof where there is none', () => {
    const unproven = withNode(switched(), standby('db1'));
    const { end } = play(verb, aView(), { act: () => unproven });
    expect(end).toMatchObject({ code: 3, record: { proven: false } });
  });

  it('is cancelled when the promotion fails: the old primary continues, the constraint is gone', () => {
    const failed = aView({ nodes: [standby('db1'), standby('db2', { failures: 1 })] });
    const { marks, end } = play(verb, aView(), { act: (mark) => (mark === 'begin' ? failed : aView()) });
    expect(marks).toEqual(['begin', 'end']);
    expect(end).toMatchObject({
      code: 1,
      says: [expect.stringContaining('db1 is the primary as before'), expect.anything()],
    });
  });

  it.each([0, 1, 2, 3, 10])('leaves no constraint behind when it is interrupted after %i looks', (stopAfter) => {
    const { marks, end } = play(verb, aView(), { act: (_, view) => view, stopAfter });
    expect(marks.filter((mark) => mark === 'begin')).toHaveLength(marks.filter((mark) => mark === 'end').length);
    expect(end?.code).toBe(1);
  });

  it('gives up in time when nothing happens, without its constraint', () => {
    const { marks, end } = play(verb, aView(), { act: (_, view) => view });
    expect([marks, end?.code]).toEqual([['begin', 'end'], 1]);
  });

  it('says when there is no primary in the end', () => {
    const none = aView({ nodes: [standby('db1'), standby('db2', { failures: 1 })] });
    expect(play(verb, aView(), { act: () => none }).end?.says[0]).toBe('there is no primary');
  });

  it('lets its constraint end by itself, for the promoted role alone', () => {
    const move = verb.next(aView(), { before: aView(), done: [], sinceMs: 0, quietMs: 0, nowMs: 0, stopping: false });
    const xml = move.do === 'run' ? move.argv.join(' ') : '';
    expect(xml).toContain('role="Promoted"');
    expect(xml).toContain('operation="lt" end="1970-01-01 00:10:00Z"');
  });

  it('calls the role Master for Pacemaker 2.0, which ignores a rule with the role Promoted', () => {
    const before = aView({ featureSet: '3.6.1' });
    const move = verb.next(before, { before, done: [], sinceMs: 0, quietMs: 0, nowMs: 0, stopping: false });
    expect(move.do === 'run' && move.argv.join(' ')).toContain('role="Master"');
  });
});

describe('cfha switchover with three nodes', () => {
  const three = aView({ nodes: [primary('db1'), standby('db2'), standby('db3')] });
  const toThird = createSwitchoverCommand({ to: 'db3', force: true, blockers: [] });

  it('permits only the named node for 30 s, so that a third one can take over if that node or cfha dies', () => {
    const progress = { before: three, done: ['begin'], sinceMs: 0, quietMs: 0, nowMs: 0, stopping: false };
    const step = toThird.next(three, progress);
    expect(step.do === 'run' && step.argv.join(' ')).toMatch(/operation="ne" value="db3".*end="1970-01-01 00:00:30Z"/);
  });

  it.each([
    ['db3', 3],
    ['db2', 1],
  ])('removes both constraints as soon as %s is promoted', (winner, code) => {
    const nodes = ['db1', 'db2', 'db3'].map((name) => (name === winner ? primary : standby)(name));
    const { marks, end } = play(toThird, three, { act: (mark) => (mark === 'begin' ? three : aView({ nodes })) });
    expect([marks, end?.code]).toEqual([['begin', 'reserve', 'release', 'end'], code]);
  });

  it('refuses an asynchronous standby in mode sync, unless the old primary will run for a comparison', () => {
    const plan = (more: Record<string, string>) =>
      toThird.plan({ ...three, parameters: { rep_mode: 'sync', ...more } });
    expect(plan({})).toMatchObject({ refused: expect.stringContaining('db3 is not a synchronous standby') });
    expect(plan({ demote_to: 'standby' })).toHaveProperty('plan');
  });

  it('names the node that was promoted after a cancellation', () => {
    const failed = standby('db3', { failures: 1 });
    const act = (mark: string) =>
      aView({ nodes: [standby('db1'), (mark === 'end' ? primary : standby)('db2'), failed] });
    expect(play(toThird, three, { act }).end).toMatchObject({
      code: 1,
      says: ['db2 was promoted instead of db3', expect.anything()],
    });
  });
});
