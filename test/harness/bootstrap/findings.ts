// Every finding is provoked once on real servers: it is reported with its code and its sentence, and nothing is
// changed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expectNoChange } from '../region/node-contents.ts';
import { dropReplacedLines } from '../region/region-file.ts';
import { begin, type Stage, type State } from '../region/stage.ts';
import type { RegionCase } from '../suite/on-testbed.ts';
import { expect } from '../waiting.ts';
import { provocations, type Provocation } from './provocations.ts';

type Told = Readonly<{ event: string; code?: string; says?: string }>;

function edited(text: string, all: readonly Provocation[]): string {
  return all
    .flatMap(({ file = [] }) => file)
    .reduce((before, [from, to]) => {
      const after = before.replace(from, to);
      expect(after !== before, `the region file has no ${String(from)}`);
      return after;
    }, text);
}

async function provoked(stage: Stage, from: State, all: readonly Provocation[]): Promise<readonly Told[]> {
  await begin(stage, from);
  const [first, second] = stage.nodes;
  for (const { there, here } of all) {
    if (there !== undefined) await stage.must(second, ['sh', '-euc', there]);
    if (here !== undefined) await stage.must(first, ['sh', '-euc', here]);
  }
  const path = join(stage.region.folder, 'provoked.yaml');
  writeFileSync(join(stage.region.folder, 'pasted.password'), 'pasted-secret \r\n', { mode: 0o600 });
  writeFileSync(path, dropReplacedLines(edited(stage.region.text, all)));
  const bootstrap = () => stage.on('admin', [stage.cfha, 'bootstrap', path, '--json']);
  const { code, stdout, stderr } = await expectNoChange(stage, from, bootstrap);
  expect(code === 2, `exit code ${String(code)}, not 2:\n${stdout}${stderr}`);
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Told);
}

/** Whether a sentence is the one that was expected, where … stands for anything. */
export function isSentence(says: string, expected: string): boolean {
  const parts = expected.split('…').map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('[^]*')}$`).test(says);
}

/** Returns what is wrong with the report of a finding, and prints its row of the table. */
function judged(stage: Stage, { code, by, says }: Provocation, events: readonly Told[]): readonly string[] {
  const told = events.filter((one) => one.code === code).map((one) => one.says ?? '');
  const right = told.find((one) => isSentence(one, says));
  stage.say(`| ${code.padEnd(22)} | ${by.padEnd(41)} | ${right ?? `NOT ${says}`}`);
  if (right !== undefined) return [];
  return [
    `${code} (${by}): ${told.length === 0 ? events.map((one) => one.code ?? one.event).join(', ') : told.join('; ')}`,
  ];
}

/** Provokes them all, prints the table, and fails with what was not told, or in other words. */
async function play(stage: Stage): Promise<void> {
  const wrong: string[] = [];
  for (const { from, all } of provocations) {
    const events = await provoked(stage, from, all);
    wrong.push(...all.flatMap((one) => judged(stage, one, events)));
  }
  stage.say(`${String(provocations.flatMap(({ all }) => all).length - wrong.length)} findings provoked and told`);
  expect(wrong.length === 0, `not told, or in other words:\n${wrong.join('\n')}`);
}

export const everyFinding: RegionCase = {
  name: 'every finding, provoked, is reported with its code and its sentence, and nothing is changed',
  from: 'bare',
  level: 'full',
  ends: 'otherwise',
  play,
};
