// Lets commands such as `cfha status` print their saved output from the tar file that `cfha report` writes, instead of
// querying a running region.
import { readByteRange } from '../lib/host/files/bounded-read.ts';
import type { Output } from '../lib/host/terminal.ts';
import type { SavedOutputOptions, ReportedCommand } from '../verify/support-report/answers.ts';

type ReportArchiveOptions = Omit<SavedOutputOptions, 'file'> & { readonly file: string | undefined };

/**
 * Prints the command's output that is saved in the archive, and returns the saved exit code. Returns undefined unless
 * the file is an archive.
 */
export async function printFromReportArchive(
  command: ReportedCommand,
  { file = '', ...options }: ReportArchiveOptions,
  output: Output,
): Promise<number | undefined> {
  if (!isArchive(file)) return undefined;
  return (await import('../verify/support-report/answers.ts')).printSavedOutput(command, { ...options, file }, output);
}

/** The marks by which gzip and tar recognise their files. */
const archiveMarks = [
  { from: 0, mark: Buffer.from([0x1f, 0x8b]) },
  { from: 257, mark: Buffer.from('ustar\0') },
] as const;

/** The content counts too, because browsers and mail programs rename and decompress attachments. */
export function isArchive(file: string): boolean {
  return (
    /\.(tar|tgz|gz)$/i.test(file) ||
    archiveMarks.some(({ from, mark }) => readByteRange(file, { from, to: from + mark.length })?.equals(mark) === true)
  );
}
