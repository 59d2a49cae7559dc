import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, expect, it, jest } from '@jest/globals';
import { findLockedNode, lockNodes } from '../../../../bootstrap/engine/nodes-lock.ts';
import { openChange } from '../../../../lib/changes/change.ts';
import type { HoldingHosts } from '../../../../lib/changes/current.ts';
import { listOwnWork, readOwnItems } from '../../../../lib/changes/own-node.ts';
import { startLockHolder, type LockHolder } from '../../../../lib/host/processes/long-running.ts';

jest.setTimeout(120_000);

const root = mkdtempSync(`${tmpdir()}/cfha-change-`);
afterAll(() => rmSync(root, { recursive: true }));

const both = ['db2', 'db1'];

/** Nodes without Pacemaker, whose files are in a folder of this machine. */
function pretendNodes() {
  const folder = mkdtempSync(`${root}/`);
  const warnings: string[] = [];
  const holders: LockHolder[] = [];
  const hold: HoldingHosts['hold'] = async (name, [program, ...words], signal) => {
    const move = (word: string) =>
      word.replaceAll(/\/run\/|\/var\/lib\/cfha\//g, `${folder}/${name}-`).replace('pidof', 'false');
    const holder = await startLockHolder([program, ...words.map(move)], signal);
    if ('release' in holder) holders.push(holder);
    return holder;
  };
  const begin = async (by: string, names = both) => {
    const change = openChange({ command: 'cfha update', args: [], by, isExclusive: true }, (text) =>
      warnings.push(text),
    );
    expect(await change.lock({ hold }, names)).toBeUndefined();
    await change.begin('update with password=secret');
    return change;
  };
  return { folder, warnings, holders, hold, begin, read: (node: string) => readOwnItems(`${folder}/${node}-changes`) };
}

it('shows the step, and leaves one entry on each node', async () => {
  const { folder, begin, read, warnings } = pretendNodes();
  const change = await begin('anna');
  const regionFile = 'a: "\\n  $(x) \u2028ü"\n';
  change.step({ says: 'reboot' });
  await change.describe({ regionFile });
  expect(listOwnWork(`${folder}/db1-cfha-work`)).toMatchObject([{ by: 'anna', step: { says: 'reboot' } }]);
  await change.end('done');
  const entry = { outcome: 'done', regionFile, summary: 'update with password=***' };
  expect([...both.map(read), listOwnWork(`${folder}/db1-cfha-work`), warnings]).toMatchObject([
    [entry],
    [entry],
    [],
    [],
  ]);
});

it('a lock that is taken on one node names its holder, and is held on no other', async () => {
  const nodes = pretendNodes();
  const first = await nodes.begin('anna', ['db2']);
  const refusal = { code: 'HOST_LOCKED', host: 'db2', holder: expect.stringContaining('cfha update by anna') };
  expect([await findLockedNode(nodes, both), await lockNodes(nodes, both)]).toEqual([refusal, refusal]);
  await (await nodes.begin('carl', ['db1'])).end();
  await first.end();
  expect(await findLockedNode(nodes, both)).toBeUndefined();
});

it('tells a silent node from a locked one', async () => {
  const nodes = { hold: () => startLockHolder(['sh', '-c', 'echo no route to host >&2; exit 255']) };
  expect(await lockNodes(nodes, ['db1'])).toMatchObject({ code: 'UNREACHABLE', because: 'no route to host' });
});

it('repairs a damaged copy, and fills that of a new node', async () => {
  const { folder, begin, read } = pretendNodes();
  await (await begin('anna')).end('done');
  for (const name of readdirSync(`${folder}/db1-changes`)) writeFileSync(`${folder}/db1-changes/${name}`, '{"id');
  await (await begin('ben', [...both, 'db3'])).end('done');
  for (const node of ['db1', 'db3'])
    expect(
      read(node)
        .map(({ sequence }) => sequence)
        .toSorted(),
    ).toEqual([1, 2]);
});

it('only warns if a node cannot write', async () => {
  const { folder, begin, read, warnings } = pretendNodes();
  writeFileSync(`${folder}/db1-changes`, '');
  await (await begin('anna')).end('done');
  expect([read('db2'), warnings]).toMatchObject([[{ outcome: 'done' }], [expect.stringContaining('written on db1:')]]);
});

it('gives the outcome to a node that has rebooted, but not to one from which cfha was removed', async () => {
  const { folder, begin, read, holders } = pretendNodes();
  const change = await begin('anna');
  await holders[0]?.release();
  rmSync(`${folder}/db2-changes`, { recursive: true });
  await change.end('done');
  expect([read('db1'), existsSync(`${folder}/db2-changes`)]).toMatchObject([[{ outcome: 'done' }], false]);
});
