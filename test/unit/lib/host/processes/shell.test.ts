import { execFileSync } from 'node:child_process';
import { expect, it } from '@jest/globals';
import { formatCommandLine } from '../../../../../lib/host/processes/shell.ts';

const words = ['a b', "it's", '$HOME', '100%', '%n', '`id`', '', 'plain'];

it('writes words that a shell reads as these arguments', () => {
  const printed = execFileSync('sh', ['-c', `printf '%s\\n' ${formatCommandLine(words)}`], { encoding: 'utf8' });
  expect(printed).toBe(`${words.join('\n')}\n`);
});
