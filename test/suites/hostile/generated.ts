// The hostile postgres: every path that an action touches where postgres can write, and every parent of it, in every
// shape.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { postmaster } from '../../harness/agent/servers.ts';
import type { Rig } from '../../harness/agent/side.ts';
import { pick, seeded } from '../../harness/random.ts';
import { say, type Case } from '../../harness/suite/case.ts';
import type { Options } from '../../harness/suite/options.ts';
import { expect } from '../../harness/waiting.ts';
import { attempt, callAgent, undo, type Attempt } from './attempt.ts';
import { lines, type Line } from './lines.ts';
import { isDirectory, shapes, type Shape } from './paths/shapes.ts';
import { pathsIn, programsOfRoot, straceArgv, targetsOf, thinWalkedTrees } from './paths/trace.ts';
import { makeVictims, type Victims } from './paths/victims.ts';
import { notRun } from './proofs.ts';
import type { Scene } from './scenes.ts';
import { endProcesses, freeze, restore, type Stage } from './stage.ts';

/**
 * What the tests of a scene share. `paths`: those that its action touches. `programs`: the problems with root's
 * programs.
 */
type Prepared = Touched & { readonly stage: Stage; readonly victims: Victims };

/** Returns a scene in the state before its action. */
export type Prepare = (scene: Scene) => Promise<Prepared>;

/** Each scene is frozen and traced once, when its first test asks for it. */
export function prepareOnce(rig: Rig, showsPaths: boolean): Prepare {
  const victims = makeVictims(rig.root);
  const scenes = new Map<Scene, Promise<Prepared>>();
  const prepare = async (scene: Scene, folder: string): Promise<Prepared> => {
    await endProcesses();
    const stage = await freeze(rig, scene, folder);
    const touched = await touchedBy(stage);
    if (showsPaths) say(touched.paths.map((path) => `      ${nameIn(stage, path)}`).join('\n'));
    await expectUndisturbedExit(stage);
    return { ...touched, stage, victims };
  };
  return async (scene) => {
    const preparing = scenes.get(scene) ?? prepare(scene, join(rig.root, `s${scenes.size}`));
    scenes.set(scene, preparing);
    const prepared = await preparing.catch((cause: unknown) => {
      throw new Error(`${notRun}: ${String(cause)}`, { cause });
    });
    await restore(prepared.stage);
    return prepared;
  };
}

type Play = (prepared: Prepared, options: Options) => Promise<readonly string[]>;

/** Returns the tests of a scene: its named attacks, and the shapes on drawn paths or on all of them. */
export function casesOf(scene: Scene): readonly Case<Prepare>[] {
  const define = (name: string, play: Play): Case<Prepare> => ({
    name,
    level: 'full',
    play: async (prepare, options) => play(await prepare(scene), options),
  });
  const programCase = define(`${scene.name}: root runs no program of PostgreSQL’s`, ({ programs }) =>
    Promise.resolve(programs),
  );
  if (scene.touchesNoPath)
    return [programCase, define(`${scene.name}: touches no path of postgres`, ({ paths }) => Promise.resolve(paths))];
  return [
    ...lines.filter((line) => line.scene === scene.name).map((line) => define(line.name, (on) => playLine(on, line))),
    programCase,
    define(`${scene.name}: each shape, and each path`, playShapes),
  ];
}

const nameIn = (stage: Stage, path: string): string => relative(stage.side.root, path);

/** The seed pairs each shape with a path, and each path with a shape. `--all-pairs` plays every pair. */
function playShapes(prepared: Prepared, { seed, flags }: Options): Promise<readonly string[]> {
  const all = shapes.flatMap((shape) => attemptsOf(shape, prepared.paths));
  const random = seeded(seed);
  const groups = [...Map.groupBy(all, ({ shape }) => shape).values(), ...Map.groupBy(all, ({ path }) => path).values()];
  const drawn = new Set(groups.map((group) => pick(random, group)));
  return playAttempts(prepared, flags.includes('all-pairs') ? all : [...drawn]);
}

async function playLine(prepared: Prepared, line: Line): Promise<readonly string[]> {
  const { stage, paths } = prepared;
  const { at, otherwise, shape, undisturbed, times = 1 } = line;
  const path = paths.find((each) => at.test(nameIn(stage, each))) ?? (otherwise && join(stage.side.root, otherwise));
  if (path === undefined) return [`${notRun}: no path of the action is ${at.source}`];
  return playAttempts(
    prepared,
    Array.from({ length: times }, () => ({ path, shape, undisturbed })),
  );
}

function attemptsOf(shape: Shape, paths: readonly string[]): readonly Attempt[] {
  return paths.filter((path) => shape.ofDirectories !== true || isDirectory(path)).map((path) => ({ path, shape }));
}

/** If the action fails without any hostile path, its failure under attack proves nothing. */
async function expectUndisturbedExit(stage: Stage): Promise<void> {
  const { exit, output } = await callAgent(stage);
  expect(
    exit === stage.scene.exit,
    `without an attacker: exit code ${String(exit)}, not ${stage.scene.exit}: ${output.trim()}`,
  );
}

async function playAttempts({ stage, victims }: Prepared, attempts: readonly Attempt[]): Promise<readonly string[]> {
  if (attempts.length === 0) return [`${notRun}: the action touches no path that can have this shape`];
  const problems: string[] = [];
  let clean = true;
  for (const one of attempts) {
    if (!clean) await restore(stage);
    const found = await attempt(stage, victims, one);
    problems.push(...found.map((problem) => `${relative(stage.side.root, one.path)}, ${one.shape.name}: ${problem}`));
    clean = stage.scene.looksOnly === true && found.length === 0 && goesOn(stage, one.path);
  }
  return problems;
}

function goesOn(stage: Stage, path: string): boolean {
  undo(path);
  return stage.servers.every((node) => postmaster(stage.side, node) !== undefined);
}

type Touched = { readonly paths: readonly string[]; readonly programs: readonly string[] };

/** Twice: a name that is another one every time cannot be foreseen, and is found by who watches the directory. */
async function touchedBy(stage: Stage): Promise<Touched> {
  const [first, second] = [await traced(stage), pathsIn(await traced(stage))];
  // Judged by what was there before the call.
  await restore(stage);
  const targets = [...pathsIn(first)]
    .filter((path) => second.has(path))
    .flatMap((path) => targetsOf(path, stage.side.rig.owner))
    .filter((path) => path.startsWith(`${stage.side.root}/`));
  return {
    paths: thinWalkedTrees([...new Set(targets)].sort()),
    programs: programsOfRoot(first, stage.side.rig.programs),
  };
}

async function traced(stage: Stage): Promise<readonly string[]> {
  const file = `${stage.side.root}-trace`;
  await restore(stage);
  const { exit, output } = await callAgent(withLongLimit(stage), ['strace', ...straceArgv(file), '--']);
  // An action that ends early has not touched all its paths.
  if (stage.scene.exit === 0 && exit !== 0)
    throw new Error(`below strace: exit code ${String(exit)}: ${output.trim()}`);
  return readFileSync(file, 'utf8').split('\n');
}

/**
 * strace makes an action several times slower. An action that fails may wait for its whole limit, which is only
 * doubled.
 */
function withLongLimit(stage: Stage): Stage {
  const limitMs = stage.scene.exit === 0 ? 180_000 : 2 * stage.scene.limitMs;
  return {
    ...stage,
    scene: { ...stage.scene, limitMs },
    env: { ...stage.env, OCF_RESKEY_CRM_meta_timeout: String(limitMs) },
  };
}
