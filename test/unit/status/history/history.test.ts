import { mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { formatReason } from '../../../../agent/reasons.ts';
import { describeEvidence, type DivergenceEvidence } from '../../../../agent/rules/rejoin/divergence.ts';
import { createOutputReader } from '../../../../lib/host/hosts.ts';
import type { Command, Result } from '../../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { parseClusterLog } from '../../../../lib/pacemaker/cluster-log.ts';
import { historyCommand, readRegionHistory } from '../../../../status/history/command.ts';
import { findHistoryEntries } from '../../../../status/history/entries.ts';
import { parseNodeRecords, readNodeRecords } from '../../../../status/history/node-records.ts';
import { parseLoggedEvents } from '../../../../status/history/signs.ts';
import { parseSince } from '../../../../lib/units/time-input.ts';
import { answerFromRecording, splitRecording } from './recording.ts';

const record = (story: string, node: string): string =>
  readFileSync(join(import.meta.dirname, '../../../recordings/history', story, `${node}.txt`), 'utf8');

type Answers = Readonly<Record<string, string | undefined>>;

/** Runs `cfha history --json` on recorded outputs. A node without one does not answer. */
async function history(answers: Answers, more: Partial<Parameters<typeof historyCommand>[0]> = {}) {
  const printed = { out: '', err: '' };
  const run = (node: string, { argv }: Command): Promise<Result> => {
    const output = answers[node];
    if (output === undefined) return Promise.resolve({ code: undefined, stdout: '', stderr: '', failure: 'timed out' });
    return Promise.resolve({ code: 0, stdout: answerFromRecording(output, argv), stderr: '' });
  };
  const code = await historyCommand(
    { resource: undefined, sinceMs: 0, last: false, json: true, ...more },
    { names: Object.keys(answers), run },
    { out: (text) => void (printed.out += text), err: (text) => void (printed.err += text) },
  );
  const events =
    more.json === false
      ? []
      : printed.out
          .split('\n')
          .filter(Boolean)
          .map((line) => JSON.parse(line) as unknown);
  return { code, ...printed, events };
}

const plug = { db1: record('2.1.5-plug', 'db1'), db2: record('2.1.5-plug', 'db2') };

/** The times of the recording: Corosync's first sign, and the start of the virtual IP. */
const failover = {
  event: 'failover',
  from: 'db1',
  node: 'db2',
  by: 'Pacemaker',
  cause: 'db1 was lost: it left the cluster without a shutdown',
  phases: [
    { phase: 'noticed', took_ms: 0 },
    { phase: 'membership' },
    { phase: 'fenced' },
    { phase: 'promoted' },
    { phase: 'address' },
  ],
};

describe('the history of a region', () => {
  it('has the phases of a failover after a power cut', async () => {
    const { code, events } = await history(plug, { last: true });
    expect(code).toBe(0);
    expect(events).toMatchObject([failover]);
    const { duration_ms: duration } = events[0] as { duration_ms: number };
    expect(Math.abs(duration - 51_000)).toBeLessThan(1000);
  });

  it('has the same failover without the records of the lost node', async () => {
    const { code, events, err } = await history({ db1: undefined, db2: plug.db2 }, { last: true });
    expect(code).toBe(0);
    expect(err).toBe('cfha: the logs of db1 cannot be read: timed out\n');
    expect(events).toMatchObject([failover]);
  });

  it('fails if no node answers', async () => {
    expect(await history({ db1: undefined, db2: undefined })).toMatchObject({ code: 1, out: '' });
  });

  it('is printed for an administrator', async () => {
    const { out } = await history(plug, { last: true, json: false });
    expect(out).toMatch(/failover: db1 to db2, 5\d\.\d s\n {2}Cause: +db1 was lost/);
    expect(out).toMatch(
      /Phases: +noticed, membership after \d+\.\d s, fenced after \d+\.\d s, promoted after \d+\.\d s/,
    );
    expect(out).toMatch(/Lost: +unknown until db1 has been compared/);
  });

  it('gives a fencing no reason from an earlier one', () => {
    const lines = [
      [0, "Actions: Fence (reboot) db2 'peer is no longer part of the cluster'"],
      [5000, "Operation 'reboot' targeting db2 by db1 for pacemaker-controld.64@db1: OK (complete)"],
      [86_400_000, "Operation 'reboot' targeting db2 by db1 for stonith_admin.1079@db1: OK (complete)"],
      [90_000_000, "Operation 'reboot' targeting db2 by db1 for pacemaker-controld.70@db3: OK (complete)"],
    ] as const;
    const logged = lines.map(([atMs, text]) => ({ node: 'db1', program: 'fenced', atMs, text }));
    expect(findHistoryEntries(parseLoggedEvents(logged, { resource: 'pg', vip: 'vip' }))).toMatchObject([
      { kind: 'fencing', cause: 'peer is no longer part of the cluster (by db1)' },
      { kind: 'fencing', cause: expect.stringMatching(/^requested by stonith_admin/) as unknown },
      { kind: 'fencing', cause: expect.stringMatching(/^requested by pacemaker-controld/) as unknown },
    ]);
  });

  it('names the administrator who asked for a switchover, and the loss that the former primary proves', () => {
    const line = (node: string, atMs: number, text: string) => ({
      node,
      atMs,
      text,
      program: text.startsWith('confirmed') ? 'cfha' : 'controld',
    });
    const signs = parseLoggedEvents(
      [
        line('db1', 0, 'Result of promote operation for pg on db1: ok'),
        line('db2', 100_000, 'confirmed by anna on db2: db2 is promoted when it has all WAL of db1'),
        line('db1', 101_000, 'Result of demote operation for pg on db1: ok'),
        line('db2', 102_500, 'Result of promote operation for pg on db2: ok'),
        line('db2', 103_000, 'Result of start operation for vip on db2: ok'),
        line(
          'db1',
          110_000,
          'pg_start_0[7] error output [ INFO: [REWINDING] 512 bytes of WAL exist only on this node (x): preserved ]',
        ),
      ],
      { resource: 'pg', vip: 'vip' },
    );
    expect(findHistoryEntries(signs)).toMatchObject([
      { kind: 'start', node: 'db1' },
      {
        kind: 'switchover',
        from: 'db1',
        node: 'db2',
        by: 'anna on db2',
        loss: { bytes: 512 },
        phases: [
          { phase: 'noticed' },
          { phase: 'demoted', tookMs: 1000 },
          { phase: 'promoted', tookMs: 1500 },
          { phase: 'address', tookMs: 500 },
        ],
      },
      { kind: 'rejoin', node: 'db1', code: 'REWINDING' },
    ]);
  });

  it('counts a removed lock as a proof only if the data were compared', () => {
    const findLoss = (evidence: DivergenceEvidence) => {
      const text = formatReason({ code: 'UNLOCKED', evidence: describeEvidence(evidence) });
      const line = (atMs: number, node: string, words: string) => ({ node, atMs, text: words, program: 'controld' });
      const signs = parseLoggedEvents(
        [
          line(0, 'db1', 'Result of promote operation for pg on db1: ok'),
          line(90_000, 'db2', 'Node db1 state is now lost'),
          line(100_000, 'db2', 'Result of promote operation for pg on db2: ok'),
          line(110_000, 'db1', `pg_start_0[7] error output [ INFO: ${text} ]`),
        ],
        { resource: 'pg', vip: 'vip' },
      );
      return findHistoryEntries(signs).find(({ node }) => node === 'db2')?.loss;
    };
    const compared = {
      verdict: 'same history',
      end: '0/3000000',
      timeline: 1,
      primary: 'timeline 2',
      bytes: true,
    } as const;
    expect(findLoss(compared)).toMatchObject({ bytes: 0 });
    expect(findLoss({ verdict: 'no primary', because: 'no node is promoted' })).toBeUndefined();
  });

  it('reads the logs of a node from the oldest to the latest, also after zero bytes', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'cfha-history-'));
    const write = (name: string, node: string, time: string) => {
      const text = `Dec 24 13:00:14 db1 pacemaker-controld  [70] (f) \tnotice: Node ${node} state is now lost\n`;
      writeFileSync(join(folder, name), name.endsWith('.gz') ? gzipSync(text) : `\0\0\n${text}`);
      utimesSync(join(folder, name), new Date(time), new Date(time));
    };
    write('pacemaker.log', 'latest', '2026-12-24T13:00:00Z');
    write('pacemaker.log.1', 'middle', '2026-12-23T13:00:00Z');
    write('pacemaker.log-20261222.gz', 'oldest', '2026-12-22T13:00:00Z');
    const read = createOutputReader(createSpawnExec(), 60);
    const { lines } = await readNodeRecords(
      ([program, ...words]) => read([program, ...words.map((one) => one.replace('/var/log/pacemaker', folder))]),
      1_000_000_000,
    );
    rmSync(folder, { recursive: true });
    expect(JSON.stringify(lines).match(/oldest|middle|latest/g)).toEqual(['oldest', 'middle', 'latest']);
  });

  it('reads no other text as records', async () => {
    const outputs = splitRecording(plug.db2);
    await fc.assert(fc.property(fc.string(), (time) => expect(() => parseNodeRecords({ ...outputs, time })).toThrow()));
    const records = (text: string) => parseNodeRecords({ ...outputs, log: `${text}\n${outputs.log}` });
    await fc.assert(fc.property(fc.string(), (text) => records(text).lines.length === records('').lines.length));
  });
});

describe('the times of pacemaker.log', () => {
  const clocks = {
    utc: { zone: 'Etc/UTC', offsetMinutes: 0 },
    berlin: { zone: 'Europe/Berlin', offsetMinutes: 60 },
    unknown: { zone: 'No/Such_Zone', offsetMinutes: -300 },
  };

  it.each([
    ['Dec 24 13:00:14.602', '2026-12-24T14:00:00Z', 'utc', '2026-12-24T13:00:14.602Z'],
    ['Dec 24 13:00:14', '2027-02-01T00:00:00Z', 'utc', '2026-12-24T13:00:14.000Z'],
    ['Jan  1 00:30:00', '2026-12-31T23:45:00Z', 'berlin', '2026-12-31T23:30:00.000Z'],
    ['Jul  1 12:00:00', '2026-12-24T00:00:00Z', 'berlin', '2026-07-01T10:00:00.000Z'],
    ['Dec  1 12:00:00', '2026-12-24T00:00:00Z', 'unknown', '2026-12-01T17:00:00.000Z'],
  ] as const)('%s, read at %s (%s)', (time, now, clock, expected) => {
    const text = `${time} db1 pacemaker-controld  [70] (f) \tnotice: text`;
    const [line] = parseClusterLog(text, { nowMs: Date.parse(now), ...clocks[clock] });
    expect(new Date(line?.atMs ?? 0).toISOString()).toBe(expected);
  });
});

describe('--since', () => {
  const now = Date.parse('2026-12-24T12:00:00Z');
  it.each([
    ['24h', now - 86_400_000],
    ['90min', now - 5_400_000],
    ['2w', now - 1_209_600_000],
    ['2027-01-01', undefined],
    ['30m', now - 1_800_000],
    ['2026-12-24T11:00:00Z', now - 3_600_000],
    ['7', undefined],
  ])('%s', (text, expected) =>
    expect(parseSince(text, now)).toEqual(
      expected === undefined ? { problem: expect.any(String) } : { atMs: expected, micros: 0 },
    ),
  );
});

it('uses no log of a node whose clock cannot be read', async () => {
  const run = (_: string, { argv: [program] }: Command): Promise<Result> =>
    Promise.resolve(
      program === 'date'
        ? { code: undefined, stdout: '', stderr: '', failure: 'timed out' }
        : { code: 0, stdout: program === 'id' ? '0' : plug.db1, stderr: '' },
    );
  const history = await readRegionHistory({ resource: undefined, sinceMs: 0 }, { names: ['db1'], run });
  expect(history).toMatchObject({ entries: [], missing: [{ node: 'db1' }] });
});
