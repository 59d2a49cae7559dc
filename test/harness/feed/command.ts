// Runs `cfha feed`, and edits its file.
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { ourAgent } from '../agent/programs.ts';
import { expect } from '../waiting.ts';

/** `memoryBytes`: the limit of the command's private memory. */
type WithFile = Readonly<{ file: string; memoryBytes?: number }>;

export type Result = { readonly code: number; readonly out: string; readonly err: string };

/** Runs `cfha feed COMMAND FILE` as root. `command`: the words before the file. */
export function runFeed(
  { file, memoryBytes }: WithFile,
  command: string,
  ...options: readonly string[]
): Promise<Result> {
  const program = ourAgent().replace(/cfpgsql$/, 'cfha');
  return new Promise((resolve) => {
    execFile(
      'prlimit',
      [`--data=${memoryBytes ?? 'unlimited'}`, program, 'feed', ...command.split(' '), file, ...options],
      { timeout: 3_600_000, maxBuffer: 1 << 26 },
      (error, out, err) => resolve({ code: error === null ? 0 : Number(error.code ?? -1), out, err }),
    );
  });
}

/** Runs a command that must succeed, and returns its output. */
export async function mustFeed(feed: WithFile, command: string, ...options: readonly string[]): Promise<string> {
  const { code, out, err } = await runFeed(feed, command, ...options);
  if (code !== 0) throw new Error(`cfha feed ${command}: exit code ${code}\n${out}${err}`);
  return out;
}

/** Replaces keys of the feed file. The value undefined removes a key. */
export function editFeedFile({ file }: WithFile, keys: object): void {
  writeFileSync(file, JSON.stringify({ ...(JSON.parse(readFileSync(file, 'utf8')) as object), ...keys }));
}

/** Checks the exit code of a command, and a text on its stdout or stderr. */
export async function expectExit(running: Promise<Result>, code: number, text: string): Promise<void> {
  const found = await running;
  expect(
    found.code === code && (found.out + found.err).includes(text),
    `expected ${code}, ${text}: ${JSON.stringify(found)}`,
  );
}
