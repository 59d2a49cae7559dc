// Evidence about the data of a former primary decides whether it is started.
import { describe, expect, it } from '@jest/globals';
import { runAction, type ActionResult } from '../../../../../agent/loop.ts';
import type { DivergenceEvidence } from '../../../../../agent/rules/rejoin/divergence.ts';
import { aCall, aNode, aSnapshot, diverged, foreign, PretendRegion } from '../../pretend-region.ts';

const same: DivergenceEvidence = {
  verdict: 'same history',
  timeline: 1,
  end: '0/3000000',
  primary: 'timeline 2 at 0/3000100',
  bytes: true,
};
const noPrimary: DivergenceEvidence = { verdict: 'no primary', because: 'no answer in time' };
const unknown: DivergenceEvidence = { verdict: 'unknown', because: 'pg_waldump is not there' };

it('a former primary with the same history keeps its unarchived WAL before it starts', async () => {
  const cluster = {
    nodes: { db1: aNode('db1'), db2: aNode('db2', {}, { role: 'Promoted' }) },
    quorate: true,
    fencing: true,
  };
  const region = new PretendRegion(aSnapshot({ lock: true, evidence: same, cluster, unarchivedWal: true }));
  expect((await runAction('start', aCall(), region)).exit).toBe('success');
  expect(region.story[0]).toBe('keep unarchived WAL');
});

async function start(evidence: DivergenceEvidence | undefined, promoted?: 'db2') {
  const db2 = aNode('db2', {}, promoted === undefined ? {} : { role: 'Promoted' });
  const cluster = { nodes: { db1: aNode('db1'), db2 }, quorate: true, fencing: true };
  const region = new PretendRegion(aSnapshot({ lock: true, evidence, cluster }));
  const end = await runAction('start', aCall(), region);
  const started = region.story.includes('start server');
  // The lock is only ever removed by a start that continues.
  expect(region.story.includes('remove PGSQL.lock')).toBe(started);
  expect(region.now.lock).toBe(!started);
  return { started, end, told: region.reasons.map(({ code }) => code) };
}

const withRewind = aCall({ rejoin: 'rewind' });

async function rewinding(killAfter = Infinity, evidence: DivergenceEvidence = { ...diverged, crashed: true }) {
  const nodes = { db1: aNode('db1'), db2: aNode('db2', {}, { role: 'Promoted' }) };
  const region = new PretendRegion(
    aSnapshot({ lock: true, evidence, cluster: { nodes, quorate: true, fencing: true } }),
  );
  region.killAfter = killAfter;
  const end = await runAction('start', withRewind, region).catch((): ActionResult => ({ exit: 'generic' }));
  return { region, end };
}

describe('a start with a lock', () => {
  it('continues if the primary has all WAL of this node, and reports the evidence', async () => {
    expect(await start(same, 'db2')).toMatchObject({ started: true, end: { exit: 'success' }, told: ['UNLOCKED'] });
  });

  it('continues as a candidate without a primary', async () => {
    expect(await start(noPrimary)).toMatchObject({ started: true, end: { exit: 'success' } });
  });

  it('waits, and is refused, where one is promoted and does not answer', async () => {
    expect(await start(noPrimary, 'db2')).toMatchObject({
      started: false,
      end: { exit: 'generic', because: { code: 'FORMER_PRIMARY_LOCKED' } },
    });
  });

  it.each([
    ['there is more here than there', diverged, 'generic', 'DIVERGED'],
    ['it is another system', foreign, 'installed', 'FOREIGN_DATA'],
    ['something cannot be read', unknown, 'generic', 'FORMER_PRIMARY_LOCKED'],
    ['the data of this node were not compared', undefined, 'generic', 'FORMER_PRIMARY_LOCKED'],
  ] as const)('is refused where %s', async (_, evidence, exit, code) => {
    expect(await start(evidence, 'db2')).toMatchObject({ started: false, end: { exit, because: { code } } });
  });

  it('with rejoin=rewind keeps what is here only, up to its end, rewinds, finds the same history, and starts', async () => {
    const { region, end } = await rewinding();
    const told = [
      'recover server',
      'preserve diverged WAL in kept/1-0_3000000',
      'write rejoin',
      'rewind',
      'remove rejoin',
    ];
    expect(region.story.slice(0, 5)).toEqual(told);
    expect(region.story).toContain('remove PGSQL.lock');
    expect(end.exit).toBe('success');
  });

  it('killed after any step and called again, ends the same, and never starts what is half rewound', async () => {
    const whole = await rewinding();
    for (let n = 0; n < whole.region.story.length; n++) {
      const { region } = await rewinding(n);
      const marked = region.now.rewinding !== undefined;
      expect(marked && region.now.postmaster !== undefined).toBe(false);
      region.killAfter = Infinity;
      expect((await runAction('start', withRewind, region)).exit).toBe('success');
      expect(region.now.rewinding).toBeUndefined();
      expect(region.now.lock).toBe(false);
    }
  });

  it('recovers a crashed one first, even if something was kept of it for a copy', async () => {
    const nodes = { db1: aNode('db1'), db2: aNode('db2', {}, { role: 'Promoted' }) };
    const region = new PretendRegion({
      ...aSnapshot({ lock: true, evidence: { ...diverged, crashed: true } }),
      preservedWal: { complete: true, rewound: false, noRewind: undefined },
      cluster: { nodes, quorate: true, fencing: true },
    });
    await runAction('start', withRewind, region);
    expect(region.story.slice(0, 2)).toEqual(['recover server', 'preserve diverged WAL in kept/1-0_3000000']);
  });

  it('is refused after a rewind that did not end, if rewinding is not allowed any more', async () => {
    const { region } = await rewinding(3);
    region.killAfter = Infinity;
    expect(region.now.rewinding).toBe('1-0_3000000');
    expect(await runAction('start', aCall(), region)).toMatchObject({
      exit: 'generic',
      because: { code: 'REWIND_UNFINISHED' },
    });
  });

  it('is refused where no rewind can tell what differs', async () => {
    const { story, end } = await rewinding(Infinity, { ...diverged, rewindable: false }).then(
      ({ region, end: last }) => ({ story: region.story, end: last }),
    );
    expect(story).not.toContain('rewind');
    expect(end).toMatchObject({ exit: 'generic', because: { code: 'DIVERGED' } });
  });

  it('puts the advice where Pacemaker does not cut it off', async () => {
    const { end } = await start(diverged, 'db2');
    expect(end.because).toMatchObject({ bytes: '1024', fork: '0/3000000', end: '0/3000400' });
  });
});
