// Writes a site's own records, which only root may change and every user may read.
import { dirname } from 'node:path';
import { makeDirectory, replaceFile } from '../../lib/host/files/disk.ts';

export function writePublicFile(file: string, text: string): void {
  makeDirectory(dirname(file), { uid: 0, gid: 0, mode: 0o755 });
  replaceFile(file, text, { uid: 0, gid: 0, mode: 0o644 });
}
