// Writes the report of `cfha verify` into files: JUnit XML and HTML.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { formatHtmlReport, type ReportPage } from './report/html.ts';
import { formatJunitReport } from './report/junit.ts';
import type { VerificationResult } from './verification-result.ts';
import type { Terminal } from '../lib/host/terminal.ts';
import { formatErrorMessage } from '../lib/host/system-error.ts';

export type ReportPaths = { readonly junit: string | undefined; readonly html: string | undefined };

/**
 * Writes the report into the files that the options name. Returns false, and prints why, if a file cannot be written.
 */
export function writeReports(
  findings: VerificationResult,
  { junit, html, page }: ReportPaths & { readonly page: ReportPage },
  err: Terminal['err'],
): boolean {
  const wanted = [
    ...(junit === undefined ? [] : [[junit, () => formatJunitReport(findings)] as const]),
    ...(html === undefined ? [] : [[html, () => formatHtmlReport(findings, page)] as const]),
  ];
  return wanted.map(([file, text]) => writeReport(file, text(), err)).every(Boolean);
}

function writeReport(file: string, text: string, err: Terminal['err']): boolean {
  try {
    writeFileSync(resolve(file), text);
    return true;
  } catch (error) {
    err(`cfha: ${file} cannot be written: ${formatErrorMessage(error)}\n`);
    return false;
  }
}

/**
 * Writes a file that does not exist yet and that only its owner can read. Returns false, and prints why, if that fails.
 */
export function writeNewReport(file: string, content: Buffer, err: Terminal['err']): boolean {
  try {
    writeFileSync(resolve(file), content, { flag: 'wx', mode: 0o600 });
    return true;
  } catch (error) {
    err(`cfha: ${file} cannot be written: ${formatErrorMessage(error)}\n`);
    return false;
  }
}
