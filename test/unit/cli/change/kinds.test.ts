import { globSync, readFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { classifyCall } from '../../../../cli/change/kinds.ts';
import { listRecordedArgs } from '../../../../cli/change/recorded-args.ts';
import { program } from '../../../../cli/command-list.ts';
import { listCommands } from '../../../../cli/command-tree.ts';
import { productFolders } from '../../../../scripts/folders.ts';

const calls = listCommands(program).flatMap((node) =>
  node.command ? { node, command: node.command, values: {} } : [],
);

const select = (name: string) => calls.filter(({ node }) => node.name === `cfha ${name}`);

it('only these commands of an administrator change something without the record', () => {
  const own = calls.filter(
    ({ command: { effect, group, target } }) =>
      effect !== 'reads' && !/service|internal|feed|witness/.test(group + target),
  );
  expect(own.filter((call) => classifyCall(call) === 'unrecorded').map(({ node }) => node.name)).toEqual(
    ['certificates', 'maintain-tables', 'backup take', 'backup prove', 'wal prune'].map((name) => `cfha ${name}`),
  );
});

it.each(['failover', 'confirm-off', 'rejoin', 'unlock', 'cleanup', 'resume', 'sites failover'])(
  'no change keeps %s waiting',
  (name) => {
    expect(select(name).map((call) => classifyCall(call))).toEqual(['concurrent']);
  },
);

it('a file that changes other hosts adds them to the change, and none has a lock of the region of its own', () => {
  const sources = globSync(`{${productFolders.join()}}/**/*.ts`).map((file) => ({
    file,
    text: readFileSync(file, 'utf8'),
  }));
  const find = (pattern: RegExp) =>
    sources
      .filter(({ text }) => pattern.test(text))
      .map(({ file }) => file)
      .toSorted();
  const [remote, added] = [
    find(/\b(connectHosts|openConnections|withSites|withBothSites)\(/),
    find(/lock(Idle)?Nodes\(|Change\(\)\?\.join\(/),
  ];
  expect(
    find(/\bperform(Change|Unattended)\(/).filter((file) => remote.includes(file) && !added.includes(file)),
  ).toEqual([]);
  expect(find(/regionLockFile|cfha-region\.lock/)).toEqual([
    'lib/changes/holder.ts',
    'lib/changes/marks.ts',
    'watcher/measure/work.ts',
  ]);
});

it.each([
  [['update', 'a.yaml', '--command', 'login hunter2', '--reboot', '--yes'], 'a.yaml --command ... --reboot'],
  [['upgrade-postgres', '--set=a=hunter2', 'a.yaml'], '--set ... a.yaml'],
  [['switchover', '--to', 'db2', '--resource=pg'], '--to db2'],
])('records %j as %s', (args, recorded) => {
  expect(
    select(args[0] ?? '')
      .flatMap(({ node }) => listRecordedArgs({ node, args }))
      .join(' '),
  ).toBe(recorded);
});
