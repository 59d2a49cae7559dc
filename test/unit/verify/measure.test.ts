import { describe, expect, it, test } from '@jest/globals';
import { findFailoverPhases, parseJournal, selectPhaseLines } from '../../../verify/measure/phases.ts';
import { findWriteOverlap, listWritableSpans } from '../../../verify/measure/writable-spans.ts';
import {
  summarizeWrites,
  classifyWriteError,
  countAcknowledgedPerSecond,
  type Write,
} from '../../../verify/measure/writes.ts';

const write = (n: number, atMs: number, outcome: Write['outcome'] = 'acknowledged'): Write => ({ n, atMs, outcome });

describe('the client’s writes', () => {
  const written = {
    writes: [
      write(1, 20),
      write(2, 40),
      write(3, 60, 'uncertain'),
      write(4, 80, 'failed'),
      write(5, 4040),
      write(6, 4060),
    ],
    present: new Map([
      [1, 1],
      [3, 1],
      [5, 2],
      [6, 1],
    ]),
    beganMs: 0,
    endedMs: 4100,
  };

  it('are counted as lost, duplicated or uncertain', () => {
    expect(summarizeWrites(written)).toMatchObject({
      acknowledged: 4,
      failed: 1,
      uncertain: 1,
      uncertainKept: 1,
      lost: 1,
      lostNumbers: [2],
      duplicated: 1,
      longestGap: 4,
      gaps: [{ at: 0.04, seconds: 4 }],
    });
  });

  it('are not counted as lost if the table could not be read', () => {
    expect(summarizeWrites({ ...written, present: undefined }).lost).toBeUndefined();
  });

  it('are counted for each second', () => expect(countAcknowledgedPerSecond(written)).toEqual([2, 0, 0, 0, 2]));

  test.each([
    ['23505', 'failed'], // unique_violation: the server rolled back
    ['53100', 'failed'], // disk_full
    ['57P01', 'uncertain'], // admin_shutdown: a waiting commit may be on the disk
    ['08006', 'uncertain'],
    ['ECONNRESET', 'uncertain'],
    ['EPIPE', 'uncertain'], // five letters, but not an SQLSTATE
    [undefined, 'uncertain'],
  ])('%s is %s', (code, outcome) => expect(classifyWriteError(code)).toBe(outcome));
});

describe('two writable servers', () => {
  const answer = (node: string, atMs: number, writable = true) => ({ node, atMs, writable });

  it('are found if one accepts writes before and after the other one', () => {
    const overlap = findWriteOverlap([answer('db1', 0), answer('db2', 100), answer('db1', 200)]);
    expect(overlap).toEqual({ nodes: ['db1', 'db2'], atMs: 100 });
  });

  it('are not reported for a failover, with or without a failback', () => {
    expect(
      findWriteOverlap([answer('db1', 0), answer('db1', 200), answer('db2', 5000), answer('db2', 5200)]),
    ).toBeUndefined();
    const back = [
      answer('db1', 0),
      answer('db1', 100, false),
      answer('db2', 5000),
      answer('db2', 5100, false),
      answer('db1', 9000),
    ];
    expect(findWriteOverlap(back)).toBeUndefined();
  });

  it('have spans of time for the timeline', () => {
    expect(listWritableSpans([answer('db1', 0), answer('db1', 250), answer('db2', 400), answer('db1', 9000)])).toEqual([
      { node: 'db1', fromMs: 0, toMs: 250 },
      { node: 'db2', fromMs: 400, toMs: 400 },
      { node: 'db1', fromMs: 9000, toMs: 9000 },
    ]);
  });
});

/** Journals of a testbed of Debian 12, Pacemaker 2.1.5. */
const db1 = `1795617065.752868 db1 pacemaker-schedulerd[63]:  notice: Actions: Move       pgvip            (                 db1 -> db2 )
1795617065.752900 db1 pacemaker-schedulerd[63]:  notice: Actions: Stop       postgresql:0     (               Promoted db1 )  due to node availability
1795617066.368199 db1 pacemaker-controld[64]:  notice: Result of demote operation for postgresql on db1: ok`;
const db2 = `1795617067.054810 db2 pacemaker-attrd[62]:  notice: Setting fail-count-postgresql#monitor_3000[db1]: (unset) -> 1
1795617070.542789 db2 pacemaker-controld[64]:  notice: Result of promote operation for postgresql on db2: ok
1795617071.402818 db2 pacemaker-controld[64]:  notice: Result of start operation for pgvip on db2: ok
not a line of a journal`;

describe('the phases of a failover', () => {
  const brokenMs = 1_795_617_063_000;
  // db2's clock is 1.4 s ahead of this machine's.
  const lines = [...parseJournal('db1', db1, 0), ...parseJournal('db2', db2, 1400)];
  const moment = { lines, brokenMs, firstWriteMs: brokenMs + 8000, vip: 'pgvip' };

  it('are read from the nodes’ journals, on one clock', () => {
    const phases = findFailoverPhases(moment).map(({ phase, atMs }) => [
      phase,
      Math.round((atMs - brokenMs) / 100) / 10,
    ]);
    expect(phases).toEqual([
      ['detected', 2.7],
      ['promoted', 6.1],
      ['VIP moved', 7],
      ['first write', 8],
    ]);
  });

  it('are also read from Pacemaker 3, which writes "OK"', () => {
    const capitals = [...parseJournal('db1', db1, 0), ...parseJournal('db2', db2.replaceAll(': ok', ': OK'), 1400)];
    const listPhases = (all: typeof lines) => findFailoverPhases({ ...moment, lines: all }).map(({ phase }) => phase);
    expect(listPhases(capitals)).toEqual(listPhases(lines));
  });

  it('end with the first write, also if Pacemaker logs its results later', () => {
    const phases = findFailoverPhases({ ...moment, firstWriteMs: brokenMs + 6000 }).map(({ phase }) => phase);
    expect(phases).toEqual(['detected', 'promoted', 'VIP moved', 'first write']);
  });

  it('exclude earlier and later events', () => {
    expect(findFailoverPhases({ ...moment, firstWriteMs: brokenMs + 1000 }).map(({ phase }) => phase)).toEqual([
      'first write',
    ]);
    expect(findFailoverPhases({ ...moment, brokenMs: brokenMs + 10_000, firstWriteMs: undefined })).toEqual([]);
  });

  it('include a fencing, at its end', () => {
    const fenced =
      "1795617151.312605 db1 pacemaker-fenced[60]:  notice: Operation 'reboot' targeting db2 by db1 for stonith_admin.1079@db1: OK (complete)";
    expect(
      findFailoverPhases({
        ...moment,
        lines: parseJournal('db1', fenced, 0),
        brokenMs: 1_795_617_150_000,
        firstWriteMs: undefined,
      }),
    ).toMatchObject([{ phase: 'fenced' }]);
  });

  it('are found in the significant lines', () => {
    expect(selectPhaseLines(lines).map(({ node }) => node)).toEqual(['db2', 'db1', 'db2', 'db2']);
  });
});
