// Decompresses the LZ4 frame format. Node.js lacks it, and pgBackRest links the library, so a node need not have the
// program lz4.
// https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md and lz4_Block_format.md
import type { FileHandle } from 'node:fs/promises';

const flags = { blockChecksum: 0x10, contentSize: 0x08 };
const storedBlockBit = 2 ** 31;
const minMatchBytes = 4;
/** A match reaches back this far at most, also into earlier blocks. */
const windowBytes = 65_535;

type Output = { readonly bytes: Buffer; length: number };

/**
 * Yields the blocks of one frame. Throws if the frame is cut off or malformed. The caller must verify the content's
 * checksum.
 */
export async function* decompressLz4(file: FileHandle): AsyncIterable<Buffer> {
  const start = await readExactly(file, 0, 6);
  const descriptor = start.readUInt8(4);
  const maxBlockBytes = 2 ** (8 + 2 * ((start.readUInt8(5) >> 4) & 7));
  const checksumBytes = descriptor & flags.blockChecksum ? 4 : 0;
  let window: Buffer = Buffer.alloc(0);
  for (let at = descriptor & flags.contentSize ? 15 : 7; ;) {
    const header = (await readExactly(file, at, 4)).readUInt32LE();
    if (header === 0) return;
    if (header % storedBlockBit > maxBlockBytes) throw new RangeError('invalid block size in LZ4 data');
    const block = await readExactly(file, at + 4, header % storedBlockBit);
    const output: Output = { bytes: Buffer.concat([window], window.length + maxBlockBytes), length: window.length };
    if (header >= storedBlockBit) output.length += block.copy(output.bytes, output.length);
    else appendBlock(block, output);
    yield output.bytes.subarray(window.length, output.length);
    window = output.bytes.subarray(0, output.length).subarray(-windowBytes);
    at += 4 + block.length + checksumBytes;
  }
}

async function readExactly(file: FileHandle, at: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, at);
  if (bytesRead < length) throw new RangeError('unexpected end of LZ4 data');
  return buffer;
}

/**
 * A block is a list of sequences: literal bytes, then a match that repeats earlier output. The last sequence has no
 * match.
 */
function appendBlock(block: Buffer, output: Output): void {
  let at = 0;
  const readLength = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = block.readUInt8(at++);
    return length;
  };
  for (;;) {
    const token = block.readUInt8(at++);
    const literals = readLength(token >> 4);
    output.length += block.copy(output.bytes, output.length, at, at + literals);
    at += literals;
    if (at === block.length) return;
    const distance = block.readUInt16LE(at);
    at += 2;
    appendMatch(output, distance, readLength(token & 15) + minMatchBytes);
  }
}

function appendMatch(output: Output, distance: number, length: number): void {
  const from = output.length - distance;
  const end = output.length + length;
  if (distance === 0 || from < 0 || end > output.bytes.length) throw new RangeError('invalid match in LZ4 data');
  // A match may overlap its own output, so each step copies only the bytes that exist.
  while (output.length < end) {
    const count = Math.min(output.length - from, end - output.length);
    output.bytes.copyWithin(output.length, from, from + count);
    output.length += count;
  }
}
