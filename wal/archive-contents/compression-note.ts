// The file cfha-compressed, which an archive has while it may have compressed segments. By that file, cfha bootstrap
// learns without a listing that an earlier version could not read the archive.
import { join } from 'node:path';
import { syncDirectory, writeBytes, type FileSystem } from '../disk.ts';
import { compressionNoteName } from '../../meta/wal/archive.ts';

export const buildCompressionNotePath = (archive: string): string => join(archive, compressionNoteName);

/** Must be called before a compressed segment gets its name. */
export function noteCompression(disk: FileSystem, archive: string): void {
  const path = buildCompressionNotePath(archive);
  if (disk.existsSync(path)) return;
  writeBytes(disk, Buffer.alloc(0), { to: path, flags: 'w', sync: true });
  syncDirectory(disk, archive);
}
