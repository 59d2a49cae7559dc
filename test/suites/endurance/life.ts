// Plays the life of a region: its youth, which sets the standard, then each event under the workload, then the restore.
import { findPrimary } from '../../harness/bootstrap/members.ts';
import type { Answer } from '../../harness/outages/answer.ts';
import { judgeStory } from '../../harness/outages/story.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { say } from '../../harness/suite/case.ts';
import { withClient } from '../../harness/testbed/client-process.ts';
import type { Report } from '../../harness/testbed/client/gaps.ts';
import { sleep } from '../../harness/testbed/processes.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { switchover } from './events/commands.ts';
import type { Event, Wait } from './events/event.ts';
import { crash, powerLoss } from './events/faults.ts';
import { collectErrors, judgeErrors } from './judges/logs.ts';
import { judgePiles, takeInventory, type Inventory } from './judges/piles.ts';
import { recover } from './judges/recovery.ts';
import { judgeRestore } from './judges/restore.ts';
import { judgeLoss, judgeSlots, judgeWait } from './judges/writes.ts';
import { locateCa, synchronisesSlots, type Region } from './region.ts';
import { commitPayment, installWorkload, judgeClients, renewWorkload, startWorkload } from './workload.ts';

/** The region between two events. `rows`: all that the writing clients have left so far. */
type State = Readonly<{ region: Region; primary: string; answers: readonly Answer[]; rows: number }>;

type Outcome = Readonly<{ state: State; report: Report; problems: readonly string[]; obeyed: readonly string[] }>;

const calmMs = 10_000;
const rest: Event = { name: 'nothing happens', waitsLike: 'none', play: () => sleep(3000) };

async function countRows({ stage }: Region, primary: string): Promise<number> {
  const exists = (await sqlOn(stage, primary, "select to_regclass('cfha_client')")) !== '';
  return exists ? Number(await sqlOn(stage, primary, 'select count(*) from cfha_client')) : 0;
}

async function waitForWrites(region: Region, primary: string): Promise<void> {
  const before = await countRows(region, primary);
  await waitUntil('the client writes', async () => (await countRows(region, primary)) > before, 120);
}

/** A command that fails is a problem, but the life continues if the region recovers. */
async function playEvent(before: State, event: Event, number: number): Promise<Outcome> {
  const { stage } = before.region;
  const scene = { ...before.region, primary: before.primary, standby: stage.otherThan(before.primary), number };
  const problems: string[] = [];
  let [state, obeyed] = [before, [] as readonly string[]];
  stage.say(`== ${number}: ${event.name}; the primary is ${before.primary}`);
  const report = await withClient(stage.client(3600, { ca: locateCa(scene), everyMs: 100 }), async () => {
    await waitForWrites(scene, scene.primary);
    const changed = await event.play(scene).catch((error: unknown) => void problems.push(String(error)));
    const region = changed ?? before.region;
    const recovery = await recover(region.stage);
    state = { ...before, region, answers: recovery.answers, primary: await findPrimary(stage) };
    obeyed = recovery.obeyed;
    await waitForWrites(region, state.primary);
  });
  const rows = await countRows(state.region, state.primary);
  const gone = before.rows + report.acknowledged - report.missing - rows;
  problems.push(...judgeLoss(event, report, before.answers), ...(gone > 0 ? [`${gone} older rows are lost`] : []));
  problems.push(...judgeSlots(event, synchronisesSlots(state.region.shape), state.answers));
  problems.push(...(await judgeStory(state.region.stage, { lostRows: report.missing, hasSlots: true })));
  return { state: { ...state, rows }, report, problems, obeyed };
}

function sayOutcome(title: string, { report, obeyed }: Outcome, problems: readonly string[]): void {
  const time = new Date().toISOString().slice(11, 19);
  say(`   ${time} ${title}: waited ${report.longestOwnGap.toFixed(1)} s, lost ${report.missing} rows`);
  for (const line of [...obeyed.map((advice) => `obeyed: ${advice}`), ...problems.map((one) => `PROBLEM: ${one}`)])
    say(line.replaceAll(/^/gm, '      '));
}

async function playYouth(
  region: Region,
  found: string[],
): Promise<Readonly<{ state: State; waits: Map<Wait, number> }>> {
  const { answers } = await recover(region.stage);
  const waits = new Map<Wait, number>();
  let state: State = { region, answers, primary: await findPrimary(region.stage), rows: 0 };
  for (const event of [rest, switchover, crash, powerLoss]) {
    const outcome = await playEvent(state, event, 0);
    sayOutcome(`young: ${event.name}`, outcome, outcome.problems);
    found.push(...outcome.problems.map((problem) => `young, ${event.name}: ${problem}`));
    waits.set(event.waitsLike ?? 'none', outcome.report.longestOwnGap);
    state = outcome.state;
  }
  return { state, waits };
}

type Calm = Readonly<{ problems: readonly string[]; errors: readonly string[]; inventories: readonly Inventory[] }>;

/** Brings the whole workload back, and watches the healthy region for a while. */
async function watchCalm({ region, primary }: State): Promise<Calm> {
  const { stage } = region;
  await renewWorkload(region, primary);
  const problems = await judgeClients(region, primary);
  let inventories: readonly Inventory[] = [];
  const errors = await collectErrors(stage, async () => {
    await sleep(calmMs);
    inventories = await Promise.all(stage.nodes.map((node) => takeInventory(stage, node)));
  });
  const heights = inventories.map((one) => [...one].map(([name, { length }]) => `${length} ${name}`).join(', '));
  stage.say(['calm', ...heights, ...errors].join('\n'));
  return { problems, errors, inventories };
}

async function playEvents(
  first: State,
  { events, waits }: Readonly<{ events: readonly Event[]; waits: Map<Wait, number> }>,
  found: string[],
): Promise<State> {
  const young = await watchCalm(first);
  const calms = [young.errors];
  found.push(...young.problems);
  let state = first;
  for (const [index, event] of events.entries()) {
    const title = `event ${index + 1} on PostgreSQL ${state.region.version}, ${event.name}`;
    const outcome = await playEvent(state, event, index + 1);
    const report = (problems: readonly string[]) => found.push(...problems.map((problem) => `${title}: ${problem}`));
    // The next steps can fail because of these problems.
    report(outcome.problems);
    state = outcome.state;
    const isPaid = await commitPayment(state.region, state.primary);
    const calm = await watchCalm(state);
    calms.push(calm.errors);
    const problems = [
      ...(isPaid ? [] : ['the prepared transaction is lost']),
      ...judgeWait(event, outcome.report, waits),
      ...calm.problems,
      ...judgeErrors(calms),
      ...calm.inventories.flatMap((inventory) => judgePiles(inventory, young.inventories)),
    ];
    sayOutcome(title, outcome, [...outcome.problems, ...problems]);
    report(problems);
  }
  return state;
}

/** Returns the problems. The life ends early only if the region does not recover. */
export async function playLife(region: Region, events: readonly Event[]): Promise<readonly string[]> {
  const found: string[] = [];
  try {
    const { state: young, waits } = await playYouth(region, found);
    await installWorkload(region, young.primary);
    const workload = startWorkload(region);
    const old = await playEvents(young, { events, waits }, found).finally(workload.stop);
    await commitPayment(old.region, old.primary);
    return [...found, ...(await judgeRestore(old.region, old.primary))];
  } catch (error) {
    return [...found, `the life has ended early: ${String(error)}`];
  }
}
