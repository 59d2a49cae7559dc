import { expect, test } from '@jest/globals';
import { execFileSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { useThisHost } from '../../../../../lib/host/connections.ts';
import { callNode } from '../../../../../lib/host/hosts.ts';
import { fileSystemCall } from '../../../../../lib/node/facts/file-system.ts';

test('a directory that does not exist yet is measured where df measures its nearest parent', async () => {
  const found = await callNode(useThisHost('db1'), { on: 'db1' }, fileSystemCall, { path: `${tmpdir()}/no/such` });
  const said = execFileSync('df', ['-B1', '--output=fstype,size,target', tmpdir()], { encoding: 'utf8' });
  expect([found.kind, String(found.bytes), found.mountPoint]).toEqual(said.trim().split(/\s+/).slice(-3));
  expect(found.at).toBe(tmpdir());
});

test('a call as a user who does not exist fails with that cause', async () => {
  const answer = callNode(useThisHost('db1'), { on: 'db1', user: 'cfha-none' }, fileSystemCall, { path: '/' });
  await expect(answer).rejects.toThrow('the user cfha-none does not exist');
});
