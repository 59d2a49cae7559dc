// A file that bootstrap must put on a node.
import { hashText, type FileDestination } from '../../lib/host/files/transfer.ts';
import type { ReaderInput } from '../../lib/host/system-files/readers.ts';

export type WantedFile = FileDestination & {
  readonly content: string;
  readonly sha256: string;
  readonly description: string;
  readonly folderMode?: string;
  /** For a script: what it passes to other programs. */
  readonly readerInputs?: readonly ReaderInput[];
};

export const writtenByBootstrap = '# Written by cfha bootstrap: change the region file, not this one.\n';

type Rights = Partial<Pick<WantedFile, 'mode' | 'owner'>>;

/** By default the file belongs to root, and every user may read it. */
export function buildWantedFile(file: Omit<WantedFile, 'sha256' | 'bytes' | 'mode' | 'owner'> & Rights): WantedFile {
  return {
    mode: '0644',
    owner: 'root',
    ...file,
    bytes: Buffer.byteLength(file.content),
    sha256: hashText(file.content),
  };
}
