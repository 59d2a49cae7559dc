import { expect, it } from '@jest/globals';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { backupSourceSchema } from '../../../../region/file/schema/backup-source.ts';
import { sizeSchema } from '../../../../region/file/schema/storage.ts';
import { listFileKeys } from '../../../../lib/config-file/key-list.ts';
import { duration, megabytes } from '../../../../lib/config-file/unit-values.ts';

it.each([120, '120s', '2 min', 'PT2M'])('%j is 120 in a key of seconds', (value) => {
  expect(duration('seconds', [1, 3600]).parse(value)).toBe(120);
});

it.each([0, '2h', '1500ms', '2 MB', 'soon', true])('%j is refused with the unit and the range', (value) => {
  expect(duration('seconds', [1, 3600]).safeParse(value).error?.issues).toMatchObject([
    { message: 'a whole number of seconds from 1 to 3600' },
  ]);
});

it('a size is read as the manual prints it', () => {
  expect(sizeSchema.safeParse('2 GB').success).toBe(true);
  expect(megabytes([1, 4096]).parse('1.5 GB')).toBe(1536);
});

it('each number of the region file that counts time or megabytes takes a unit', () => {
  const plain = listFileKeys(regionFileSchema).filter(({ must = '' }) => must.startsWith('a whole number from'));
  expect(plain).not.toEqual([]);
  expect(plain.filter(({ is = '' }) => /seconds|minutes|hours|days|megabytes/.test(is))).toEqual([]);
});

it('the time of a restore must exist', () => {
  expect(backupSourceSchema.safeParse({ to: '2026-02-28 10:00 Europe/Berlin' }).success).toBe(true);
  expect(backupSourceSchema.safeParse({ to: '2026-02-30 10:00' }).error?.message).toContain(
    '2026-02-30 does not exist',
  );
});
