// An action that is killed at any step and called again ends in the same state as an uninterrupted one.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Case } from '../../suite/case.ts';
import { takeTurn } from '../../suite/entry.ts';
import { differences, show } from '../compare.ts';
import { observe, type Observation } from '../observe.ts';
import { endServers, settle } from '../servers.ts';
import { makeSide, type Rig, type Side } from '../side.ts';
import type { InterruptedAction } from './actions.ts';
import { call } from './interrupt.ts';

type Ending = { readonly seen: Observation; readonly steps: readonly string[]; readonly output: string };

async function prepare(rig: Rig, one: InterruptedAction): Promise<Side> {
  const root = mkdtempSync(join(rig.root, `${one.action}-`));
  const side = await makeSide({ rig, agent: 'ours', root, nodes: ['n1', 'n2'], parameters: one.parameters });
  for (const step of one.before) {
    await step.run(side);
    await settle(side);
  }
  return side;
}

/** Plays the case; `killAt` 0 is without interruption. */
async function ending(rig: Rig, one: InterruptedAction, killAt: number): Promise<Ending> {
  const side = await prepare(rig, one);
  try {
    const options = { action: one.action, node: one.node, env: one.env };
    let last = await call(side, { ...options, ...(killAt > 0 ? { killAt } : {}) });
    const { steps } = last;
    // The process may have ended before the signal came.
    if (last.exit === undefined) last = await call(side, options);
    await settle(side);
    return { seen: await observe(side, last.exit, { writes: 0 }), steps, output: last.output };
  } finally {
    await endServers(side);
  }
}

function compared(one: InterruptedAction, want: Observation, { seen, steps, output }: Ending): string[] {
  const says = `killed at "${steps.at(-1) ?? ''}"`;
  const found = differences(steps.length, { says, upstream: want, ours: seen })
    .filter(({ what }) => what !== 'writes' && one.free?.test(what) !== true)
    .map((d) => show(d).replace('upstream:', 'whole:   ').replace('ours:', 'again:'));
  return found.length === 0 ? [] : [`${says}, the next call printed:\n${output}`, ...found];
}

/** Kills the action at each of its steps, or only at the one whose turn it is. */
async function interrupt(rig: Rig, one: InterruptedAction, turn?: number): Promise<readonly string[]> {
  const whole = await ending(rig, one, 0);
  if (whole.steps.length === 0) return ['it has no steps: nothing is tested'];
  const problems: string[] = [];
  const all = whole.steps.map((_, index) => index + 1);
  for (const n of turn === undefined ? all : [takeTurn(all, turn)])
    problems.push(...compared(one, whole.seen, await ending(rig, one, n)));
  return problems;
}

/** The gate has time for one step of an action. */
export function listInterruptions(one: InterruptedAction): readonly Case<Rig>[] {
  const anywhere: Case<Rig> = {
    name: `interrupted anywhere: ${one.name}`,
    level: 'full',
    labels: ['data-safety'],
    play: (rig) => interrupt(rig, one),
  };
  const once: Case<Rig> = {
    ...anywhere,
    name: `interrupted once: ${one.name}`,
    level: 'release',
    play: (rig, { seed }) => interrupt(rig, one, seed),
  };
  return one.level === 'release' ? [once, anywhere] : [anywhere];
}
