// The evidence about a former primary against PostgreSQL's own word, on random histories of real servers; rejoining,
// killed at every step.
import { rmSync } from 'node:fs';
import { listInterruptions } from '../../harness/agent/interruption/interrupted.ts';
import type { Rig } from '../../harness/agent/side.ts';
import { isUp, promote, sql, stop, tryStart, type Instance, makeRoot } from '../../harness/postgres/instance.ts';
import { crash, play, type World } from '../../harness/postgres/random-history.ts';
import type { Case } from '../../harness/suite/case.ts';
import { onServers } from '../../harness/suite/on-servers.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { goneWal } from './gone.ts';
import { idlePrimaryCases } from './idle-primary.ts';
import { rejoins } from './interrupted.ts';
import { judge } from './judge.ts';

const tally: Record<string, number> = {};
const count = (key: string): void => void (tally[key] = (tally[key] ?? 0) + 1);

/** Every other server, stopped or crashed, against one that is a primary at the end. */
async function conclude(world: World): Promise<string[]> {
  const primary = (await somePrimary(world)) ?? (await promoteAny(world));
  const judges: string[] = [];
  const problems: string[] = [];
  for (const local of world.instances.filter((one) => one !== primary)) {
    if (isUp(local)) await (world.roll(2) === 0 ? crash(local) : stop(local, 'fast'));
    const judged = await judge(local, primary);
    count(judged.evidence.verdict);
    judges.push(...judged.compared);
    const says = JSON.stringify(judged.evidence);
    problems.push(...judged.problems.map((problem) => `${local.name} against ${primary.name}: ${says}: ${problem}`));
  }
  for (const by of judges) count(`by ${by}`);
  return judges.length === 0 ? [...problems, 'no verdict was compared with PostgreSQL or with the bytes'] : problems;
}

/** Gives a primary to a history that has ended with standbys only. */
async function promoteAny({ instances, story }: World): Promise<Instance> {
  for (const one of instances.filter(isUp)) if (await promote(one)) return one;
  throw new Error(`no server can become the primary: ${story.join('; ')}`);
}

async function somePrimary({ instances }: World): Promise<Instance | undefined> {
  for (const one of instances.toReversed()) {
    const up = isUp(one) || (await tryStart(one));
    const rows = up ? await sql<{ r: boolean }>(one, 'select pg_is_in_recovery() as r').catch(() => []) : [];
    if (rows[0]?.r === false) return one;
  }
  return undefined;
}

async function playHistory(rig: Rig, seed: number): Promise<string[]> {
  const root = makeRoot(rig, `h${seed}`);
  const world = await play(rig, root, seed);
  try {
    const problems = await conclude(world);
    return problems.map((problem) => `${problem}\n      ${world.story.join('; ')}`);
  } finally {
    for (const one of world.instances.filter(isUp)) await crash(one).catch(() => undefined);
    rmSync(root, { recursive: true, force: true });
  }
}

const historyCount = 100;

const histories = Array.from({ length: historyCount }, (_, n): Case<Rig> => ({
  name: `history ${n + 1} of the seed`,
  level: n < 5 ? 'release' : 'full',
  play: (rig, { seed }) => playHistory(rig, seed * historyCount + n),
}));

await runSuite<Case<Rig>>({
  cases: [...histories, ...goneWal, ...idlePrimaryCases, ...rejoins.flatMap(listInterruptions)],
  labels: ['data-safety'],
  play: onServers({ prefix: '/var/tmp/cfr-', jobs: 2, open: (rig) => rig }),
  summary: () => `verdicts: ${JSON.stringify(tally)}`,
});
