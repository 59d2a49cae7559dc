// Reads what `cfha bootstrap --plan` would do on a stage.
import { expect } from '../waiting.ts';
import type { Stage } from './stage.ts';

export type PlannedGoal = Readonly<{ id: string; lacks: readonly string[] }>;

/** Returns the goals that a run from here would have to reach, each with what is missing. */
export async function readPlannedGoals(stage: Stage): Promise<readonly PlannedGoal[]> {
  const { code, stdout, stderr } = await stage.bootstrap('--plan', '--json');
  expect(code === 0, `bootstrap --plan: exit code ${String(code)}\n${stdout}${stderr}`);
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as PlannedGoal & { event: string })
    .filter(({ event }) => event === 'plan');
}
