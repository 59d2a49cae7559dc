// The timeline histories that a standby gets from an archive.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import {
  formatTimelineSummary,
  describeBypassedTimeline,
  parseTimelineSummary,
  findTimelineMismatch,
} from '../../../../../lib/postgres/wal/timeline-fit.ts';
import { parseHistoryFile } from '../../../../../lib/postgres/wal/timeline-history.ts';
import {
  pgControlBytes,
  parseControlPositions,
  type ControlPositions,
} from '../../../../../lib/postgres/data/control-file.ts';
import { nodeFileSystem } from '../../../../../backup/wal/disk.ts';
import { findReasonToWithhold, type RequestingServer } from '../../../../../backup/wal/archive-contents/histories.ts';
import { restoreFile } from '../../../../../backup/wal/restore.ts';
import { place, remove, type Place } from '../archive-of.ts';

let at: Place;
beforeEach(() => {
  at = place();
});
afterEach(() => remove(at));

const file = (timeline: number): string => `0000000${timeline}.history`;
const archived = (timeline: number, text: string): void => writeFileSync(join(at.directory, file(timeline)), text);
const controlPositions: ControlPositions = {
  checkpoint: { timeline: 1, at: 0x3000060n },
  minRecovery: { timeline: 1, at: 0x3000100n },
};
const starting: RequestingServer = { controlPositions, hasStarted: false, primary: undefined };
const serving: RequestingServer = { ...starting, hasStarted: true };
const primary = { systemId: '7', timeline: 1, end: 0x5000000n, ancestors: [] };
const against = (timeline: number, requester = starting) =>
  findReasonToWithhold(timeline, requester, { disk: nodeFileSystem, directory: at.directory });

describe('a standby that starts', () => {
  it('does not get a timeline that left its own before where it stands', () => {
    archived(2, '1\t0/2000000\tno recovery target specified\n');
    expect(against(2)).toBe(
      "its timeline forked from timeline 1 at 0/2000000, but this server's data are on timeline 1 at 0/3000060",
    );
  });

  it('does not get one that left between its checkpoint and what its data need', () => {
    archived(2, '1\t0/30000A0\tx\n');
    expect(against(2)).toMatch(
      /forked from timeline 1 at 0\/30000A0, but this server's data are on timeline 1 at 0\/30000FF/,
    );
  });

  it('gets one that left later, or just there', () => {
    for (const branch of ['0/3000100', '0/4000000']) {
      archived(2, `1\t${branch}\tx\n`);
      expect(against(2)).toBeUndefined();
    }
  });

  it('gets a foreign one on the way to the primary’s: PostgreSQL stops at the first that is missing', () => {
    archived(2, '1\t0/2000000\tx\n');
    archived(3, '1\t0/4000000\tx\n');
    archived(4, '1\t0/2000000\tx\n2\t0/2100000\tx\n');
    expect([against(2), against(3), against(4)]).toEqual([
      undefined,
      undefined,
      expect.stringContaining('forked from'),
    ]);
  });

  it('gets a foreign one only if a later one fits its data', () => {
    archived(2, '1\t0/2000000\tx\n');
    archived(3, '1\t0/2000000\tx\n2\t0/2100000\tx\n');
    expect(against(2)).toContain('forked from');
    archived(4, '1\t0/4000000\tx\n');
    expect([against(2), against(3)]).toEqual([undefined, undefined]);
  });

  it('reads at most 1000 histories in search of one that fits', () => {
    for (let timeline = 2; timeline <= 1002; timeline++) {
      const name = `${timeline.toString(16).toUpperCase().padStart(8, '0')}.history`;
      writeFileSync(join(at.directory, name), timeline === 1002 ? '1\t0/4000000\tx\n' : '1\t0/2000000\tx\n');
    }
    expect(against(2)).toContain('forked from');
    expect(against(3)).toBeUndefined();
  });

  it('gets none that its primary did not come through, wherever it left', () => {
    archived(2, '1\t0/5000000\tx\n');
    const words = 'its timeline is not in the history of the primary, which is on timeline 1 at 0/5000000';
    expect(against(2, { ...starting, primary })).toBe(words);
    expect(
      against(2, {
        ...starting,
        primary: { ...primary, timeline: 2, ancestors: [{ timeline: 1, until: 0x4000000n }] },
      }),
    ).toBeUndefined();
  });

  it('does not get what is no history; and if nothing is known of it, it gets everything', () => {
    for (const text of ['', 'garbage\n']) {
      archived(2, text);
      expect(against(2)).toBe('it is not a valid timeline history');
    }
    archived(2, '1\t0/2000000\tx\n');
    expect(against(2, { ...starting, controlPositions: undefined })).toBeUndefined();
    archived(2, `${'#'.repeat(1 << 20)}\n1\t0/2000000\tx\n`); // no more than a million bytes are read
    expect(against(2)).toBe('it is not a valid timeline history');
  });
});

describe('a standby that serves', () => {
  it('gets what it can’t follow: a promotion must not take its number', () => {
    archived(2, '1\t0/2000000\tx\n');
    expect(against(2, serving)).toBeUndefined();
  });

  it('does not get one that it would follow, and that its primary has passed', () => {
    archived(2, '1\t0/4000000\tx\n');
    expect(against(2, { ...serving, primary })).toMatch(/is not in the history of the primary/);
    expect(against(2, { ...serving, primary: { ...primary, end: 0x4000000n } })).toBeUndefined(); // a promotion since
  });
});

it('restore refuses it with its name, where it lies and what to do, leaves it there, and gives it to a recovery', () => {
  archived(2, '1\t0/2000000\tx\n');
  const path = join(at.data, 'RECOVERYHISTORY');
  const request = { name: file(2), path, directory: at.directory, standby: true } as const;
  const { code, says } = restoreFile({ ...request, requester: starting }, nodeFileSystem);
  expect([code, existsSync(path), existsSync(join(at.directory, file(2)))]).toEqual([1, false, true]);
  expect(says).toMatch(
    /^00000002\.history: the file in .* is withheld from this standby: its timeline forked from timeline 1 .*\. Move it/,
  );
  expect(restoreFile({ ...request, standby: false, requester: undefined }, nodeFileSystem)).toEqual({ code: 0 });
});

it('reads where data stand from the control file of a known version', () => {
  const bytes = Buffer.alloc(pgControlBytes);
  bytes.writeUInt32LE(1300, 8);
  bytes.writeBigUInt64LE(0x3000060n, 32);
  bytes.writeUInt32LE(1, 48);
  expect(parseControlPositions(bytes)).toEqual({ checkpoint: { timeline: 1, at: 0x3000060n }, minRecovery: undefined });
  bytes.writeBigUInt64LE(0x3000100n, 136);
  bytes.writeUInt32LE(1, 144);
  expect(parseControlPositions(bytes)).toEqual(controlPositions);
  bytes.writeUInt32LE(9999, 8);
  expect([parseControlPositions(bytes), parseControlPositions(Buffer.alloc(8))]).toEqual([undefined, undefined]);
});

it('the primary’s line goes through a variable unchanged, and garbage is none', () => {
  const line = {
    systemId: '7',
    timeline: 3,
    end: 0x5000000n,
    ancestors: parseHistoryFile('1\t0/3000000\tx\n2\t0/4000000\tx\n'),
  };
  expect(formatTimelineSummary(line)).toBe('7 3 0/5000000 1@0/3000000 2@0/4000000');
  expect(parseTimelineSummary(formatTimelineSummary(line))).toEqual(line);
  for (const text of ['', 'x', '7 3', '7 3 0/5 1@x', '7 3 0/5 1']) expect(parseTimelineSummary(text)).toBeUndefined();
  expect(findTimelineMismatch({ timeline: 2, ancestors: [] }, { ...controlPositions, minRecovery: undefined })).toMatch(
    /does not descend from timeline 1/,
  );
  expect(
    describeBypassedTimeline(line, { timeline: 4, ancestors: [{ timeline: 3, until: 0x5000000n }] }),
  ).toBeUndefined();
});
