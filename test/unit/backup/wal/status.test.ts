import { describe, expect, it } from '@jest/globals';
import { parseWalName } from '../../../../lib/postgres/wal/wal-names.ts';
import type { WalFile } from '../../../../backup/wal/archive-contents/listing.ts';
import type { ServerWalState } from '../../../../backup/wal/required-wal.ts';
import { findGaps } from '../../../../backup/wal/archive-contents/reach.ts';
import { buildWalStatus, formatWalStatus, type StatusFacts } from '../../../../backup/wal/status.ts';

const now = Date.parse('2026-11-25T12:00:00Z');
const hour = 3_600_000;
const mb = 1 << 20;

function file(name: string, hours: number, bytes = mb): WalFile {
  const wal = parseWalName(name);
  if (wal === undefined) throw new Error(name);
  return { name, bytes, at: now - hours * hour, wal };
}
const segment = (place: string, timeline = '00000001') => `${timeline}00000000${place}`;
const six = [1, 2, 3, 4, 5, 6].map((n) => file(segment(`0000000${n}`), 12 - 2 * n));

const server: ServerWalState = {
  inRecovery: false,
  systemId: '7',
  timeline: 1,
  segmentBytes: mb,
  restart: 0n,
  standbys: [],
  slots: [],
  backups: 0,
  archiver: { waiting: 0, failing: undefined },
};
const seen = (files: readonly WalFile[], changes: Partial<StatusFacts> = {}): StatusFacts => ({
  directory: '/wal',
  listing: { files, parts: [] },
  segmentBytes: mb,
  freeBytes: 240 * mb,
  nowMs: now,
  server,
  ...changes,
});

describe('the status of an archive', () => {
  it('says how far it reaches, how fast it grows and when it is full', () => {
    const status = buildWalStatus(seen(six));
    expect(status).toMatchObject({ files: 6, bytes: 6 * mb, gaps: [], code: 0, todo: [] });
    expect(status.oldest?.name).toBe(six[0]?.name);
    // Six segments in ten hours.
    expect(status.bytesPerDay).toBe(Math.round((6 * mb * 24) / 10));
    expect(status.daysUntilFull).toBeCloseTo(240 / 14.4, 3);
    expect(formatWalStatus(status)).toContain('full in 16.7 days if nothing is removed');
  });

  it('counts the last day only, if it is older', () => {
    expect(buildWalStatus(seen([file(segment('00000001'), 100), ...six.slice(1)])).bytesPerDay).toBe(5 * mb);
  });

  it('has no rate and no end when it is empty', () => {
    const status = buildWalStatus(seen([]));
    expect(status).toMatchObject({ files: 0, bytesPerDay: 0, oldest: undefined, daysUntilFull: undefined, code: 0 });
    expect(formatWalStatus(status)).toMatch(/oldest: {2}none\nnewest: {2}none\nbackups: none recorded/);
  });

  it('names histories newer than the primary’s timeline, which other programs would lead standbys to', () => {
    const histories = [file('00000002.history', 3, 50), file('00000003.history', 2, 90)];
    const on = (timeline: number, inRecovery = false) =>
      buildWalStatus(seen([...histories, ...six], { server: { ...server, timeline, inRecovery } }));
    expect(on(3).foreign).toEqual([]);
    expect(on(2)).toMatchObject({
      foreign: ['00000003.history'],
      code: 3,
      todo: [expect.stringContaining('move 00000003.history out')],
    });
    expect(on(1, true).foreign).toEqual([]);
    expect(formatWalStatus(on(1))).toContain('00000002.history, 00000003.history out of the archive');
  });

  it('wants something done about gaps, a disk that fills, and an archiver that fails', () => {
    const failing = { ...server, archiver: { waiting: 3, failing: segment('00000007') } };
    const status = buildWalStatus(
      seen(
        [six[0], six[3]].flatMap((f) => f ?? []),
        { freeBytes: mb, server: failing },
      ),
    );
    expect(status.code).toBe(3);
    expect(status.todo).toHaveLength(3);
    expect(formatWalStatus(status)).toContain(`2 missing between ${six[0]?.name} and ${six[3]?.name}`);
    expect(formatWalStatus(status)).toContain(`3 files wait to be archived, ${segment('00000007')} failed`);
  });

  it('counts neither a partial nor a truncated segment, which no recovery reads', () => {
    for (const unread of [file(`${segment('00000002')}.partial`, 2), file(segment('00000002'), 2, 70_000)])
      expect(
        buildWalStatus(seen([file(segment('00000001'), 3), unread, file(segment('00000003'), 1)])).gaps,
      ).toHaveLength(1);
  });

  it('wants a new backup if the WAL after the only one is gone', () => {
    const status = buildWalStatus(seen([file(`${segment('00000001')}.00000028.backup`, 4, 300), ...six.slice(1)]));
    expect(status).toMatchObject({ code: 3, backups: [], todo: [expect.stringContaining('take a new base backup')] });
    expect(formatWalStatus(status)).toContain('backups: none usable; 1 cannot be restored up to the newest WAL');
  });

  it('wants archive_mode on a primary', () => {
    const off = { ...server, archiver: { ...server.archiver, isOff: true as const } };
    expect(buildWalStatus(seen(six, { server: off })).todo).toEqual([expect.stringContaining('archive_mode = on')]);
  });

  it('goes without a server', () => {
    expect(formatWalStatus(buildWalStatus(seen(six, { server: { silent: 'no server runs' } })))).toContain(
      'no server runs\n',
    );
  });
});

describe('gaps', () => {
  it('are none where a timeline continues in the segment in which the last one ended', () => {
    const files = [
      file(segment('00000001'), 3),
      file(`${segment('00000002')}.partial`, 2),
      file(segment('00000002', '00000002'), 1),
    ];
    expect(findGaps({ files, parts: [] }, mb)).toEqual([]);
  });

  it('are none at the end of a log file, whatever the segment’s size', () => {
    const end = (last: string, bytes: number) => {
      const files = [file(`00000001000000000${last}`.padEnd(24, '0'), 2)];
      return { files, bytes };
    };
    expect(end('0', mb).files).toHaveLength(1);
    const of = (a: string, b: string, bytes: number) => findGaps({ files: [file(a, 2), file(b, 1)], parts: [] }, bytes);
    expect(of('000000010000000000000FFF', '000000010000000100000000', mb)).toEqual([]);
    expect(of('0000000100000000000000FF', '000000010000000100000000', 16 * mb)).toEqual([]);
    expect(of('0000000100000000000000FE', '000000010000000100000000', 16 * mb)).toMatchObject([{ missing: 1 }]);
  });
});

describe('the text of the status', () => {
  it('names everything that is there', () => {
    const parts = [{ name: '.x', at: 0 }];
    const files = [...six, file(`${segment('00000003')}.00000028.backup`, 4, 300)];
    const failing = { ...server, archiver: { waiting: 1, failing: segment('00000007') } };
    const status = buildWalStatus(seen(files, { listing: { files, parts }, server: failing }));
    expect(status.backups).toEqual([
      { name: `${segment('00000003')}.00000028.backup`, at: '2026-11-25T08:00:00.000Z' },
    ]);
    expect(formatWalStatus(status)).toBe(`/wal: 7 files, 6 MB
oldest:  ${segment('00000001')}, 2026-11-25T02:00:00.000Z
newest:  ${segment('00000006')}, 2026-11-25T12:00:00.000Z
backups: 1, the last finished 2026-11-25T08:00:00.000Z
gaps:    none
rate:    14.4 MB a day; 240 MB free, full in 16.7 days if nothing is removed
unfinished: 1, removed by cfha wal prune when an hour old
server:  primary; 1 file waits to be archived, ${segment('00000007')} failed
to do:   find the cause in the server’s log: ${segment('00000007')} could not be archived
`);
  });

  it('names nothing that is not there', () => {
    expect(formatWalStatus(buildWalStatus(seen([])))).toBe(`/wal: 0 files, 0 bytes
oldest:  none
newest:  none
backups: none recorded
gaps:    none
rate:    0 bytes a day; 240 MB free
server:  primary; 0 files wait to be archived
`);
    expect(formatWalStatus(buildWalStatus(seen([], { server: { ...server, inRecovery: true } })))).toContain(
      'server:  a standby\n',
    );
  });

  it('names each thing to do', () => {
    const files = [file('00000002.history', 1, 50), ...[six[0], six[2]].flatMap((one) => one ?? [])];
    const { todo } = buildWalStatus(seen(files, { freeBytes: mb }));
    expect(todo).toEqual([
      'take a new base backup: older ones cannot be recovered beyond the first gap',
      'free space in the archive: its disk will be full in less than a day',
      expect.stringMatching(/^move 00000002\.history out of the archive/),
    ]);
    expect(buildWalStatus(seen(six, { freeBytes: 1 << 30 })).todo).toEqual([]);
  });
});

describe('the rate', () => {
  const rate = (...files: readonly WalFile[]) => buildWalStatus(seen(files)).bytesPerDay;

  it('of less than an hour counts as that of an hour', () => {
    expect(rate(file(segment('00000001'), 0))).toBe(24 * mb);
    expect(rate(file(segment('00000001'), 1))).toBe(24 * mb);
    expect(rate(file(segment('00000001'), 2))).toBe(12 * mb);
  });

  it('counts the last day, with its first moment, and one day until the disk is full is enough', () => {
    expect(rate(file(segment('00000001'), 24), file(segment('00000002'), 1))).toBe(2 * mb);
    expect(rate(file(segment('00000001'), 25), file(segment('00000002'), 24))).toBe(mb);
    expect(buildWalStatus(seen([file(segment('00000001'), 1)], { freeBytes: 24 * mb })).todo).toEqual([]);
  });
});

it('gaps are counted between all segments, and a history is none', () => {
  const files = [file('00000002.history', 9), ...[1, 3, 4, 9].map((n) => file(segment(`0000000${n}`), 1))];
  expect(findGaps({ files, parts: [] }, mb)).toEqual([
    { after: segment('00000001'), before: segment('00000003'), missing: 1 },
    { after: segment('00000004'), before: segment('00000009'), missing: 4 },
  ]);
});
