// A silent archive delays neither a promotion nor a start.
import { describe, expect, it } from '@jest/globals';
import type { AgentCall } from '../../../../../agent/invocation.ts';
import {
  awaitStart,
  isArchiveUnresponsive,
  restartWithoutArchive,
} from '../../../../../agent/rules/settings/recovery-archive.ts';
import { runAction } from '../../../../../agent/loop.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../../agent/steps.ts';
import { aCall, aNode, aSnapshotOfEachState, PretendRegion } from '../../pretend-region.ts';

const nodes = {
  db1: aNode('db1', { score: '1000' }),
  db2: aNode('db2', { score: '100', dataStatus: 'STREAMING|ASYNC' }),
};
const cluster = { nodes, quorate: true, fencing: true };
const standby: Snapshot = { ...aSnapshotOfEachState.standby, cluster };
const starting: Snapshot = { ...aSnapshotOfEachState.starting, cluster };
const restarted = ['stop server (fast for 15 s)', 'start server (without the archive)'];

type Played = { readonly killAfter?: number; readonly call?: AgentCall };

async function play(
  action: 'promote' | 'start',
  found: Snapshot,
  { killAfter = Infinity, call = aCall() }: Played = {},
) {
  const region = new PretendRegion(found);
  region.killAfter = killAfter;
  const end = await runAction(action, call, region).catch(() => undefined);
  return {
    region,
    exit: end?.exit,
    story: region.story.filter((line) => !/^(set|delete|write|include|take)/.test(line)),
  };
}

describe('promote', () => {
  it('restarts a server without its archive that has been at one file for 5 s, and promotes it', async () => {
    const { exit, story, region } = await play('promote', { ...standby, restoringMs: 5000 });
    expect([exit, story]).toEqual(['success', [...restarted, 'promote server']]);
    expect(region.reasons).toContainEqual({ code: 'ARCHIVE_SILENT', seconds: 5 });
    expect(region.story.indexOf(restarted[0] ?? '')).toBeGreaterThan(region.story.indexOf('write PGSQL.lock'));
  });

  it('continues if the archive turns out to be silent after the promotion was ordered', async () => {
    const region = new PretendRegion({ ...standby, restoringMs: 100 });
    const act = region.act;
    region.act = (step) => {
      const hangs = step.do === 'promote server' && !region.story.includes('promote server');
      if (!hangs) return act(step);
      region.story.push('promote server');
      region.now = { ...region.now, restoringMs: 5100 };
      return Promise.resolve(undefined);
    };
    expect((await runAction('promote', aCall(), region)).exit).toBe('success');
    const servers = region.story.filter((line) => line.includes('server'));
    expect(servers).toEqual(['promote server', ...restarted, 'promote server']);
  });

  it.each([
    ['a command that has just started', { restoringMs: 4900 }, {}],
    ['no command', { restoringMs: undefined }, {}],
    ['beyond recovery, where recovery_end_command runs', { restoringMs: 60_000, standbySignal: false }, {}],
    ['a promotion by a restart, which asks no archive', { restoringMs: 60_000 }, { restart_on_promote: 'true' }],
  ])('leaves it as it is: %s', async (_, found, parameters) => {
    const { story } = await play('promote', { ...standby, ...found }, { call: aCall(parameters) });
    expect(story).not.toContain(restarted[1]);
  });

  it('after a kill at any step the server is one that Pacemaker can stop, start and promote', async () => {
    for (let killAfter = 0; killAfter < 6; killAfter++) {
      const { region } = await play('promote', { ...standby, restoringMs: 60_000 }, { killAfter });
      region.killAfter = Infinity;
      for (const action of ['demote', 'stop', 'start', 'promote'] as const) {
        region.now = { ...region.now, remainingMs: 57_000 };
        if (action === 'start') region.now = { ...region.now, lock: false };
        expect([killAfter, action, (await runAction(action, aCall(), region)).exit]).toEqual([
          killAfter,
          action,
          'success',
        ]);
      }
    }
  });
});

describe('start', () => {
  const late = { restoringMs: 25_000, remainingMs: 29_000 };

  it('of a server whose archive is silent for half of the time continues without it', async () => {
    const { exit, story } = await play('start', { ...starting, ...late });
    expect([exit, story]).toEqual(['success', restarted]);
  });

  it.each([
    ['while there is time', { restoringMs: 25_000, remainingMs: 40_000 }],
    ['as long as files come', { restoringMs: 9_900, remainingMs: 20_000 }],
    ['while there is no command', { restoringMs: undefined, remainingMs: 20_000 }],
  ])('waits: %s', (_, found) => {
    expect(restartWithoutArchive('start', { ...starting, ...found }, aCall())).toBeUndefined();
  });

  it('is the same in rep_mode=slave', async () => {
    const slave = aCall({ rep_mode: 'slave' }, { OCF_RESKEY_CRM_meta_promotable: 'false' });
    expect((await play('start', { ...starting, ...late }, { call: slave })).story).toEqual(restarted);
  });
});

it('the bounds fit into short time-outs', () => {
  const call = aCall({}, { OCF_RESKEY_CRM_meta_timeout: '12000' });
  expect(isArchiveUnresponsive('promote', { restoringMs: 3000, remainingMs: 9000 }, call)).toBe(true);
  expect(isArchiveUnresponsive('start', { restoringMs: 3000, remainingMs: 6000 }, call)).toBe(true);
  expect(inWords({ do: 'start server', unattended: true })).toBe('start server (unattended)');
});

it('a start leaves one file 10 s, or a quarter of a shorter time-out', () => {
  const isSilent = (restoringMs: number, timeout = 60_000) => {
    const call = aCall({}, { OCF_RESKEY_CRM_meta_timeout: `${timeout}` });
    return isArchiveUnresponsive('start', { restoringMs, remainingMs: 0 }, call);
  };
  expect([isSilent(9999), isSilent(10_000), isSilent(2999, 12_000), isSilent(3000, 12_000)]).toEqual([
    false,
    true,
    false,
    true,
  ]);
});

it('the restart without the archive records for how many seconds it was silent', () => {
  const found = { ...standby, restoringMs: 1_000_400 };
  expect(restartWithoutArchive('promote', found, aCall())?.because).toEqual({ code: 'ARCHIVE_SILENT', seconds: 1000 });
});

it('a start that runs out of time names the state of the server', () => {
  const state = (postmaster: Snapshot['postmaster']) =>
    awaitStart({ ...starting, postmaster, remainingMs: 100 }, aCall()).because;
  expect(state({ pid: 1, status: 'starting' })).toMatchObject({ code: 'SERVER_SILENT', state: 'starting' });
  expect(state({ pid: 1, status: undefined })).toMatchObject({ code: 'SERVER_SILENT', state: 'not ready' });
});
