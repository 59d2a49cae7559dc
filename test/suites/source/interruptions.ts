// Runs that end too early: within a command, or between two commands. The next run must start from their remains.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from '../../../bootstrap/engine/goal.ts';
import { resolveOwnCall } from '../../../lib/host/node-calls/own-program.ts';
import { bring, expectEqual, refusal, startRegion, type Source } from '../../harness/bootstrap/goals.ts';
import { createSource, describeContent, startSource, stopSource, type Move } from '../../harness/bootstrap/source.ts';
import { becomesTrue } from '../../harness/waiting.ts';

/** Kills a command, with all processes of its group, as soon as the file is there. */
async function killWhen({ run, input }: Command, file: string): Promise<void> {
  const { argv, env } = resolveOwnCall({ argv: run, env: {} });
  const [program, ...args] = argv;
  const options = { cwd: '/', detached: true, env: { ...process.env, ...env } };
  const child = spawn(program, args, { ...options, stdio: ['pipe', 'ignore', 'ignore'] });
  child.stdin.end(input ?? '');
  const ended = once(child, 'close');
  if (
    !(await becomesTrue(() => existsSync(file) || child.exitCode !== null, { seconds: 600, everyMs: 5 })) ||
    child.exitCode !== null
  )
    throw new Error(`the command ended without ${file}`);
  process.kill(-(child.pid ?? 0), 'SIGKILL');
  await ended;
  throw new Error('killed');
}

/**
 * Kills the run at this command, when the file is there. A relative path starts in the directory of the unfinished
 * data.
 */
export async function interrupt(move: Move, source: Source, { at, file }: { at: RegExp; file: string }): Promise<void> {
  const path = resolve(move.to.root, 'main.cfha-new', file);
  const killed = await bring(move, source, (command) =>
    at.test(command.summary) ? killWhen(command, path) : Promise.resolve(),
  ).then(() => 'not killed', String);
  expectEqual(killed, 'Error: killed', `interrupted at ${file}`);
}

/** Ends a run after `count` commands. Returns the summary of the next one; undefined if the run has completed. */
async function endAfter(move: Move, source: Source, count: number): Promise<string | undefined> {
  const end = new Error('ended');
  const summaries: string[] = [];
  try {
    await bring(move, source, ({ summary }) =>
      summaries.push(summary) > count ? Promise.reject(end) : Promise.resolve(),
    );
    return undefined;
  } catch (error) {
    if (error !== end) throw error;
    return summaries.at(-1);
  }
}

/** Only these commands follow the rename of the complete copy. */
const afterRename = /^(keep a server from starting|mark the tablespaces as complete|$)/;

/** Each run gets one command further than the run before. Until the rename, the region has no data directory. */
export async function interruptAfterEachCommand(move: Move, source: Source): Promise<void> {
  await createSource(move);
  const before = await describeContent(move.from);
  if ('upgrade' in source) await stopSource(move);
  let count = 1;
  for (; !afterRename.test((await endAfter(move, source, count)) ?? ''); count++) {
    expectEqual(existsSync(join(move.to.root, 'main')), false, `the region has data after ${count} commands`);
    expectEqual(await refusal(move, source), undefined, `the preflight after ${count} commands`);
  }
  expectEqual(count > 10, true, `more than ${count} commands`);
  await startRegion(move, source);
  expectEqual(await describeContent(move.to), before, 'the copy');
  if ('upgrade' in source) await startSource(move);
  expectEqual(await describeContent(move.from), before, 'the source');
}
