// The last result of each case. Runs record into a file that git ignores; test/results.tsv is written once for each
// release, and has the results that count for it.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { resultsFile, resultsFolder, root } from '../../harness/checkout.ts';

const resultSchema = z.object({
  part: z.string(),
  verdict: z.enum(['passed', 'failed', 'skipped']),
  commit: z.string(),
  /** The start of the run. */
  at: z.iso.datetime(),
  seed: z.coerce.number(),
  seconds: z.coerce.number(),
  name: z.string(),
  /** Why the case was skipped. */
  reason: z.string().optional(),
});

export type Result = Readonly<z.infer<typeof resultSchema>>;

const columns = resultSchema.keyof().options;

function parseRow(line: string): Result {
  const fields = line.split('\t');
  const { data } = resultSchema.safeParse(Object.fromEntries(fields.map((field, n) => [columns[n], field])));
  if (data === undefined) throw new Error(`a file of results has a line that is no result: ${line}`);
  return data;
}

export const parseResults = (text: string): readonly Result[] =>
  text.split('\n').slice(1).filter(Boolean).map(parseRow);

/** Of two results of one case, only the later one stays. */
export function keepLatest(results: readonly Result[]): readonly Result[] {
  const byTime = results.toSorted((a, b) => a.at.localeCompare(b.at));
  const last = new Map(byTime.map((one) => [`${one.part}\t${one.name}`, one]));
  return [...last].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
}

export function formatResults(results: readonly Result[]): string {
  const rows = keepLatest(results).map((one) =>
    columns.map((key) => String(one[key] ?? '').replaceAll(/[\t\n]/g, ' ')),
  );
  return [columns, ...rows].map((row) => `${row.join('\t').trimEnd()}\n`).join('');
}

const releasedPath = join(root, resultsFile);
const recordedPath = join(resultsFolder, 'results.tsv');

const readFile = (path: string): readonly Result[] => parseResults(existsSync(path) ? readFileSync(path, 'utf8') : '');

function writeFile(path: string, results: readonly Result[]): void {
  writeFileSync(`${path}.${process.pid}`, formatResults(results));
  renameSync(`${path}.${process.pid}`, path);
}

export const readReleasedResults = (): readonly Result[] => readFile(releasedPath);

export const writeReleasedResults = (results: readonly Result[]): void => writeFile(releasedPath, results);

/** Returns the last result of each case, whether or not it still counts. */
export const readResults = (): readonly Result[] => keepLatest([...readReleasedResults(), ...readFile(recordedPath)]);

export const recordResults = (fresh: readonly Result[]): void =>
  writeFile(recordedPath, [...readFile(recordedPath), ...fresh]);
