// Random histories of backups, failovers and prunes: each time of the last days can be restored, and the archive does
// not grow for ever.
import { expect, it } from '@jest/globals';
import { dayMs, planExpiry, selectParentBackup } from '../../../backup/rules/retention.ts';
import { selectBackup, type Lineage } from '../../../backup/rules/target.ts';
import { buildSegmentName } from '../../../lib/postgres/wal/timeline-history.ts';
import type { Backup } from '../../../backup/wal/archive-contents/backups.ts';
import type { WalFile } from '../../../backup/wal/archive-contents/listing.ts';
import { selectFilesToPrune } from '../../../backup/wal/prune/pruning.ts';
import { between, chance, seeded, type Random } from '../../harness/random.ts';

const [segmentBytes, keepDays] = [1 << 20, 3];
const toLsn = (segments: number): bigint => BigInt(segments * segmentBytes);

/**
 * The truth is in objects, not in LSNs: `line` has the segments of the present data, and `sources` the segment in which
 * each backup ended.
 */
type World = {
  nowMs: number;
  lineage: Lineage;
  line: WalFile[];
  archive: readonly WalFile[];
  backups: readonly Backup[];
  sources: Map<Backup, WalFile>;
};

function writeSegment(world: World): WalFile {
  const { timeline } = world.lineage;
  const name = buildSegmentName(timeline, toLsn(world.line.length), segmentBytes);
  const file = {
    name,
    bytes: segmentBytes,
    at: world.nowMs,
    wal: { kind: 'segment', timeline, place: name.slice(8) },
  } as const;
  world.line.push(file);
  world.archive = [...world.archive, file].toSorted((a, b) => a.name.slice(8).localeCompare(b.name.slice(8)));
  return file;
}

function takeBackup(world: World, source: WalFile): void {
  const { backups, lineage, nowMs } = world;
  const parent = selectParentBackup(backups, lineage, nowMs - 5 * dayMs)?.id;
  const backup = {
    id: String(nowMs),
    parent,
    endedMs: nowMs,
    timeline: lineage.timeline,
    end: toLsn(world.line.length) - 8n,
    bytes: 1,
  };
  const { expired } = planExpiry({ backups, unreadable: [] }, lineage, nowMs - keepDays * dayMs);
  world.backups = [...backups.filter((one) => !expired.includes(one.id)), backup];
  world.sources.set(backup, source);
}

/** An asynchronous failover may lose the last segment, and with it a backup. */
function failOver(world: World, random: Random): void {
  if (chance(random, 0.5)) world.line.pop();
  const { timeline, ancestors } = world.lineage;
  world.lineage = { timeline: timeline + 1, ancestors: [...ancestors, { timeline, until: toLsn(world.line.length) }] };
}

function prune(world: World, backups: readonly Backup[]): void {
  const server = {
    inRecovery: false,
    systemId: '7',
    timeline: world.lineage.timeline,
    segmentBytes,
    restart: toLsn(world.line.length),
    standbys: [],
    slots: [],
    backups: 0,
    archiver: { waiting: 0, failing: undefined },
  };
  const facts = {
    listing: { files: world.archive, parts: [] },
    catalog: { backups, unreadable: [] },
    server,
    notes: [],
    node: 'db1',
    nowMs: world.nowMs,
  };
  const pruning = selectFilesToPrune(facts, { keepDays, standbyDays: 7 });
  if ('kept' in pruning) world.archive = pruning.kept;
}

function isRestorable({ backups, lineage, line, archive, sources }: World, atMs: number): boolean {
  const backup = selectBackup(backups, lineage, { kind: 'time', atMs });
  const [from = -1, full = -1] = [backup, backups.find(({ id }) => id === (backup?.parent ?? backup?.id))].map((one) =>
    line.findIndex((file) => one && file === sources.get(one)),
  );
  return from >= 0 && full >= 0 && line.slice(from).every((file) => archive.includes(file));
}

/** Returns the world at the end; undefined if a promise was broken. */
function playHistory(seed: number, readsCatalog: boolean): World | undefined {
  const random = seeded(seed);
  const world: World = {
    nowMs: 0,
    lineage: { timeline: 1, ancestors: [] },
    line: [],
    archive: [],
    backups: [],
    sources: new Map(),
  };
  takeBackup(world, writeSegment(world));
  for (let step = 0; step < 30; step++) {
    world.nowMs += (between(random, 1, 30) * dayMs) / 24;
    const file = writeSegment(world);
    if (chance(random, 0.4)) takeBackup(world, file);
    if (chance(random, 0.2)) failOver(world, random);
    prune(world, readsCatalog ? world.backups : []);
    if (![0, 1, 2, keepDays].every((days) => isRestorable(world, Math.max(0, world.nowMs - days * dayMs))))
      return undefined;
  }
  return world;
}

it('1000 histories break no promise, and most of their WAL is removed', () => {
  const worlds = Array.from({ length: 1000 }, (_, seed) => playHistory(seed + 1, true));
  expect(worlds.indexOf(undefined)).toBe(-1);
  expect(worlds.flatMap((world) => world?.archive).length).toBeLessThan(1000 * 15);
});

it('a prune that ignores the catalog breaks it', () => expect(playHistory(1, false)).toBeUndefined());

it('an unreadable backup expires with those of its time, but not while a needed one builds on it', () => {
  const backup = { id: '3', parent: '2', endedMs: 3, timeline: 1, end: 1n, bytes: 1 };
  const catalog = { backups: [backup], unreadable: ['1', '2', '4'] };
  expect(planExpiry(catalog, { timeline: 1, ancestors: [] }, 5).expired).toEqual(['1']);
});
