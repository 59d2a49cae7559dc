import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';

/** Runs a suite whose only test executes `statement` and passes. */
function runSuiteProcess(statement: string, exitLimitMs: number) {
  const program = `import { runSuite } from ${JSON.stringify(join(import.meta.dirname, '../../harness/suite/suite.ts'))};
const play = async () => { ${statement}; return { passed: 1, failed: 0, skipped: 0 }; };
await runSuite({ cases: [{ name: 'one', level: 'default' }], play, exitLimitMs: ${String(exitLimitMs)} }, []);`;
  return spawnSync(process.execPath, [...process.execArgv, '--input-type=module'], {
    input: program,
    encoding: 'utf8',
    timeout: 50_000,
  });
}

test('a suite does not wait for the limit of its exit', () => {
  expect(runSuiteProcess('', 3_600_000)).toMatchObject({ status: 0, stdout: 'Tests: 1 passed, 0 failed\n' });
});

test('a suite that cannot exit fails, and names what is open', () => {
  const { status, stderr } = runSuiteProcess('setInterval(() => {}, 1000)', 10);
  expect([status, stderr]).toEqual([1, expect.stringMatching(/left resources open: .*Timeout/)]);
});

test('a chosen test that the stage does not play has failed', () => {
  const { status, stdout } = runSuiteProcess('return { passed: 0, failed: 0, skipped: 0 }', 3_600_000);
  expect([status, stdout]).toEqual([1, 'FAIL 1 of the chosen tests were not played\nTests: 0 passed, 1 failed\n']);
});
