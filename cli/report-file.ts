// Lets commands such as `cfha status` print their saved output from the tar file that `cfha report` writes, instead of querying a running
// region.
import type { Output } from '../lib/host/terminal.ts';
import type { SavedOutputOptions, ReportedCommand } from '../verify/bundle/answers.ts';

type ReportArchiveOptions = Omit<SavedOutputOptions, 'file'> & { readonly file: string | undefined };

/**
 * Prints the command's output that is saved in the archive, and returns the saved exit code. Returns undefined unless the file name ends in
 * .tar.gz or .tgz.
 */
export async function printFromReportArchive(
  command: ReportedCommand,
  { file = '', ...options }: ReportArchiveOptions,
  output: Output,
): Promise<number | undefined> {
  if (!/\.(tar\.gz|tgz)$/.test(file)) return undefined;
  return (await import('../verify/bundle/answers.ts')).printSavedOutput(command, { ...options, file }, output);
}
