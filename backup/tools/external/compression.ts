// Decompresses an archived WAL segment in the formats for which cfha needs no other program.
import { gunzipSync, zstdDecompressSync } from 'node:zlib';
import { describeError } from '../../../lib/jobs/job.ts';
import { limits } from '../../../lib/limits.ts';
import { decompressLz4 } from './lz4.ts';
import { ToolError } from './program.ts';

type Format = Readonly<{ magic: string; decompress: (bytes: Buffer, options: { maxOutputLength: number }) => Buffer }>;

const formats: readonly Format[] = [
  { magic: '1f8b08', decompress: gunzipSync },
  { magic: '28b52ffd', decompress: zstdDecompressSync },
  { magic: '04224d18', decompress: decompressLz4 },
];

/** Returns the content of a gzip, Zstandard or LZ4 file, and any other bytes unchanged. Throws `ToolError` if the file is damaged. */
export function decompress(bytes: Buffer): Buffer {
  const start = bytes.toString('hex', 0, 4);
  try {
    return (
      formats
        .find(({ magic }) => start.startsWith(magic))
        ?.decompress(bytes, { maxOutputLength: limits.walSegment.max }) ?? bytes
    );
  } catch (error) {
    throw new ToolError(`the compressed file is damaged (${describeError(error)})`);
  }
}
