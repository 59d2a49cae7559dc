// Plays one outage on a healthy region.
import { readOrders, startApplication, type Attempt } from '../../../harness/outages/application.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { waitUntil } from '../../../harness/waiting.ts';
import { askNodes, findPrimary, takeStep, withoutPrimary } from './administrator.ts';
import type { Answer } from './answer.ts';
import { causeFaults } from './damage.ts';
import type { Outage } from './draw.ts';
import { holdTrial } from './trial.ts';
import { judgeAnswers, judgeRows, worksSince } from './truth.ts';
import type { World } from './world.ts';

/** `isClean`: the region has become healthy, and no fault is left. */
export type Result = Readonly<{ problems: readonly string[]; isClean: boolean }>;

type Records = Readonly<{ answers: Answer[]; attempts: readonly Attempt[] }>;

export async function playOutage(stage: Stage, outage: Outage): Promise<Result> {
  const { attempts, stop } = startApplication(stage);
  const records: Records = { answers: [], attempts };
  const { problems, isClean } = await breakAndRecover(stage, outage, records)
    .catch((error: unknown) => ({ problems: [String(error)], isClean: false }))
    .finally(stop);
  return { problems: [...judgeAnswers(records), ...problems], isClean };
}

async function breakAndRecover(
  stage: Stage,
  { region, faults }: Outage,
  { answers, attempts }: Records,
): Promise<Result> {
  const { nodes, testbed } = stage;
  await waitUntil('the application works before the fault', () => worksSince(attempts, 0), 120);
  const world: World = {
    ...(await causeFaults(stage, faults, await findPrimary(stage))),
    attempts,
    nowMs: Date.now,
    machines: () => ({ nodes, off: nodes.filter((node) => !testbed.isOn(node)) }),
    ask: () => askNodes(stage, answers),
    take: (step) => takeStep(stage, step),
    withoutPrimary: (work) => withoutPrimary(stage, work),
  };
  const [first, second] = faults;
  await holdTrial(world, first?.place === 'primary' && second === undefined ? first.survived : undefined);
  stage.say('HEALTHY');
  for (const damage of (await world.listDamage()).toReversed()) await world.repair(damage);
  const acknowledged = [...attempts];
  const problems =
    region.mode === 'async' ? [] : judgeRows(acknowledged, await readOrders(stage, await findPrimary(stage)));
  return { problems, isClean: (await world.listDamage()).length === 0 };
}
