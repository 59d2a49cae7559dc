// When a rejoin needs evidence or a base backup, how long a start waits for it, and what its steps contain.
import { describe, expect, it } from '@jest/globals';
import { exit, exitAfter, lookAgainAfter } from '../../../../../agent/decision.ts';
import {
  moveToBackgroundJob,
  monitorUnlessRejoining,
  startUnlessRejoining,
  stopAfterRejoinJob,
} from '../../../../../agent/rules/rejoin/rejoin-job.ts';
import {
  describeEvidence,
  judgeDivergence,
  removeEmptyTimelines,
  type DivergenceEvidence,
} from '../../../../../agent/rules/rejoin/divergence.ts';
import { needsStandbyDivergenceCheck } from '../../../../../agent/rules/rejoin/follow-failure.ts';
import { startFormerPrimary } from '../../../../../agent/rules/rejoin/former-primary.ts';
import {
  findCloneObstacle,
  mayNeedBaseBackup,
  needsDivergenceEvidence,
  prepareDataForStart,
} from '../../../../../agent/rules/rejoin/rejoin.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../../agent/steps.ts';
import {
  aCall,
  aNode,
  anAnswer,
  aSnapshot,
  aSnapshotOfEachState,
  diverged,
  history,
  sameHistory,
} from '../../pretend-region.ts';

type World = {
  readonly changes?: Partial<Snapshot>;
  readonly values?: Parameters<typeof aNode>[1];
  readonly given?: Record<string, string>;
  readonly isAlone?: boolean;
};

/** db1, stopped, beside the primary db2. */
function aContext({ changes = {}, values = {}, given = {}, isAlone = false }: World = {}) {
  const db2 = aNode('db2', { timeline: history }, isAlone ? {} : { role: 'Promoted' });
  const cluster = { nodes: { db1: aNode('db1', values), db2 }, quorate: true, fencing: true };
  const source = { bytes: 5, tablespaces: [], freeBytes: 1e12, obstacle: undefined };
  return { snapshot: aSnapshot({ source, cluster, ...changes }), call: aCall({ rejoin: 'rewind,clone', ...given }) };
}

const manual = { rejoin: 'manual' };
const gone = { ...sameHistory, walGone: 'removed' };

describe('evidence', () => {
  const isNeeded = (world: World, action = 'start') => {
    const { snapshot, call } = aContext(world);
    return needsDivergenceEvidence(action, snapshot, call);
  };

  it.each<[string, World]>([
    ['with a primary and a way to rejoin', {}],
    ['with one way', { given: { rejoin: 'clone' } }],
    ['with a consent, although no node is promoted', { isAlone: true, values: { rejoinConsent: 'rewind' } }],
    ['with a lock', { changes: { lock: true }, given: manual }],
    ['for the data of a rogue primary', { changes: { walTimeline: 2 }, given: manual }],
  ])('is needed by a start %s', (_, world) => expect(isNeeded(world)).toBe(true));

  it.each<[string, World]>([
    ['without a primary', { isAlone: true }],
    ['without a way to rejoin', { given: manual }],
    ['of a running server', { changes: { ...aSnapshotOfEachState.standby, lock: true } }],
    ['after an unfinished rewind', { changes: { rewinding: 'x', lock: true } }],
    ['without data', { changes: { missing: 'empty', lock: true } }],
    ['with a complete base backup', { changes: { copy: { whole: true, old: false }, lock: true } }],
  ])('is not needed by a start %s', (_, world) => expect(isNeeded(world)).toBe(false));

  it('is not needed by a stop', () => expect(isNeeded({ changes: { lock: true } }, 'stop')).toBe(false));
});

describe('the size of the primary', () => {
  const isAsked = (world: World) => {
    const { snapshot, call } = aContext(world);
    return mayNeedBaseBackup(snapshot, call);
  };
  const consent = { values: { rejoinConsent: 'clone' }, given: manual };

  it.each<[string, World]>([
    ['with an administrator’s consent', consent],
    ['without data', { changes: { missing: 'empty' } }],
    ['after an unfinished rewind', { changes: { rewinding: 'x' } }],
    ['for diverged data', { changes: { evidence: diverged } }],
    ['for WAL that the primary has removed', { changes: { evidence: gone } }],
  ])('is queried %s', (_, world) => expect(isAsked(world)).toBe(true));

  it.each<[string, World]>([
    ['for data that can follow', { changes: { evidence: sameHistory } }],
    ['where only a rewind is allowed', { changes: { missing: 'empty' }, given: { rejoin: 'rewind' } }],
    ['with a complete base backup', { ...consent, changes: { copy: { whole: true, old: false } } }],
    ['with an archive for the removed WAL', { changes: { evidence: gone }, given: { restore_command: 'x' } }],
  ])('is not queried %s', (_, world) => expect(isAsked(world)).toBe(false));

  it('is an obstacle if it is unknown, or too large', () => {
    expect(findCloneObstacle(aSnapshot())).toBe('the primary was not queried');
    expect(findCloneObstacle(aContext().snapshot)).toBeUndefined();
    const source = { bytes: 5, tablespaces: [], freeBytes: 0, obstacle: undefined };
    expect(findCloneObstacle(aSnapshot({ source }))).toContain('bytes are needed');
  });
});

describe('the data before a start', () => {
  const prepare = (world: World) => {
    const { snapshot, call } = aContext(world);
    return prepareDataForStart(snapshot, call);
  };
  const replaced = ['remove rejoin', 'put base backup in place', 'remove PGSQL.lock'];
  const copied = { do: 'take base backup', bytes: 5, from: 'db2' };
  const unknown: DivergenceEvidence = { verdict: 'unknown', because: 'x', sameSystem: true };

  it('are replaced by a complete base backup', () =>
    expect(prepare({ changes: { copy: { whole: true, old: false } } })?.steps.map(inWords)).toEqual(replaced));

  it('are copied from the primary, by whose consent it was', () => {
    expect(prepare({ changes: { missing: 'empty' } })?.steps[0]).toEqual(copied);
    const consent = { values: { rejoinConsent: 'clone' }, given: manual };
    expect(prepare({ ...consent, changes: { missing: 'empty' } })?.steps).toContainEqual({
      ...copied,
      byConsent: true,
    });
    expect(prepare({ changes: { missing: 'empty' }, isAlone: true })?.steps[0]).toEqual({ do: copied.do, bytes: 5 });
  });

  it('are copied without evidence only by a consent to a base backup alone', () => {
    const steps = (rejoinConsent: string, evidence = unknown) =>
      prepare({ changes: { evidence }, values: { rejoinConsent }, given: manual })?.steps.length ?? 0;
    expect([steps('clone') > 0, steps('rewind,clone') > 0]).toEqual([true, false]);
    expect(steps('clone', { verdict: 'unknown', because: 'x' })).toBe(0);
    expect(prepare({ changes: { evidence: unknown } })).toBeUndefined();
  });

  it('are preserved once before a base backup replaces them', () => {
    const first = (complete: boolean) =>
      prepare({
        changes: { evidence: diverged, preservedWal: { complete, rewound: false, noRewind: undefined } },
        given: { rejoin: 'clone' },
      })?.steps[0]?.do;
    expect([first(true), first(false)]).toEqual(['take base backup', 'preserve diverged WAL']);
  });

  it('are not copied without room, and the reason is reported', () => {
    const source = { bytes: 5, tablespaces: [], freeBytes: 1e12, obstacle: 'a mount point' };
    const because = { code: 'CLONE_IMPOSSIBLE', why: '/data is empty', because: 'a mount point' };
    expect(prepare({ changes: { missing: 'empty', source } })).toEqual({ steps: [], then: 'generic', because });
  });

  it('of an unfinished rewind are copied if that rewind is impossible, or not allowed', () => {
    const why = (noRewind: string | undefined, rejoin: string) =>
      prepare({
        changes: { rewinding: 'x', preservedWal: { complete: true, rewound: false, noRewind } },
        given: { rejoin },
      })?.because;
    const because = (text: string) => ({
      code: 'CLONING',
      why: `a rewind was started and did not finish: ${text}`,
      values: { lostBytes: null },
    });
    expect(why('no WAL', 'rewind,clone')).toEqual(because('no WAL'));
    expect(why(undefined, 'clone')).toEqual(because('the parameter rejoin no longer allows a rewind'));
  });
});

describe('a rejoin in the background', () => {
  const { snapshot, call } = aContext({ changes: { background: true } });
  const marks = [{ do: 'reload server' }] as const;
  const work = lookAgainAfter({ do: 'recover server' });
  const start = [...marks, { do: 'start rejoin' }];

  it('takes over work with its reason, and nothing else', () => {
    const because = { code: 'CLONING', why: 'x' } as const;
    expect(moveToBackgroundJob({ ...work, because }, marks, { snapshot, call })).toEqual({
      steps: start,
      then: 'look again',
      because,
    });
    expect(Object.keys(moveToBackgroundJob(work, marks, { snapshot, call }))).toEqual(['steps', 'then']);
    const pause = lookAgainAfter({ do: 'wait', ms: 1 });
    const end = exitAfter('success', work.steps);
    expect([
      moveToBackgroundJob(pause, marks, { snapshot, call }),
      moveToBackgroundJob(end, marks, { snapshot, call }),
    ]).toEqual([pause, end]);
    expect(
      moveToBackgroundJob({ ...work, steps: [...pause.steps, ...work.steps] }, marks, { snapshot, call }).steps,
    ).toEqual(start);
    expect(moveToBackgroundJob(work, marks, { snapshot: { ...snapshot, background: false }, call })).toBe(work);
  });

  it('that failed in this start ends it', () => {
    const because = { code: 'DATA_MISSING', directory: '/data', what: 'empty' } as const;
    const began = snapshot.nowMs + snapshot.remainingMs + 3000 - call.timeoutMs;
    const after = (atMs: number) =>
      moveToBackgroundJob(work, marks, { snapshot: { ...snapshot, job: { state: 'failed', because, atMs } }, call });
    expect([after(began), after(began - 1).then]).toEqual([{ steps: [], then: 'generic', because }, 'look again']);
  });

  it('has a start wait for 10 s, or a third of a shorter time-out', () => {
    const rule = startUnlessRejoining(() => exit('generic'));
    const at = (ms: number, timeout = 60_000) => {
      const waiting = aCall({}, { OCF_RESKEY_CRM_meta_timeout: `${timeout}` });
      const remainingMs = timeout - Math.min(3000, timeout / 10) - ms;
      return rule({ ...snapshot, job: { state: 'runs' }, remainingMs }, waiting);
    };
    const pause = lookAgainAfter({ do: 'wait', ms: 500, rereadsCib: true });
    expect([at(9999), at(10_000).because]).toEqual([pause, { code: 'NODE_REJOINING' }]);
    expect([at(5999, 18_000), at(6000, 18_000).then]).toEqual([pause, 'success']);
    expect(rule(snapshot, call).then).toBe('generic');
  });

  it('keeps the monitor successful while it runs, and ends before a stop', () => {
    const running = { ...snapshot, job: { state: 'runs' } } as const;
    const rule = monitorUnlessRejoining(() => exit('notRunning'));
    expect([rule(running, call).then, rule(snapshot, call).then]).toEqual(['success', 'notRunning']);
    expect(stopAfterRejoinJob(() => exit('success'))(running, call)).toEqual(lookAgainAfter({ do: 'end rejoin' }));
  });
});

describe('the check of a standby that does not follow', () => {
  it('needs a way to rejoin', () => {
    const missed = { dataStatus: 'DISCONNECT', status: 'HS:alone' } as const;
    const changes = { ...aSnapshotOfEachState.standby, session: { answer: anAnswer({ walReceiver: false }) } };
    const check = (rejoin: string) => {
      const { cluster } = aContext({ values: missed }).snapshot;
      return needsStandbyDivergenceCheck('monitor', { ...changes, cluster }, aCall({ rejoin }));
    };
    expect([check('rewind'), check('manual')]).toEqual([true, false]);
  });
});

describe('the start of a former primary', () => {
  const steps = {
    before: [{ do: 'make directories' }],
    start: [{ do: 'remove file', file: 'postmaster.pid' }, { do: 'start server' }],
  } as const;
  const start = (evidence: DivergenceEvidence, world: World = {}) => {
    const { snapshot, call } = aContext(world);
    return startFormerPrimary(steps, { ...snapshot, evidence }, call);
  };

  it('without evidence records that, after its preparations; evidence that may still come is waited for', () => {
    const decision = start({ verdict: 'unknown', because: 'x' });
    expect([decision.then, decision.steps.map(inWords)]).toEqual([
      'generic',
      ['make directories', 'set evidence of db1 to unknown x'],
    ]);
    expect(start({ verdict: 'unknown', because: 'x', passing: true }).then).toBe('look again');
  });

  it('isolates only the server if the data are a rogue’s and there is no primary', () => {
    const rogue = { lock: true, rogueLock: true };
    expect(start({ verdict: 'no primary', because: 'x' }, { changes: rogue, isAlone: true }).steps).toEqual([
      { do: 'make directories' },
      { do: 'remove file', file: 'postmaster.pid' },
      { do: 'start server', isolated: true },
    ]);
  });
});

describe('the comparison of histories', () => {
  const systemId = '7';
  const ancestors = [
    { timeline: 1, until: 0x2000000n },
    { timeline: 2, until: 0x3000000n },
  ];
  const local = { systemId, timeline: 3, end: 0x3000000n, ancestors };
  const primary = { answers: { ...local, end: 0x4000000n }, inRecovery: false };

  it('ignores last timelines without WAL', () => {
    expect(removeEmptyTimelines(local)).toEqual({ ...local, timeline: 2, ancestors: ancestors.slice(0, 1) });
    expect(removeEmptyTimelines({ ...local, end: 0x3000001n })).toEqual({ ...local, end: 0x3000001n });
    expect(removeEmptyTimelines({ ...local, end: 0x2000000n })).toMatchObject({ timeline: 1, ancestors: [] });
    expect(removeEmptyTimelines({ ...local, ancestors: [] })).toEqual({ ...local, ancestors: [] });
  });

  it('finds no primary in a silent server or a standby', () => {
    expect(judgeDivergence({ local, other: { silent: 'x' } }, 'same', false)).toEqual({
      verdict: 'no primary',
      because: 'x',
    });
    const standby = { ...primary, inRecovery: true };
    const because = 'the server at master_ip is a standby';
    expect(judgeDivergence({ local, other: standby }, 'same', false)).toEqual({ verdict: 'no primary', because });
  });

  it('finds the same history, with or without equal bytes', () => {
    const same = { verdict: 'same history', timeline: 3, end: '0/3000000', primary: 'timeline 3 at 0/4000000' };
    const judge = (bytes: 'same' | 'not there', restarts: boolean) =>
      judgeDivergence({ local, other: primary }, bytes, restarts);
    expect([judge('same', false), judge('same', true), judge('not there', false)]).toEqual([
      { ...same, bytes: true },
      { ...same, bytes: true },
      { ...same, bytes: false },
    ]);
    expect(judge('not there', true)).toMatchObject({ verdict: 'unknown' });
    const text =
      'the WAL here ends at 0/3000000 on timeline 3, and the primary (timeline 3 at 0/4000000) has all of it';
    expect([describeEvidence(judge('same', false)), describeEvidence(judge('not there', false))]).toEqual([
      `${text}, byte for byte`,
      text,
    ]);
  });

  it('names the timeline of the first WAL that only this node has', () => {
    const other = { answers: { systemId, timeline: 1, end: 0x2000000n, ancestors: [] }, inRecovery: false };
    expect(judgeDivergence({ local: { ...local, end: 0x3500000n }, other }, 'same', false)).toMatchObject({
      verdict: 'diverged',
      timeline: 2,
      fork: '0/2000000',
    });
  });
});
