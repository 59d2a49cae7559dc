// test/results.tsv: the last result of each case, and the state of the release gate.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { resultsFile, root } from '../../harness/checkout.ts';

const resultSchema = z.object({
  part: z.string(),
  verdict: z.enum(['passed', 'failed', 'skipped']),
  commit: z.string(),
  /** The start of the run. */
  at: z.iso.datetime(),
  seed: z.coerce.number(),
  seconds: z.coerce.number(),
  name: z.string(),
});

/** `at`: the start of the gate. An earlier result does not count for it. */
const gateSchema = z.object({
  part: z.literal('gate'),
  state: z.enum(['open', 'passed']),
  commit: z.string(),
  at: z.iso.datetime(),
});

export type Result = Readonly<z.infer<typeof resultSchema>>;
export type Gate = Readonly<z.infer<typeof gateSchema>>;
export type Results = Readonly<{ gate?: Gate | undefined; cases: readonly Result[] }>;

const columns = resultSchema.keyof().options;
const gateColumns = gateSchema.keyof().options;

function parseRow<S extends z.ZodObject>(schema: S, line: string): z.infer<S> {
  const fields = line.split('\t');
  const { data } = schema.safeParse(Object.fromEntries(Object.keys(schema.shape).map((key, n) => [key, fields[n]])));
  if (data === undefined) throw new Error(`${resultsFile} has a line that is no result: ${line}`);
  return data;
}

export function parseResults(text: string): Results {
  const lines = text.split('\n').slice(1).filter(Boolean);
  const gate = lines.find((line) => line.startsWith('gate\t'));
  return {
    gate: gate === undefined ? undefined : parseRow(gateSchema, gate),
    cases: lines.filter((line) => line !== gate).map((line) => parseRow(resultSchema, line)),
  };
}

/** Of two results of one case, only the second stays. */
export function formatResults({ gate, cases }: Results): string {
  const last = new Map(cases.map((one) => [`${one.part}\t${one.name}`, one]));
  const rows = [...last].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => columns.map((key) => one[key]));
  const gateRows = gate ? [gateColumns.map((key) => gate[key])] : [];
  return [columns, ...gateRows, ...rows].map((row) => `${row.join('\t')}\n`).join('');
}

const path = join(root, resultsFile);

export const readResults = (): Results => parseResults(existsSync(path) ? readFileSync(path, 'utf8') : '');

export function changeResults(change: (results: Results) => Partial<Results>): void {
  const results = readResults();
  writeFileSync(`${path}.${process.pid}`, formatResults({ ...results, ...change(results) }));
  renameSync(`${path}.${process.pid}`, path);
}
