import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { openOwnCopy } from '../../../lib/changes/own-copy.ts';
import { mergeItems } from '../../../lib/changes/record.ts';
import { useThisHost } from '../../../lib/host/connections.ts';
import type { User } from '../../../lib/host/identity.ts';
import type { Terminal } from '../../../lib/host/terminal.ts';
import type { DiscardedWal } from '../../../lib/loss/item.ts';
import { recordKeptWal, summarizeKeptWal } from '../../../lib/loss/kept-wal.ts';
import { combineLosses, type LossReport } from '../../../lib/loss/report.ts';
import { describeDiscardedWal, mayBeAcknowledged } from '../../../lib/loss/rules.ts';
import { parseOpenCommitList } from '../../../lib/postgres/wal/waldump.ts';
import { confirmLossCommand } from '../../../operate/roles/confirm-loss.ts';
import { formatStatus } from '../../../status/present/status-text.ts';
import { buildStatusJson } from '../../../status/report/status-json.ts';
import { combineWork } from '../../../status/facts/topics/changes.ts';
import { services } from '../../../status/present/check/services.ts';
import { deriveRegion } from '../../../status/judge/region.ts';
import { reportOnRegion } from '../../../status/report/region-status.ts';
import { aView } from '../operate/roles/pretend-view.ts';

const commit = (second: number): string =>
  `rmgr: Transaction len (rec/tot): 34/ 34, tx: 74${second}, lsn: 0/0300010${second}, prev 0/03000000, desc: COMMIT 2027-01-04 08:00:0${second}.123456 UTC\n`;
const endOfWal =
  'pg_waldump: error: error in WAL record at 0/3000108: invalid record length at 0/3000130: wanted 24, got 0';
const list = parseOpenCommitList({ code: 1, stdout: commit(1) + commit(2) + commit(8), stderr: endOfWal });
const aLoss = (more: Partial<DiscardedWal> = {}): DiscardedWal => ({
  ...summarizeKeptWal({ node: 'db1', folder: '/kept/1-0_3000000', isSynchronous: false, list }),
  ...more,
});

describe('discarded WAL', () => {
  it('has its number of commits, their times and its place', () => {
    expect(describeDiscardedWal(aLoss())).toBe(
      '3 commits that only db1 had, made from 2027-01-04 08:00:01 UTC to 2027-01-04 08:00:08 UTC; the WAL is in /kept/1-0_3000000 on db1',
    );
  });

  it('has a lower bound if pg_waldump has not reached its end', () => {
    const cut = parseOpenCommitList({ code: undefined, failure: 'timed out', stdout: commit(1), stderr: '' });
    const loss = summarizeKeptWal({ node: 'db1', folder: '/kept', isSynchronous: false, list: cut });
    expect(describeDiscardedWal(loss)).toMatch(/^1 or more commits that only db1 had, made at 2027/);
  });

  it('counts after a wait for the standby only if a command has forced the promotion', () => {
    const loss = aLoss({ isSynchronous: true, savedMs: Date.parse('2027-01-04T09:00Z') });
    const after = (command: string, time: string) => mayBeAcknowledged(loss, [{ command, beganMs: Date.parse(time) }]);
    expect(after('cfha failover', '2027-01-04T08:05Z')).toBe(true);
    expect(after('cfha failover', '2027-01-02T08:05Z')).toBe(false);
    expect(after('cfha failover', '2027-01-04T10:00Z')).toBe(false);
    expect(after('cfha start', '2027-01-04T08:05Z')).toBe(true);
    expect(after('cfha cleanup', '2027-01-04T08:05Z')).toBe(false);
  });

  it('is not pushed out of the record by the excerpts of later promotions', () => {
    const item = { id: '000000000001', revision: 0, sequence: 0, discarded: aLoss() };
    const excerpts = Array.from({ length: 199 }, (_, n) => ({ id: `${1e11 + n}`, revision: 0, sequence: n + 1 }));
    expect(mergeItems([item, ...excerpts])).toEqual([item, ...excerpts.slice(-150)]);
  });

  it('is unknown to cfha check, and not absent, where no node has published its record', () => {
    const check = (nodes: Parameters<typeof combineWork>[0]) => {
      const work = combineWork(nodes, []);
      const region = deriveRegion(aView(), { local: undefined, fencing: [], now: new Date(), work });
      const status = buildStatusJson(region, reportOnRegion(region));
      return services.discarded.measure({ status } as unknown as Parameters<typeof services.discarded.measure>[0])
        .state;
    };
    expect([check([]), check([{ digest: '', sequence: 0, running: [] }])]).toEqual(['unknown', 'ok']);
  });

  it('is reported by a region that works, with the exit code 3', () => {
    const report = (isAcknowledged: boolean) => {
      const work = { running: [], unfinished: undefined, losses: [{ ...aLoss(), id: '1', isAcknowledged }] };
      const region = deriveRegion(aView(), { local: undefined, fencing: [], now: new Date(), work });
      return buildStatusJson(region, reportOnRegion(region));
    };
    expect(report(true)).toMatchObject({ code: 3, writable: true, discarded: [{ commits: 3 }] });
    expect(report(false)).toMatchObject({ code: 0 });
    expect(formatStatus(report(true))).toMatch(/^Discarded: +3 commits .* on db1\n[^]*^To do: .*cfha confirm-loss$/m);
    expect(formatStatus(report(false))).not.toMatch(/Discarded|confirm-loss/);
  });
});

describe('a node’s record of its kept WAL', () => {
  const user = { name: 'me', uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0, home: '/' } as User;
  let [top, record] = ['', ''];
  beforeEach(() => {
    top = mkdtempSync(join(tmpdir(), 'cfha-loss-'));
    record = join(top, 'changes');
  });
  afterEach(() => rmSync(top, { recursive: true }));

  function keep(n: number, more: Partial<DiscardedWal> = {}): string {
    const folder = join(top, 'kept', String(n));
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'segment'), 'WAL');
    return recordKeptWal(aLoss({ folder, savedMs: 1000 + n, ...more }), user, record);
  }
  const readReport = (): LossReport => openOwnCopy(record).summarize().losses ?? { open: [], confirmed: [] };
  async function confirm(plan: boolean): Promise<string> {
    let said = '';
    const write = (text: string) => void (said += text);
    const terminal = { out: write, err: write } as Terminal;
    const options = { plan, yes: true, json: false };
    expect(await confirmLossCommand({ ...useThisHost('db1'), record }, options, terminal)).toBe(0);
    return said;
  }

  it('tells a repeated rejoin once, and WAL without a commit never', () => {
    keep(1);
    keep(1, { savedMs: 2000 });
    keep(2, { commits: 0 });
    keep(3, { commits: 0, isComplete: false });
    expect(combineLosses([readReport()]).map(({ folder }) => folder.at(-1))).toEqual(['3', '1']);
  });

  it('stops telling a confirmed loss, although another node’s copy is older', async () => {
    keep(1);
    const older = readReport();
    expect(await confirm(true)).toMatch(/^1\. confirm the loss of 3 commits/);
    expect(combineLosses([readReport()])).toHaveLength(1);
    await confirm(false);
    expect(combineLosses([older, readReport()])).toEqual([]);
    expect(await confirm(false)).toMatch(/^no loss waits .*; db1 has saved earlier WAL in \S+\/kept\/1;/);
  });

  it('is needed for a confirmation, so a workstation gives no all-clear', async () => {
    const terminal = { out: () => undefined, err: () => undefined } as unknown as Terminal;
    const options = { plan: false, yes: true, json: false };
    expect(await confirmLossCommand({ ...useThisHost('ws1'), record }, options, terminal)).toBe(2);
  });

  it('bounds the folders, but keeps the ten newest, the unconfirmed and the unknown', async () => {
    mkdirSync(join(top, 'kept', '0'), { recursive: true });
    keep(1);
    await confirm(false);
    keep(2);
    for (let n = 3; n <= 13; n++) expect(keep(n, { commits: 0 })).toBe('');
    expect(
      readdirSync(join(top, 'kept'))
        .map(Number)
        .toSorted((a, b) => a - b),
    ).toEqual([0, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13]);
  });

  it('gives a warning, and keeps the WAL, if it cannot be written', () => {
    writeFileSync(record, 'no directory');
    expect(keep(1)).toMatch(/^the kept WAL was not recorded/);
    expect(existsSync(join(top, 'kept/1/segment'))).toBe(true);
  });
});
