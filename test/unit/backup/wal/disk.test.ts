import { readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { nodeFileSystem, replaceTextFile, type FileSystem } from '../../../../backup/wal/disk.ts';
import { place, remove } from './archive-of.ts';

const at = place();
afterAll(() => remove(at));

it('a text file is complete although each write is short', () => {
  const writeOneByte = (handle: number, bytes: Buffer, offset: number, length: number) => {
    expect(offset + length).toBe(bytes.length);
    return writeSync(handle, bytes, offset, 1);
  };
  const path = join(at.root, 'note');
  replaceTextFile({ ...nodeFileSystem, writeSync: writeOneByte as FileSystem['writeSync'] }, path, 'complete\n');
  expect(readFileSync(path, 'utf8')).toBe('complete\n');
});
