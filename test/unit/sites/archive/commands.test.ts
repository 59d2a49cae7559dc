import { expect, it } from '@jest/globals';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { findOwnArchiveProblem } from '../../../../sites/archive/commands.ts';

const user = { name: 'postgres', uid: 101, gid: 101, home: '/var/lib/postgresql' };

it.each<[string, Partial<Awaited<ReturnType<Exec>>>, RegExp]>([
  ['is missing', { code: 1 }, /^\/archive is missing or not writable for postgres.*mount or create it$/],
  ['hangs', { failure: 'timed out' }, /^\/archive cannot be tested \(timed out\): check its file system$/],
])('the installation reports an archive that %s', async (_, result, says) => {
  const exec: Exec = () => Promise.resolve({ code: 1, stdout: '', stderr: '', ...result });
  expect(await findOwnArchiveProblem('/archive', { user, exec })).toMatch(says);
});
