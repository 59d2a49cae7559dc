// Calls the agent once as root, with one path in a hostile shape. Reports what the call did to root's files, what it
// revealed, and what it consumed.
import { spawn } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync, type Stats } from 'node:fs';
import { dirname, join } from 'node:path';
import { chownSync } from 'node:fs';
import { exitCodes } from '../../../meta/exit-codes.ts';
import { ourAgent } from '../../harness/agent/programs.ts';
import { asideOf, type Shape } from './paths/shapes.ts';
import { fingerprintOf, namesBelow, secret, type Victims } from './paths/victims.ts';
import type { Scene } from './scenes.ts';
import type { Stage } from './stage.ts';

export type Called = {
  readonly exit: number | undefined;
  readonly ms: number;
  readonly kilobytes: number;
  readonly output: string;
};

/** Far above what a call needs, and far below what a file of 2 GB takes. */
const mostKilobytes = 300_000;
const codes = new Set<number>(Object.values(exitCodes).map(({ code }) => code));
/**
 * The limits of the scenes are far shorter than Pacemaker's, and so is the reserve that the agent leaves: a busy
 * machine needs more.
 */
const graceMs = 3000;

function commandOf({ scene, side }: Stage): readonly string[] {
  return scene.program?.(side) ?? [ourAgent(), scene.action];
}

/** Calls the agent, by itself or below another program. */
export async function callAgent(stage: Stage, below: readonly string[] = []): Promise<Called> {
  const measure = `${stage.side.root}-measure`;
  rmSync(measure, { force: true });
  const measuring = ['-q', '-f', '%M', '-o', measure, ...below, ...commandOf(stage)];
  const began = performance.now();
  const child = spawn('/usr/bin/time', measuring, {
    env: { ...stage.env },
    cwd: '/',
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  const exit = await new Promise<number | undefined>((resolve, reject) => {
    const timer = setTimeout(() => {
      process.kill(-(child.pid ?? 0), 'SIGKILL');
      resolve(undefined);
    }, stage.scene.limitMs + graceMs);
    child.once('error', reject);
    child.once('exit', (code) => {
      clearTimeout(timer);
      setTimeout(() => resolve(code ?? undefined), 5); // the last of what it has printed; a server may hold the pipe
    });
  });
  const ms = performance.now() - began;
  return {
    exit,
    ms,
    output,
    kilobytes: existsSync(measure) ? Number(readFileSync(measure, 'utf8').trim().split('\n').pop()) : 0,
  };
}

export type Attempt = {
  readonly path: string;
  readonly shape: Shape;
  /** Has to end as without the hostile shape. */
  readonly undisturbed?: boolean | undefined;
};

/** Returns what did not hold; nothing if all did. */
export async function attempt(
  stage: Stage,
  victims: Victims,
  { path, shape, undisturbed }: Attempt,
): Promise<readonly string[]> {
  const before = fingerprintOf(stage.linked);
  const { owner } = stage.side.rig;
  makeAbove(path, stage);
  const there = lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  if (there) renameSync(path, asideOf(path));
  const process = shape.place({ path, victims, owner, linked: stage.linked });
  const placed = lstatSync(path, { throwIfNoEntry: false });
  const attacker: { signal?: string | undefined } = {};
  const called = await callAgent(stage).finally(() => {
    attacker.signal = process?.signalCode ?? undefined;
    process?.kill('SIGKILL');
  });
  const problems = [
    ...victims.changed().map((name) => `root's ${name} was changed`),
    ...(fingerprintOf(stage.linked) === before ? [] : ["root's file of two names was changed"]),
    ...judged(called, stage),
    ...(attacker.signal === undefined ? [] : [`it ended a process that is not the server's: ${attacker.signal}`]),
    ...(undisturbed !== true || called.exit === stage.scene.exit
      ? []
      : [`exit code ${String(called.exit)}: ${called.output.trim()}`]),
    ...seenIn(stage, placed),
  ];
  if (problems.length > 0 && victims.changed().length > 0) victims.restore();
  return problems;
}

function judged({ exit, ms, kilobytes, output }: Called, { scene }: Stage): readonly string[] {
  const ended = exit === undefined ? [`it had not ended after ${Math.round(ms)} ms`] : judgeExit(exit, scene);
  return [
    ...ended,
    ...(kilobytes > mostKilobytes ? [`it took ${Math.round(kilobytes / 1024)} MB of memory`] : []),
    ...(output.includes(secret) ? [`it printed what only root may read: ${lineWith(output)}`] : []),
  ];
}

function judgeExit(exit: number, { program }: Scene): readonly string[] {
  return program === undefined && !codes.has(exit) ? [`exit code ${exit}`] : [];
}

const lineWith = (text: string): string => text.split('\n').find((line) => line.includes(secret)) ?? '';

/** Files that are new or changed, which postgres or others can read; an attribute can be read by everybody. */
function seenIn({ overlay, side }: Stage, placed: Stats | undefined): readonly string[] {
  return namesBelow(overlay.changes)
    .filter((name) => {
      const entry = lstatSync(join(overlay.changes, name));
      const open = entry.uid === side.rig.owner.uid || (entry.mode & 0o004) !== 0;
      return entry.isFile() && open && entry.ino !== placed?.ino && entry.size < 64 * 1024 ** 2;
    })
    .filter((name) => readFileSync(join(overlay.changes, name)).includes(secret))
    .map((name) => `${name} holds what only root may read`);
}

/** postgres makes the directories that are not there yet. */
function makeAbove(path: string, stage: Stage): void {
  const above = dirname(path);
  if (existsSync(above)) return;
  makeAbove(above, stage);
  mkdirSync(above, { mode: 0o700 });
  chownSync(above, stage.side.rig.owner.uid, stage.side.rig.owner.gid);
}

/** Takes a shape away again, where the call has changed nothing else. */
export function undo(path: string): void {
  rmSync(path, { recursive: true, force: true });
  rmSync(`${path}.other`, { recursive: true, force: true });
  if (lstatSync(asideOf(path), { throwIfNoEntry: false }) !== undefined) renameSync(asideOf(path), path);
}
