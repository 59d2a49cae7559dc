// Lets the commands that read a region read an archive of `cfha report` instead.
import type { Output } from '../lib/host/terminal.ts';
import type { ReadingOptions, ReportedCommand } from '../verify/bundle/answers.ts';

type FileOptions = Omit<ReadingOptions, 'file'> & { readonly file: string | undefined };

/** Prints the answer in the archive, and returns its exit code; undefined if the name of the file is not that of an archive. */
export async function answerFromReport(
  command: ReportedCommand,
  { file = '', ...options }: FileOptions,
  output: Output,
): Promise<number | undefined> {
  if (!/\.(tar\.gz|tgz)$/.test(file)) return undefined;
  return (await import('../verify/bundle/answers.ts')).printReportedAnswer(command, { ...options, file }, output);
}
