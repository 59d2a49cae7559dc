// Decompresses the LZ4 frame format. Node.js lacks it, and pgBackRest links the library, so a node need not have the program lz4.
// https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md and lz4_Block_format.md
import { formatLimit, limits } from '../../../lib/limits.ts';

const flags = { blockChecksum: 0x10, contentSize: 0x08 };
const storedBlockBit = 2 ** 31;
const minMatchBytes = 4;

type Output = { bytes: Buffer; length: number };

/** Returns the content of one frame. Throws if the frame is cut off or malformed. The caller must verify the content's checksum. */
export function decompressLz4(frame: Buffer): Buffer {
  const descriptor = frame.readUInt8(4);
  const maxBlockBytes = 2 ** (8 + 2 * ((frame.readUInt8(5) >> 4) & 7));
  const checksumBytes = descriptor & flags.blockChecksum ? 4 : 0;
  const output: Output = { bytes: Buffer.alloc(0), length: 0 };
  let at = descriptor & flags.contentSize ? 15 : 7;
  for (let header = frame.readUInt32LE(at); header !== 0; header = frame.readUInt32LE(at)) {
    const block = frame.subarray(at + 4, at + 4 + (header % storedBlockBit));
    if (output.length + maxBlockBytes > output.bytes.length)
      output.bytes = Buffer.concat([output.bytes], 2 * (output.length + maxBlockBytes));
    if (header >= storedBlockBit) output.length += block.copy(output.bytes, output.length);
    else appendBlock(block, output);
    if (output.length > limits.walSegment.max)
      throw new RangeError(`its content is larger than ${formatLimit(limits.walSegment)}`);
    at += 4 + block.length + checksumBytes;
  }
  return output.bytes.subarray(0, output.length);
}

/** A block is a list of sequences: literal bytes, then a match that repeats earlier output. The last sequence has no match. */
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
  const [from, end] = [output.length - distance, output.length + length];
  if (distance === 0 || from < 0 || end > output.bytes.length) throw new RangeError('invalid match in LZ4 data');
  // A match may overlap its own output, so each step copies only the bytes that exist.
  while (output.length < end) {
    const count = Math.min(output.length - from, end - output.length);
    output.bytes.copyWithin(output.length, from, from + count);
    output.length += count;
  }
}
