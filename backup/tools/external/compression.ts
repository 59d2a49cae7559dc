// Reads an archived WAL file in pieces, because a segment can have 1 GB. Decompresses the formats for which cfha needs
// no other program.
import type { FileHandle } from 'node:fs/promises';
import { Readable, type Transform } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { describeError } from '../../../lib/jobs/job.ts';
import { formatLimit, limits } from '../../../lib/limits.ts';
import { kilobyte } from '../../../lib/units/size.ts';
import { openToRead } from '../../work-directory.ts';
import { decompressLz4 } from './lz4.ts';
import { ToolError } from './program.ts';

/** The pieces of a file. Damage shows as a `ToolError`, which may follow the last piece. */
export type Content = AsyncIterable<Buffer>;

type Format = Readonly<{ magic: string; decompress: (file: FileHandle) => Content }>;

const chunkSize = 256 * kilobyte;

const formats: readonly Format[] = [
  { magic: '1f8b08', decompress: (file) => readThrough(file, createGunzip({ chunkSize })) },
  { magic: '28b52ffd', decompress: (file) => readThrough(file, createZstdDecompress({ chunkSize })) },
  { magic: '04224d18', decompress: decompressLz4 },
];

/**
 * Yields the content of a gzip, Zstandard or LZ4 file, and any other file unchanged. Each call begins at the start of
 * the file.
 */
export async function* readDecompressed(file: FileHandle): Content {
  let format: Format | undefined;
  let bytes = 0;
  try {
    const start = (await file.read(Buffer.alloc(4), 0, 4, 0)).buffer.toString('hex');
    format = formats.find(({ magic }) => start.startsWith(magic));
    for await (const chunk of format?.decompress(file) ?? readChunks(file)) {
      bytes += chunk.length;
      if (bytes > limits.walSegment.max)
        throw new RangeError(`its content is larger than ${formatLimit(limits.walSegment)}`);
      yield chunk;
    }
  } catch (error) {
    const cause = describeError(error);
    throw new ToolError(format === undefined ? cause : `the compressed file is damaged (${cause})`);
  }
}

/** Calls `use` with the decompressed content of the file at `path`. */
export async function withContent<T>(path: string, use: (content: Content) => Promise<T>): Promise<T> {
  await using file = await openToRead(path);
  return await use(readDecompressed(file));
}

/** With `compose`, a decoder's error at the end of a file that is cut off would be an uncaught exception. */
function readThrough(file: FileHandle, decoder: Transform): Content {
  const source = Readable.from(readChunks(file), { objectMode: false });
  source.on('error', (error) => decoder.destroy(error));
  decoder.on('close', () => source.destroy());
  return source.pipe(decoder);
}

async function* readChunks(file: FileHandle): Content {
  for (let at = 0; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(chunkSize), 0, chunkSize, at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
