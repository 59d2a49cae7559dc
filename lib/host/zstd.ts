// Compresses with Zstandard. node:zlib is loaded at the first use, so that it adds nothing to the start of the agent.
// https://nodejs.org/docs/latest-v26.x/api/zlib.html#class-zstdoptions

/** Returns one frame with a checksum of its content, at the fastest regular level. */
export function compressFrame(content: Buffer): Buffer {
  const { zstdCompressSync, constants } = process.getBuiltinModule('node:zlib');
  return zstdCompressSync(content, {
    chunkSize: 1 << 20,
    pledgedSrcSize: content.length,
    params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 },
  });
}

/** Throws if the frame is incomplete, fails its checksum, or has more than `maxBytes` of content. */
export function decompressFrame(frame: Buffer, maxBytes: number): Buffer {
  const { zstdDecompressSync } = process.getBuiltinModule('node:zlib');
  return zstdDecompressSync(frame, { chunkSize: maxBytes, maxOutputLength: maxBytes });
}
