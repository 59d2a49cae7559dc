// The role cfha: a region that Ansible builds, compares and repairs.
import { existsSync, readFileSync } from 'node:fs';
import { readPlannedGoals, type PlannedGoal } from '../../harness/region/plan.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect } from '../../harness/waiting.ts';
import { writePlaybook, type Playbook } from './playbook.ts';

const formatGoals = (goals: readonly PlannedGoal[]): string =>
  goals.map(({ id, lacks }) => [id, ...lacks].join('\n  ')).join('\n');

/** Runs the playbook in check mode, and compares its goals with those of `--plan`. */
async function comparePlans(stage: Stage, playbook: Playbook): Promise<string> {
  const checked = await playbook.run('--check', '--diff');
  const plan = formatGoals(await readPlannedGoals(stage));
  expect(checked.code === 0, `check mode: exit code ${String(checked.code)}`);
  expect(formatGoals(checked.goals) === plan, `check mode has\n${formatGoals(checked.goals)}\nand --plan\n${plan}`);
  return plan;
}

async function play(stage: Stage): Promise<void> {
  const playbook = await writePlaybook(stage);
  const first = await playbook.run('--check');
  expect(first.changed && !existsSync(playbook.file), 'check mode has written a file, or reports no change');
  const built = await playbook.run('-vvv');
  expect(built.code === 0 && built.changed, 'the region was not built');
  const written = readFileSync(playbook.file, 'utf8');
  expect(
    !playbook.secrets.some((secret) => built.text.includes(secret) || written.includes(secret)),
    'a password is in the output or in the region file',
  );
  await untilHealthy(stage, 60);
  const second = await playbook.run();
  expect(second.code === 0 && !second.changed, 'the second run changes something');
  expect((await comparePlans(stage, playbook)) === '', '--plan has goals after the second run');
  await repairs(stage, playbook);
}

async function repairs(stage: Stage, playbook: Playbook): Promise<void> {
  const [node] = stage.nodes;
  await stage.must(node, ['pcs', 'property', 'set', 'priority-fencing-delay=0']);
  const plan = await comparePlans(stage, playbook);
  expect(plan.includes('priority-fencing-delay is 0'), `--plan does not have the drift:\n${plan}`);
  const repaired = await playbook.run();
  expect(repaired.code === 0 && repaired.changed, 'the drift was not repaired');
  expect((await comparePlans(stage, playbook)) === '', '--plan has goals after the repair');
  const before = readFileSync(playbook.file, 'utf8');
  const refused = await playbook.run('--extra-vars', '{"cfha_region": {"region": "dc1"}}');
  expect(
    refused.code !== 0 && refused.text.includes('expected two to five nodes'),
    'no message about an invalid region file',
  );
  expect(readFileSync(playbook.file, 'utf8') === before, 'an invalid region file has replaced the former one');
}

export const regionCases: readonly RegionCase[] = [
  {
    name: 'the playbook of the documentation builds a region, changes nothing in its second run, and repairs drift',
    from: 'bare',
    level: 'full',
    play,
  },
];
