import { execFileSync } from 'node:child_process';
import { expect, it } from '@jest/globals';
import { directoriesScript } from '../../../../../operate/readiness/disks/measurer.ts';

it('lists a directory that it cannot enter, so that its disk is still measured', () => {
  const output = execFileSync('sh', ['-c', directoriesScript], { input: '/no such/data\n/\n', encoding: 'utf8' });
  expect(output.split('\0')).toEqual(['/no such/data', '/no such/data/pg_wal', '/', '']);
});
