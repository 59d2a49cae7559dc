// The hostile postgres: every path that an action touches where postgres can write, and every parent of it, in every shape.
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { postmaster } from '../../harness/agent/servers.ts';
import type { Rig } from '../../harness/agent/side.ts';
import { seeded } from '../../harness/random.ts';
import { attempt, callAgent, undo, type Attempt } from './attempt.ts';
import { lines, type Line } from './lines.ts';
import { allScenes } from './other-scenes.ts';
import { isDirectory, shapes, type Shape } from './paths/shapes.ts';
import { pathsIn, programsOfRoot, straceArgv, targetsOf, thinWalkedTrees } from './paths/trace.ts';
import { makeVictims, type Victims } from './paths/victims.ts';
import { notRun } from './proofs.ts';
import { chosenFrom } from './sample.ts';
import type { Scene } from './scenes.ts';
import { freeze, restore, type Stage } from './stage.ts';

export type Extent = {
  readonly core: boolean;
  readonly seed: number;
  /** By the name of a case. */
  readonly isChosen: (name: string) => boolean;
  readonly paths: boolean;
  /** Only what has a name, and nothing by chance. */
  readonly lines: boolean;
};

/** What is counted: a test is an action with one shape, at all paths. */
export type ReportCase = (name: string, problems: readonly string[], tried: number) => void;

type Tally = { readonly paths: Set<string>; readonly actions: Set<string>; tried: number };

export async function playGenerated(rig: Rig, extent: Extent, report: ReportCase): Promise<string> {
  const victims = makeVictims(rig.root);
  const tally: Tally = { paths: new Set(), actions: new Set(), tried: 0 };
  for (const [n, scene] of allScenes.entries()) {
    if (!namesOf(scene).some(extent.isChosen)) continue;
    if (isLeftOut(scene, extent)) continue;
    await playScene({ rig, scene, n, victims, tally, report }, extent).catch((error: unknown) =>
      report(scene.name, [String(error)], 0),
    );
  }
  const [paths, actions] = [tally.paths.size, tally.actions.size];
  return `${paths} paths x ${shapes.length} shapes x ${actions} actions: ${tally.tried} calls`;
}

function isLeftOut(scene: Scene, { core, lines: named }: Extent): boolean {
  return linesOf(scene).length === 0 && (named || (core && scene.inCore === 0));
}

const nameOf = (scene: Scene, shape: Shape): string => `${scene.name}: ${shape.name}`;
export const formatUndisturbedName = (scene: string): string => `${scene}: without an attacker`;
const programsNameOf = (scene: Scene): string => `${scene.name}: root runs no program of PostgreSQL’s`;
const linesOf = (scene: Scene): readonly Line[] => lines.filter((line) => line.scene === scene.name);

/** The names of the tests of a scene. */
export function namesOf(scene: Scene): readonly string[] {
  return [
    ...linesOf(scene).map(({ name }) => name),
    programsNameOf(scene),
    ...shapes.map((shape) => nameOf(scene, shape)),
  ];
}

type Playing = {
  readonly rig: Rig;
  readonly scene: Scene;
  readonly n: number;
  readonly victims: Victims;
  readonly tally: Tally;
  readonly report: ReportCase;
};

async function playScene(playing: Playing, extent: Extent): Promise<void> {
  const { rig, scene, n, victims, tally, report } = playing;
  const stage = await freeze(rig, scene, join(rig.root, `s${n}`));
  const { paths, programs } = await touchedBy(stage);
  tally.actions.add(scene.name);
  if (extent.paths) console.log(paths.map((path) => `      ${nameIn(stage, path)}`).join('\n'));
  for (const path of paths) tally.paths.add(nameIn(stage, path));
  await restore(stage);
  report(formatUndisturbedName(scene.name), await wrongUndisturbed(stage), 1);
  report(programsNameOf(scene), programs, 1);
  await playLines(playing, stage, { paths, isChosen: extent.isChosen });
  const all = extent.lines ? [] : shapes.flatMap((shape) => attemptsOf(shape, paths));
  const chosen = extent.core ? chosenFrom(all, { count: scene.inCore, random: seeded(extent.seed + n) }) : all;
  for (const shape of shapes) {
    const own = chosen.filter((each) => each.shape === shape && extent.isChosen(nameOf(scene, shape)));
    if (own.length === 0) continue;
    tally.tried += own.length;
    report(nameOf(scene, shape), await playShape(stage, victims, own), own.length);
  }
  await restore(stage);
}

const nameIn = (stage: Stage, path: string): string => relative(stage.side.root, path);

type Choice = Pick<Extent, 'isChosen'> & { readonly paths: readonly string[] };

const placeOf = ({ side }: Stage, { otherwise }: Line): string | undefined =>
  otherwise === undefined ? undefined : join(side.root, otherwise);

async function playLines(
  { scene, victims, report }: Playing,
  stage: Stage,
  { paths, isChosen }: Choice,
): Promise<void> {
  for (const line of linesOf(scene).filter(({ name }) => isChosen(name))) {
    const path = paths.find((each) => line.at.test(nameIn(stage, each))) ?? placeOf(stage, line);
    const { shape, undisturbed, times = 1 } = line;
    const calls = path === undefined ? [] : Array.from({ length: times }, () => ({ path, shape, undisturbed }));
    report(line.name, path === undefined ? [`${notRun}: no path of the action is ${line.at.source}`] : await playShape(stage, victims, calls), calls.length); // prettier-ignore
  }
}

function attemptsOf(shape: Shape, paths: readonly string[]): readonly Attempt[] {
  return paths.filter((path) => shape.ofDirectories !== true || isDirectory(path)).map((path) => ({ path, shape }));
}

/** What is wrong without any hostile path: then nothing is tested. */
async function wrongUndisturbed(stage: Stage): Promise<readonly string[]> {
  const { exit, output } = await callAgent(stage);
  return exit === stage.scene.exit ? [] : [`exit code ${String(exit)}, not ${stage.scene.exit}: ${output.trim()}`];
}

async function playShape(stage: Stage, victims: Victims, attempts: readonly Attempt[]): Promise<readonly string[]> {
  const problems: string[] = [];
  let clean = false;
  for (const one of attempts) {
    if (!clean) await restore(stage);
    const found = await attempt(stage, victims, one);
    problems.push(...found.map((problem) => `${relative(stage.side.root, one.path)}: ${problem}`));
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

/** strace makes an action several times slower. An action that fails may wait for its whole limit, which is only doubled. */
function withLongLimit(stage: Stage): Stage {
  const limitMs = stage.scene.exit === 0 ? 180_000 : 2 * stage.scene.limitMs;
  return {
    ...stage,
    scene: { ...stage.scene, limitMs },
    env: { ...stage.env, OCF_RESKEY_CRM_meta_timeout: String(limitMs) },
  };
}
