import { execFileSync } from 'node:child_process';
import { expect, it } from '@jest/globals';
import { directoriesScript, measureRoom, roomScript } from '../../../../status/collect/disks.ts';

it('lists a directory that it cannot enter, so that its disk is still measured', () => {
  const output = execFileSync('sh', ['-c', directoriesScript], { input: '/no such/data\n/\n', encoding: 'utf8' });
  expect(output.split('\0')).toEqual(['/no such/data', '/no such/data/pg_wal', '/', '']);
});

it('takes the room of the parent for a directory that root cannot reach, but not across a mount point', async () => {
  const measureRoot = () => Promise.resolve(execFileSync('sh', ['-c', roomScript], { input: '/\n', encoding: 'utf8' }));
  const readTotal = async (path: string, mountinfo = '') =>
    (await measureRoom(path, mountinfo, measureRoot)).space.total;
  expect(await readTotal('/proc/closed/wal')).toBe(0);
  expect(await readTotal('/proc/closed/wal', '2 1 8:1 / /proc/closed rw - xfs /dev/a rw')).toBe(await readTotal('/'));
});
