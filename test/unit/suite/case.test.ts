import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { playHere, type Case } from '../../harness/suite/case.ts';
import { Skip } from '../../harness/suite/skip.ts';
import { runsCommand } from '../../harness/suite/commands.ts';
import { readLedger } from '../../harness/suite/ledger.ts';
import { readOptions } from '../../harness/suite/options.ts';
import { run } from '../../harness/testbed/processes.ts';

const folder = mkdtempSync(join(tmpdir(), 'cfha-ledger-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function play(name: string, cases: readonly Partial<Case<undefined>>[], untilMs?: number) {
  const ledger = join(folder, name);
  const all = cases.map((one, n) => ({
    name: String(n),
    level: 'full' as const,
    play: () => Promise.resolve(),
    ...one,
  }));
  const counts = await playHere(all, { ...readOptions([]), instalment: { ledger, names: [], untilMs } });
  return { counts, recorded: readLedger(ledger).map(({ name, verdict }) => `${name} ${verdict}`) };
}

test('each result is counted and recorded, and a failure stops no later case', async () => {
  const cases = [
    { play: () => Promise.resolve(['it is wrong']) },
    { play: () => Promise.reject(new Error('it throws')) },
    { play: () => Promise.reject(new Skip('no disk')) },
    {},
  ];
  expect(await play('all', cases)).toEqual({
    counts: { passed: 1, failed: 2, skipped: 1 },
    recorded: ['0 failed', '1 failed', '2 skipped', '3 passed'],
  });
});

test('when the time is over, only the started chain continues', async () => {
  const { recorded } = await play('late', [{ chain: 'a' }, { chain: 'a' }, { chain: 'b' }, {}], 1);
  expect(recorded).toEqual(['0 passed', '1 passed']);
});

test('a line that a killed run has left half written hides no later result', async () => {
  appendFileSync(join(folder, 'torn'), '\n{"name":"0","verdict":"pas');
  expect((await play('torn', [{}])).recorded).toEqual(['0 passed']);
});

test('a case covers a command only if that command has succeeded in it', async () => {
  const exitWith = (code: number) => async () => {
    await run({ file: 'sh', args: ['-c', `exit ${code}`, '/usr/sbin/cfha', 'failover'] });
  };
  const covers = ['failover'];
  const { recorded } = await play('covers', [{ covers, play: exitWith(0) }, { covers, play: exitWith(1) }, { covers }]);
  expect(recorded).toEqual(['0 passed', '1 failed', '2 failed']);
});

test.each([
  ['cfha update region.yaml --back', 'update --back', true],
  ['cfha update region.yaml; echo --back', 'update --back', false],
  ['cfha update region.yaml --plan', 'update', false],
  ['cfha update region.yaml --plan', 'update --plan', true],
  ['cfha update region.yaml', 'update --plan', false],
  ['cfha backup restore-region region.yaml', 'backup restore', false],
  ['ls /etc/not-cfha update', 'update', false],
])('"%s" runs %s: %s', (line, command, runs) => {
  expect(runsCommand(line, command)).toBe(runs);
});
