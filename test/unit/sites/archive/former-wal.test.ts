import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { listFormerFiles, moveFormerFiles } from '../../../../sites/archive/former-wal.ts';
import { place, remove, type Place } from '../../backup/wal/archive-of.ts';
import { aBackup, aFile, afterFailover, anArchive, nameOf } from './pretend-archives.ts';

const backups = [aBackup(1, 1), aBackup(2, 6)];
let at: Place;
beforeEach(() => {
  at = place();
  for (const { id } of backups) mkdirSync(join(at.directory, 'backups', id), { recursive: true });
  for (const name of [nameOf(1, 4), nameOf(1, 9), nameOf(2, 5), 'notes']) writeFileSync(join(at.directory, name), '');
  writeFileSync(join(at.directory, '00000002.history'), '1\t0/580000\tno recovery target specified\n');
});
afterEach(() => remove(at));

const list = (present: Partial<Parameters<typeof listFormerFiles>[1]>) =>
  listFormerFiles(
    { ...anArchive([aFile('00000002.history', 0)], backups), directory: at.directory },
    { systemId: '7', history: afterFailover, ...present },
  );
const ofTimeline2 = ['backups/19700106T000000Z', nameOf(2, 5), '00000002.history'];

it('the timelines of the primary stay, even their abandoned end', () => expect(list({})).toEqual([]));

it('a timeline that the primary lacks goes, its history file last', () =>
  expect(list({ history: { timeline: 1, ancestors: [] } })).toEqual(ofTimeline2));

it('a timeline with the primary’s number and another fork goes', () =>
  expect(list({ history: { timeline: 2, ancestors: [{ timeline: 1, until: 9n }] } })).toEqual(ofTimeline2));

it('the archive of another system moves as a whole', () => {
  const before = readdirSync(at.directory).filter((name) => name !== 'notes');
  const folder = moveFormerFiles(at.directory, list({ systemId: '8' }), 0);
  expect(readdirSync(at.directory)).toEqual(['former-19700101T000000000Z', 'notes']);
  expect(readdirSync(folder)).toEqual(before);
});
