import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { parseWalName } from '../../../../../lib/postgres/wal/wal-names.ts';
import type { ArchiveListing, WalFile } from '../../../../../backup/wal/archive-contents/listing.ts';
import { getWalPosition } from '../../../../../backup/wal/archive-contents/listing.ts';
import type { ServerWalState } from '../../../../../backup/wal/required-wal.ts';
import { selectFilesToPrune, formatSegmentRange, type PruningFacts } from '../../../../../backup/wal/prune/pruning.ts';
import { formatPruningJson, formatPruningText } from '../../../../../backup/wal/prune/pruning-text.ts';

const day = 86_400_000;
const now = Date.parse('2026-11-25T12:00:00Z');
const mb = 1 << 20;

function file(name: string, ageDays: number): WalFile {
  const wal = parseWalName(name);
  if (wal === undefined) throw new Error(name);
  return { name, bytes: mb, at: now - ageDays * day, wal };
}

const segmentName = (n: number, timeline = 1): string =>
  `${timeline.toString(16).padStart(8, '0')}${'0'.repeat(8)}${n.toString(16).padStart(8, '0')}`.toUpperCase();

/** Segments 1 to 20, one per half day, the last one archived now. */
const segments = Array.from({ length: 20 }, (_, n) => file(segmentName(n + 1), (20 - n - 1) / 2));
const lsn = (segment: number, offset = 0x28): bigint => BigInt(segment * mb + offset);

const server: ServerWalState = {
  inRecovery: false,
  systemId: '7',
  timeline: 1,
  segmentBytes: mb,
  restart: lsn(20),
  standbys: [],
  slots: [],
  backups: 0,
  archiver: { waiting: 0, failing: undefined },
};

function found(files: readonly WalFile[], changes: Partial<PruningFacts> = {}): PruningFacts {
  const sorted = files.toSorted((a, b) => (getWalPosition(a) + a.name < getWalPosition(b) + b.name ? -1 : 1));
  return {
    listing: { files: sorted, parts: [] },
    catalog: { backups: [], unreadable: [] },
    server,
    notes: [],
    node: 'db1',
    nowMs: now,
    ...changes,
  };
}

function pruned(given: PruningFacts, keepDays = 3) {
  const result = selectFilesToPrune(given, { keepDays, standbyDays: 7 });
  if ('refused' in result) throw new Error(result.refused);
  return { ...result, gone: formatSegmentRange(result.remove), by: result.holds[0]?.by };
}

const backup = (segment: number, ageDays: number) => file(`${segmentName(segment)}.00000028.backup`, ageDays);

describe('the purpose of a base backup', () => {
  const taken = (purpose: NonNullable<WalFile['purpose']>, segment: number) => ({
    ...backup(segment, (20 - segment) / 2),
    purpose,
  });
  const sinceEver = '0'.repeat(16);

  it.each([
    ['backup', 'backup', undefined, 8],
    ['unknown', 'backup', undefined, 8],
    ['backup', 'unknown', sinceEver, 3],
    ['unknown', 'unknown', undefined, 3],
    ['unknown', 'unknown', segmentName(8).slice(8), 3],
    ['unknown', 'unknown', segmentName(7).slice(8), 8],
    ['backup', 'catalog', sinceEver, 3],
  ] as const)(
    '%s, then %s, with labels since %s: WAL stays from segment %d on',
    (first, second, labelledSince, from) => {
      const { holds, warnings } = pruned(found([...segments, taken(first, 3), taken(second, 8)], { labelledSince }));
      expect(holds[0]?.place).toBe(segmentName(from).slice(8));
      expect(warnings).toEqual(second === 'unknown' && from === 3 ? [expect.stringContaining('has no label')] : []);
    },
  );
});

it('a backup with abandoned WAL replaces no earlier one', () => {
  const history = { timeline: 2, ancestors: [{ timeline: 1, until: lsn(8, 0x100) }] };
  const place = (end: bigint) =>
    pruned(found([...segments, backup(3, 8), { ...backup(8, 6), end }], { history })).holds[0]?.place;
  expect([place(lsn(8, 0x100)), place(lsn(8, 0x101))]).toEqual([segmentName(8).slice(8), segmentName(3).slice(8)]);
});

it('a backup that lacks one of its own segments replaces no earlier one', () => {
  const place = (lost: number) =>
    pruned(found([...segments.toSpliced(lost - 1, 1), backup(3, 8), { ...backup(8, 6), end: lsn(10) }])).holds[0]
      ?.place;
  expect([7, 8, 10, 11].map(place)).toEqual([8, 3, 3, 8].map((from) => segmentName(from).slice(8)));
});

describe('what keeps WAL', () => {
  it('age: what is younger, and all after it', () => {
    const { gone, by, kept, warnings } = pruned(found(segments));
    expect([gone, by]).toEqual([`${segmentName(1)} … ${segmentName(13)}`, 'age']);
    expect(kept).toHaveLength(7);
    expect(warnings).toEqual([expect.stringContaining('the archive records no base backup')]);
  });

  it('a base backup within the time needs the last one before it kept: between them nothing else restores', () => {
    const { gone, by, remove, warnings } = pruned(found([...segments, backup(2, 9), backup(5, 7), backup(15, 2)]));
    expect([gone, by]).toEqual([`${segmentName(1)} … ${segmentName(4)}`, 'backup']);
    expect(remove.map(({ name }) => name)).toContain(`${segmentName(2)}.00000028.backup`);
    expect(warnings).toEqual([]);
  });

  it('the only base backup, however old', () => {
    expect(pruned(found([...segments, backup(3, 8.5)]))).toMatchObject({
      by: 'backup',
      gone: `${segmentName(1)} … ${segmentName(2)}`,
    });
    expect(pruned(found([...segments, backup(3, 1)]))).toMatchObject({ by: 'backup' });
  });

  it('a backup that began before an older one ended', () => {
    expect(pruned(found([...segments, backup(6, 5), backup(4, 2)]))).toMatchObject({
      by: 'backup',
      gone: `${segmentName(1)} … ${segmentName(3)}`,
    });
  });

  const holding: readonly { what: string; changes: Partial<PruningFacts>; by: string; removed: number }[] = [
    {
      what: 'a slot',
      changes: { server: { ...server, slots: [{ who: 'db2', from: lsn(5) }] } },
      by: 'slot',
      removed: 4,
    },
    {
      what: 'a standby that streams',
      changes: { server: { ...server, standbys: [{ who: 'db2', from: lsn(6) }] } },
      by: 'standby',
      removed: 5,
    },
    {
      what: 'a standby that has not said yet',
      changes: { server: { ...server, standbys: [{ who: 'db2', from: undefined }] } },
      by: 'standby',
      removed: 0,
    },
    {
      what: 'a base backup that is being taken',
      changes: { server: { ...server, backups: 1 } },
      by: 'running backup',
      removed: 0,
    },
    { what: 'the server itself', changes: { server: { ...server, restart: lsn(3) } }, by: 'server', removed: 2 },
    {
      what: 'a standby that is away',
      changes: { notes: [{ node: 'db2', from: lsn(7), at: now - 6 * day }] },
      by: 'restart',
      removed: 6,
    },
  ];
  it.each(holding)('$what', ({ changes, by, removed }) => {
    const result = pruned(found(segments, changes));
    expect([result.by, result.remove.length]).toEqual([by, removed]);
  });

  it('not the note of a standby that has been away for too long, and not our own', () => {
    expect(pruned(found(segments, { notes: [{ node: 'db2', from: lsn(7), at: now - 8 * day }] })).by).toBe('age');
    expect(pruned(found(segments, { notes: [{ node: 'db1', from: lsn(7), at: now }] })).by).toBe('age');
  });

  it('timelines: a segment counts by its place, whatever its timeline, and histories stay', () => {
    const older = [file('00000002.history', 9), file(`${segmentName(4)}.partial`, 8), file(segmentName(4, 2), 8)];
    const second = { ...server, timeline: 2, slots: [{ who: 's', from: lsn(4) }] };
    const result = pruned(found([...segments, ...older], { server: second }));
    expect(result.remove).toHaveLength(3);
    expect(result.kept.map(({ name }) => name)).toEqual(expect.arrayContaining(older.map(({ name }) => name)));
  });
});

it('an old file among young ones stays: there is no gap', () => {
  const odd = segments.map((one, n) => (n === 3 ? { ...one, at: now } : one));
  expect(pruned(found(odd)).gone).toBe(`${segmentName(1)} … ${segmentName(3)}`);
});

it('WAL of a newer timeline is another primary’s: nothing is said to be superfluous', () => {
  const newer = selectFilesToPrune(found([...segments, file('00000002.history', 0)]), { keepDays: 3, standbyDays: 7 });
  expect(newer).toEqual({ refused: expect.stringContaining('00000002.history') });
});

it('unfinished files are removed when their writer must have ended', () => {
  const parts = [
    { name: '.a.cfha-new', at: now - 2 * 3_600_000 },
    { name: '.b.cfha-new', at: now - 60_000 },
  ];
  const listing: ArchiveListing = { files: segments, parts };
  expect(pruned(found(segments, { listing })).parts).toEqual(['.a.cfha-new']);
});

it('an empty archive has nothing to remove', () => {
  expect(pruned(found([])).remove).toEqual([]);
});

it('in every archive: exactly the files before the first needed one are removed, and a second run removes nothing', async () => {
  const part = fc.integer({ min: 1, max: 30 });
  const need = fc.array(
    part.map((n) => ({ who: `s${n}`, from: lsn(n) })),
    { maxLength: 3 },
  );
  const archives = fc.record({
    files: fc.uniqueArray(fc.tuple(part, fc.integer({ min: 0, max: 10 })), { maxLength: 25, selector: ([n]) => n }),
    backups: fc.uniqueArray(fc.tuple(part, fc.integer({ min: 0, max: 10 })), { maxLength: 4, selector: ([n]) => n }),
    slots: need,
    standbys: need,
    notes: need,
    keepDays: fc.integer({ min: 1, max: 9 }),
  });
  await fc.assert(
    fc.property(archives, ({ files, backups, slots, standbys, notes, keepDays }) => {
      const all = [...files.map(([n, age]) => file(segmentName(n), age)), ...backups.map(([n, age]) => backup(n, age))];
      const at = now - day;
      const changes = {
        server: { ...server, slots, standbys },
        notes: notes.map(({ who, from }) => ({ node: who, from, at })),
      };
      const { remove, kept } = pruned(found(all, changes), keepDays);
      const last = remove.map(getWalPosition).reduce((a, b) => (a > b ? a : b), '');
      const needed = [...slots, ...standbys, ...notes].map(({ from }) =>
        segmentName(Number(from / BigInt(mb))).slice(8),
      );
      expect(needed.every((place) => place > last)).toBe(true);
      expect(remove.every(({ at: time }) => now - time > keepDays * day)).toBe(true);
      expect(kept.every((one) => getWalPosition(one) > last)).toBe(true);
      const isYoung = ({ at: time }: WalFile) => now - time <= keepDays * day;
      const lastOldAge = Math.min(...backups.map(([, age]) => age).filter((age) => age > keepDays));
      const [floor = ''] = [
        ...needed,
        segmentName(20).slice(8), // the server restarts there
        ...all.filter(isYoung).map(getWalPosition),
        ...backups.filter(([, age]) => age === lastOldAge).map(([n]) => segmentName(n).slice(8)),
      ].sort();
      expect(new Set(remove)).toEqual(new Set(all.filter((one) => getWalPosition(one) < floor)));
      // An archive with a base backup keeps one, with all WAL from its start on.
      const isBackup = ({ wal }: WalFile) => wal.kind === 'backup';
      expect(kept.some(isBackup)).toBe(all.some(isBackup));
      expect(pruned(found(kept, changes), keepDays).remove).toEqual([]);
    }),
    { numRuns: 300 },
  );
});

describe('the reasons to retain WAL', () => {
  const notes = [{ node: 'db3', from: lsn(7), at: now - day }];
  const busy = {
    ...server,
    standbys: [
      { who: 'db2', from: lsn(6) },
      { who: 'db4', from: undefined },
    ],
    slots: [{ who: 's', from: lsn(6) }],
    backups: 1,
  };

  it('have a place and a text, the decisive one first', () => {
    const { holds } = pruned(found([...segments, backup(15, 2)], { server: busy, notes }), 1);
    const at = (n: number) => segmentName(n).slice(8);
    expect(holds).toEqual([
      {
        by: 'running backup',
        why: 'a base backup is running: nothing is removed until it ends',
        place: '0'.repeat(16),
      },
      { by: 'standby', why: 'standby db4 has not yet reported an LSN', place: '0'.repeat(16) },
      { by: 'standby', why: 'standby db2', place: at(6) },
      { by: 'slot', why: 'replication slot s', place: at(6) },
      {
        by: 'restart',
        why: 'standby db3 needs this WAL after a restart, as reported at 2026-11-24T12:00:00.000Z',
        place: at(7),
      },
      {
        by: 'backup',
        why: `base backup ${segmentName(15)}.00000028.backup, finished 2026-11-23T12:00:00.000Z`,
        place: at(15),
      },
      { by: 'age', why: 'younger than 1 day', place: at(18) },
      { by: 'server', why: 'the primary’s own last checkpoint', place: at(20) },
    ]);
    expect(pruned(found(segments), 2).holds[0]?.why).toBe('younger than 2 days');
  });

  it('end at their limits: days of age and notes, an hour of unfinished files', () => {
    const note = (at: number) => pruned(found(segments, { notes: [{ node: 'db2', from: lsn(7), at }] })).by;
    expect([note(now - 7 * day), note(now - 7 * day + 1)]).toEqual(['age', 'restart']);
    const exact = [file(segmentName(1), 3), ...segments.slice(10)];
    expect(pruned(found(exact)).remove).toEqual([]);
    const parts = [
      { name: 'old', at: now - 3_600_001 },
      { name: 'new', at: now - 3_600_000 },
    ];
    expect(pruned(found(segments, { listing: { files: segments, parts } })).parts).toEqual(['old']);
  });

  it('of base backups count from the earliest start among those that are needed', () => {
    const place = (...files: readonly WalFile[]) => pruned(found([...segments, ...files])).holds[0]?.place;
    expect(place(backup(4, 3), backup(2, 4))).toBe(segmentName(2).slice(8));
    expect(place(backup(4, 3), backup(2, 3))).toBe(segmentName(2).slice(8));
  });
});

it('a range of segments is named by its first and last one', () => {
  expect([
    formatSegmentRange([]),
    formatSegmentRange([file('00000002.history', 0)]),
    formatSegmentRange(segments.slice(0, 1)),
  ]).toEqual(['none', 'none', segmentName(1)]);
  expect(formatSegmentRange([backup(1, 0), ...segments])).toBe(`${segmentName(1)} … ${segmentName(20)}`);
});

describe('the report of a pruning', () => {
  const plan = pruned(
    found([...segments, backup(5, 7)], {
      listing: { files: [backup(5, 7), ...segments], parts: [{ name: '.x', at: 0 }] },
    }),
  );
  const place = { directory: '/wal', dryRun: false };

  it('has a line for each reason', () => {
    const text = formatPruningText(plan, place);
    expect(text.split('\n').slice(0, 4)).toEqual([
      `/wal: removed 4 files, 4 MB (${segmentName(1)} … ${segmentName(4)})`,
      'removed 1 unfinished files',
      `kept 17 files, 17 MB (${segmentName(5)} … ${segmentName(20)}), because of:`,
      `  from ${segmentName(5).slice(8)} on: base backup ${segmentName(5)}.00000028.backup, finished 2026-11-18T12:00:00.000Z`,
    ]);
    expect(formatPruningText({ ...plan, parts: [], warnings: ['a warning'] }, { ...place, dryRun: true })).toMatch(
      /^\/wal: would remove 4 files, .*\nkept .*\n[^]*\na warning\n$/,
    );
  });

  it('has the same as JSON', () => {
    expect(JSON.parse(formatPruningJson(plan, place))).toEqual({
      ...place,
      removed: {
        files: 4,
        bytes: 4 * mb,
        segments: `${segmentName(1)} … ${segmentName(4)}`,
        names: [1, 2, 3, 4].map((n) => segmentName(n)),
      },
      unfinished: ['.x'],
      kept: { files: 17, bytes: 17 * mb, segments: `${segmentName(5)} … ${segmentName(20)}` },
      holds: plan.holds,
      warnings: [],
    });
  });
});

describe('the backups of cfha backup', () => {
  const own = { id: '20261120T010000Z', endedMs: now - 5 * day, timeline: 1, end: lsn(10, 0), bytes: 1 };

  it('retain their WAL, and release that of an earlier base backup', () => {
    const { remove, warnings } = pruned(
      found([...segments, backup(2, 9)], { catalog: { backups: [own], unreadable: [] } }),
    );
    expect([remove.at(-1)?.name, warnings]).toEqual([segmentName(8), []]);
  });

  it('retain all WAL while one of them is unreadable', () =>
    expect(pruned(found(segments, { catalog: { backups: [own], unreadable: ['/wal/backups/x'] } })).gone).toBe('none'));
});
