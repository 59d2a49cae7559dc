import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it } from '@jest/globals';
import type { ChangeEntry } from '../../../../lib/changes/entry.ts';
import { listChanges } from '../../../../lib/changes/record.ts';
import { findUnfinished } from '../../../../lib/changes/unfinished.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { attributeEntries } from '../../../../status/history/attribution.ts';
import { exchangeItems } from '../../../../watcher/act/record/exchange.ts';
import { openOwnCopy } from '../../../../lib/changes/own-copy.ts';
import { aChange } from './entries.ts';

it('merges copies in any order, whatever their clocks say', () => {
  const merged = [aChange(1, { revision: 2, outcome: 'done', beganMs: 9000 }), aChange(2)];
  const items = [...merged, aChange(1)];
  expect([listChanges(items), listChanges(items.toReversed())]).toEqual([merged, merged]);
});

it('keeps the applied file and the differences among any number of other commands', () => {
  const kept = [aChange(1, { differences: [{ key: 'a' }] }), aChange(2, { regionFile: 'a', outcome: 'done' })];
  const entries = listChanges([...kept, ...Array.from({ length: 500 }, (_, n) => aChange(n + 3))]);
  expect([entries.length, entries.slice(0, 2)]).toEqual([202, kept]);
});

it.each<[Partial<ChangeEntry>, Partial<ChangeEntry>, boolean]>([
  [{}, { outcome: 'done' }, false],
  [{}, { outcome: 'refused' }, true],
  [{ outcome: 'failed' }, { command: 'cfha switchover', outcome: 'done' }, true],
  [{}, { command: 'cfha upgrade-postgres --dry-run', outcome: 'done' }, true],
  [{ command: 'cfha bootstrap' }, { command: 'cfha apply', outcome: 'done' }, false],
  [{ command: 'cfha standby', outcome: 'failed' }, { outcome: 'refused' }, false],
])('an update or %j, followed by %j, is unfinished: %s', (first, second, isUnfinished) => {
  expect(findUnfinished([aChange(1, first), aChange(2, second)], 0) !== undefined).toBe(isUnfinished);
});

it('the history names who has stopped and started the region, and blames no command for a failure', () => {
  const changes = [
    aChange(1, { command: 'cfha stop', outcome: 'done', beganMs: 500_000, writtenMs: 520_000 }),
    aChange(2, { command: 'cfha start', by: 'ben on ws2', outcome: 'done', beganMs: 600_000, writtenMs: 620_000 }),
  ];
  const phases = [{ phase: 'promoted', atMs: 110_000, tookMs: 0 }] as const;
  const failure = { kind: 'restart', atMs: 10_000, node: 'db1', cause: 'a crash', by: 'Pacemaker', phases } as const;
  expect(attributeEntries([failure, { ...failure, isPlanned: true }], changes, 500_000)).toMatchObject([
    failure,
    {
      by: 'anna on ws1',
      cause: 'the region was stopped by anna on ws1 with cfha stop, and started by ben on ws2 with cfha start',
    },
  ]);
});

it('watchers complete each other’s copies, also with keys of a later cfha', async () => {
  const folder = mkdtempSync(`${tmpdir()}/cfha-record-`);
  const values = new Map<string, string>();
  const open = (node: string) => {
    const exec: Exec = (command) => {
      if (command.argv[0] === 'sh') return createSpawnExec()(command);
      const [, value] = command.argv.join(' ').split('--update=');
      if (value !== undefined) values.set(node, value);
      return Promise.resolve({
        code: 0,
        stderr: '',
        stdout: [...values].map(([host, text]) => ` host="${host}" value="${text}"`).join('\n'),
      });
    };
    return { node, exec, copy: openOwnCopy(`${folder}/${node}`) };
  };
  const nodes = [open('db1'), open('db2'), open('db3')] as const;
  const all = [{ ...aChange(1, { revision: 2 }), later: true }, aChange(2)] as const;
  await nodes[0].copy.add([all[0]], createSpawnExec());
  await nodes[1].copy.add([aChange(1), all[1]], createSpawnExec());
  for (const { copy, node, exec } of [...nodes, ...nodes, ...nodes]) await exchangeItems(copy, node, exec);
  expect(nodes.map(({ copy }) => copy.listItems())).toEqual([all, all, all]);
  rmSync(folder, { recursive: true });
}, 60_000);
