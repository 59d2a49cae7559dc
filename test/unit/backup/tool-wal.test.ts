import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, describe, expect, it, jest } from '@jest/globals';
import { openWalAccess, type ToolArchive } from '../../../backup/tools/external/archive.ts';
import { withContent, type Content } from '../../../backup/tools/external/compression.ts';
import { ToolError } from '../../../backup/tools/external/program.ts';
import { limits } from '../../../lib/limits.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-tool-wal-'));
afterAll(() => rmSync(folder, { recursive: true }));

function decompress(stored: Buffer): Promise<Buffer> {
  writeFileSync(join(folder, 'stored'), stored);
  return withContent(join(folder, 'stored'), buffer);
}

/** A frame with the given blocks, in hexadecimal. */
const buildLz4Frame = (blocks: string): Buffer => Buffer.from(`04224d18604082${blocks}00000000`, 'hex');

it('decompresses LZ4 with stored blocks, long lengths, and matches that overlap or reach into the previous block', async () => {
  const [stored, compressed] = ['020000806162', '070000000f0200ff011063'];
  expect(String(await decompress(buildLz4Frame(stored + compressed)))).toBe(`${'ab'.repeat(138)}ac`);
});

it('finds the most distant match of LZ4 behind a short block', async () => {
  const long = randomBytes(65_536);
  const content = await decompress(buildLz4Frame(`00000180${long.toString('hex')}01000080610500000000ffff1063`));
  expect(content.toString('hex', 65_536)).toBe(`61${long.toString('hex', 2, 6)}63`);
});

it.each([
  ['an LZ4 frame that is cut off', buildLz4Frame('020000806162').subarray(0, -4)],
  ['an LZ4 match before the start', buildLz4Frame('050000000009001063')],
  ['an LZ4 match with the distance 0', buildLz4Frame('06000000106100001063')],
  ['an LZ4 block of 2 GB', buildLz4Frame('ffffff7f')],
  ['a gzip file that is cut off', gzipSync(randomBytes(1e6)).subarray(0, -9)],
  ['a Zstandard file that is cut off', zstdCompressSync(randomBytes(1e6)).subarray(0, -9)],
])('refuses %s', (_, stored) => expect(decompress(stored)).rejects.toThrow('the compressed file is damaged'));

describe.each([
  ['plain', (bytes: Buffer) => bytes],
  ['gzip', gzipSync],
  ['Zstandard', zstdCompressSync],
])('a %s file', (_, compress) => {
  const content = Buffer.concat([Buffer.alloc(1e6), randomBytes(1e6)]);

  it('is read whole', async () => expect((await decompress(compress(content))).equals(content)).toBe(true));

  it('is refused beyond the limit', async () => {
    const lowered = jest.replaceProperty(limits.walSegment, 'max', 2048);
    await expect(decompress(compress(content))).rejects.toThrow('its content is larger than 2 kB');
    lowered.restore();
  });
});

describe('segments that are fetched in their order', () => {
  const nameOf = (n: number): string => `00000001000000000000000${n}`;
  const path = join(folder, 'segment');

  /** The content `damaged` fails after its last piece, as after a wrong checksum. */
  async function openSegments(contents: readonly string[]) {
    const reads: number[] = [];
    async function* deliver(text: string): Content {
      yield await Promise.resolve(Buffer.from(text));
      if (text === 'damaged') throw new ToolError('wrong checksum');
    }
    const archive: ToolArchive = {
      list: () => Promise.resolve(contents.map((_, n) => nameOf(n))),
      read: async (name, take) => {
        const n = Number(name.at(-1));
        reads.push(n);
        return contents[n] === undefined ? undefined : take(deliver(contents[n]));
      },
    };
    const { listWal, fetchWal } = openWalAccess(archive);
    await listWal();
    return { reads, fetch: async (n: number) => (await fetchWal(nameOf(n), path)) && readFileSync(path, 'utf8') };
  }

  it('are read ahead, and each only once', async () => {
    const { reads, fetch } = await openSegments(['a', 'b', 'c', 'd']);
    expect([await fetch(0), await fetch(1), [...reads]]).toEqual(['a', 'b', [0, 1, 2, 3]]);
    expect([await fetch(2), await fetch(3), await fetch(4), reads]).toEqual(['c', 'd', false, [0, 1, 2, 3, 4]]);
  });

  it('arrive whole if one is larger than those before it', async () => {
    const { fetch } = await openSegments(['a', 'b', 'longer']);
    expect([await fetch(0), await fetch(1), await fetch(2)]).toEqual(['a', 'b', 'longer']);
  });

  it('fail only at the damaged one, which leaves no file', async () => {
    const { fetch } = await openSegments(['0000000', '1111111', 'damaged', '3333333']);
    expect([await fetch(0), await fetch(1)]).toEqual(['0000000', '1111111']);
    await expect(fetch(2)).rejects.toThrow(`${nameOf(2)} in the archive cannot be read: wrong checksum`);
    expect(existsSync(path)).toBe(false);
    expect(await fetch(3)).toBe('3333333');
  });
});
