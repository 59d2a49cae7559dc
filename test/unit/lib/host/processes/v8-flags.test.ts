import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { compilerFlags } from '../../../../../lib/host/processes/v8-flags.ts';

const hotFunction = 'const add = (a, b) => a + b; for (let n = 0, sum = 0; n < 5e6; n++) sum = add(sum, n);';

function listCompilationModes(flags: readonly string[]) {
  const trace = execFileSync(process.execPath, [...flags, '--trace-opt', '--eval', hotFunction], { encoding: 'utf8' });
  return [...new Set(trace.match(/(?<=mode: ConcurrencyMode::)\w+/g))];
}

test('this Node.js compiles in another thread, but not with the flags', () => {
  expect(listCompilationModes([])).toContain('kConcurrent');
  expect(listCompilationModes(compilerFlags)).toEqual(['kSynchronous']);
});
