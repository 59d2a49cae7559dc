import { describe, expect, it } from '@jest/globals';
import type { Action } from '../../../../../agent/decide.ts';
import { runAction } from '../../../../../agent/loop.ts';
import { awaitDemotionWal, publishHandover } from '../../../../../agent/rules/election/handover.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import type { AgentCall } from '../../../../../agent/invocation.ts';
import type { ServerStatus } from '../../../../../lib/postgres/server/queries.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import { aCall, aNode, anAnswer, aSnapshot, aSnapshotOfEachState, PretendRegion } from '../../pretend-region.ts';

const call = aCall({ demote_to: 'standby' });
const end = '0000000003000000';
const gone = { online: false, inMembership: false, expected: 'down' } as const;

async function play(
  action: Action,
  with_: AgentCall,
  snapshot: Snapshot,
): Promise<{ region: PretendRegion; exit: string }> {
  const region = new PretendRegion(snapshot);
  const { exit } = await runAction(action, with_, region);
  return { region, exit };
}

/** db1 is to be promoted; db2 was the primary and has ended at `end`. */
function aPromotion(answer: Partial<ServerStatus>, peer: Partial<ClusterNode> = {}): Snapshot {
  const own = aNode('db1', { score: '100', dataStatus: 'STREAMING|ASYNC' });
  const other = aNode('db2', { handover: end, score: '-INFINITY', status: 'HS:alone' }, peer);
  return aSnapshot({
    postmaster: { pid: 4711, status: 'ready' },
    session: { answer: anAnswer(answer) },
    standbySignal: true,
    cluster: { nodes: { db1: own, db2: other }, quorate: true, fencing: true },
  });
}

describe('a demotion to a standby', () => {
  it('writes out what it can while clients work, and publishes where its WAL ended', async () => {
    const { region } = await play('demote', call, aSnapshotOfEachState.primary);
    expect(region.story[0]).toBe('checkpoint');
    expect(region.story).toContain(`set handover of db1 to ${end}`);
    expect(region.story.indexOf(`set handover of db1 to ${end}`)).toBeLessThan(
      region.story.indexOf('start server (unattended)'),
    );
  });

  it('is as pgsql’s with demote_to=stopped', async () => {
    const { region } = await play('demote', aCall(), aSnapshotOfEachState.primary);
    expect(region.story.filter((line) => /handover|checkpoint/.test(line))).toEqual([]);
  });
});

describe('a promotion after a demotion', () => {
  it('follows when the shutdown checkpoint was replayed', async () => {
    const { region, exit } = await play('promote', call, aPromotion({ replayed: 0x3000078n }));
    expect(exit).toBe('success');
    expect(region.story).toContain('promote server');
  });

  it('is refused when it never comes, and hands the old primary the promotion', async () => {
    const { region, exit } = await play('promote', call, aPromotion({ received: 0x2fff000n, replayed: 0x2fff000n }));
    expect(exit).toBe('generic');
    expect(region.reasons.at(-1)?.code).toBe('HANDOVER_INCOMPLETE');
    expect(region.story).toEqual(['set score of db1 to -INFINITY', 'set score of db2 to 1000']);
    expect(region.now.remainingMs).toBeGreaterThan(50_000); // clients wait: it is not hoped for long
  });

  it.each([
    ['4096', 'success'],
    ['all', 'success'],
    ['4095', 'generic'],
  ])(
    'without the end is promoted only if an administrator accepts the loss: %s of 4096 bytes',
    async (acceptLoss, exit) => {
      const found = aPromotion({ received: 0x2fff000n, replayed: 0x2fff000n });
      const db1 = aNode('db1', { score: '100', dataStatus: 'STREAMING|ASYNC', acceptLoss });
      const nodes = { ...found.cluster?.nodes, db1 };
      const told = { ...found, cluster: { nodes, quorate: true, fencing: true } };
      expect((await play('promote', call, told)).exit).toBe(exit);
    },
  );

  it('follows when it was received and is not replayed yet: a promotion replays what is there', async () => {
    const { exit } = await play('promote', call, aPromotion({ received: 0x3000078n, replayed: 0x2fff000n }));
    expect(exit).toBe('success');
  });

  it('does not take the end of a page for the end of the record', async () => {
    const { exit } = await play('promote', call, aPromotion({ received: 0x3002000n, replayed: 0x2fff000n }));
    expect(exit).toBe('generic');
  });

  it('compares with online nodes only: an offline one cannot continue as the primary', async () => {
    const { exit } = await play('promote', call, aPromotion({ replayed: 0x2fff000n }, gone));
    expect(exit).toBe('success');
  });
});

describe('the end that a former primary publishes', () => {
  const published = (changes: Partial<Snapshot>) => publishHandover(aSnapshot(changes), call);
  const set = (value: string | undefined) => [{ do: 'set attribute', node: 'db1', key: 'handover', value }];

  it('is that of a clean shutdown only', () => {
    expect(published({ cleanShutdown: true, shutdownAt: 0x3000000n })).toEqual(set(end));
    expect(published({ cleanShutdown: false, shutdownAt: 0x3000000n })).toEqual([]);
  });

  it('replaces an old one after a crash', () => {
    const nodes = { db1: aNode('db1', { handover: end }) };
    const cluster = { nodes, quorate: true, fencing: true };
    expect(published({ cleanShutdown: false, shutdownAt: 0x3000000n, cluster })).toEqual(set(undefined));
  });
});

describe('a promotion that lacks the end', () => {
  const wait = { steps: [{ do: 'wait', ms: 50 }], then: 'look again' };
  const decide = (remainingMs: number, timeoutMs = 60_000, answer: Partial<ServerStatus> = {}) => {
    const short = anAnswer({ received: 0x2fff000n, replayed: 0x2fff000n, ...answer });
    const as = aCall({}, { OCF_RESKEY_CRM_meta_timeout: `${timeoutMs}` });
    return awaitDemotionWal(short, { ...aPromotion({}), remainingMs }, as);
  };

  it('waits for less than 5 s, or half of a shorter time-out, while 3 s remain to refuse', () => {
    expect([decide(52_001), decide(4001, 10_000), decide(3001, 5500)]).toEqual([wait, wait, wait]);
    const decided = [decide(52_000), decide(4000, 10_000), decide(3000, 5500)];
    expect(decided.map((decision) => decision?.then)).toEqual(['generic', 'generic', 'generic']);
  });

  it('names the position that it has', () => {
    const refused = { code: 'HANDOVER_INCOMPLETE', node: 'db2', end };
    expect(decide(50_000)?.because).toEqual({ ...refused, position: '0000000002FFF000' });
    expect(decide(50_000, 60_000, { replayed: undefined })?.because).toEqual({ ...refused, position: '' });
  });
});
