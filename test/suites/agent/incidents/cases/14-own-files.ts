// Files in the data directory that differ per node, over a rewind and a copy.
import { chownSync, lstatSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import { act, configure, fault, file, folder, monitor, vip, type Step } from '../../../../harness/agent/scenario.ts';
import { apart } from '../../../../harness/agent/scenarios/parted.ts';
import { dataFolder } from '../../../../harness/agent/side.ts';
import { expect } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

/** What each node has of its own. */
const own = (node: string): readonly Step[] => [
  configure(node, 'full_page_writes = on'),
  configure(node, `cluster_name = '${node}'`),
  configure(node, "include_dir 'conf.d'"),
  folder(node, 'data/conf.d'),
  file(node, 'data/conf.d/own.conf', `application_name = 'own-${node}'\n`),
  file(node, `data/conf.d/only-${node}.conf`, `event_source = 'only-${node}'\n`),
  file(node, 'data/server.key', `the key of ${node}\n`),
  file(node, 'data/pg_ident.conf', `# of ${node}\n`),
];

/** n1 has WAL that n2, the primary, never got. */
const diverged: readonly Step[] = [
  ...own('n1'),
  ...own('n2'),
  act('start', 'n1'),
  act('promote', 'n1'),
  vip('n1'),
  act('start', 'n2'),
];

async function part(pair: Cluster): Promise<void> {
  await pair.must(0, ...diverged);
  await pair.must(8, monitor('n1'));
  await pair.must(0, ...apart());
}

async function expectOwn(pair: Cluster): Promise<void> {
  const [row] = await pair.ask<{ name: string; source: string; recovering: boolean }>(
    'n1',
    "select current_setting('cluster_name') as name, current_setting('event_source') as source, pg_is_in_recovery() as recovering",
  );
  expect(row?.name === 'n1' && row.source === 'only-n1', `n1 runs with ${JSON.stringify(row)}`);
  expect(row.recovering, 'n1 is no standby');
  const data = pair.data('n1');
  for (const [name, text] of [
    ['server.key', 'the key of n1\n'],
    ['pg_ident.conf', '# of n1\n'],
  ] as const)
    expect(readFileSync(join(data, name), 'utf8') === text, `${name} is not n1's`);
  expect(lstatSync(join(data, 'server.key')).uid === pair.side.rig.owner.uid, 'the key has another owner');
  expect((await pair.look('n2')).standbys?.includes('n1:streaming') === true, 'n1 does not stream');
}

export const cases: readonly ServersCase[] = [
  ...(['rewind', 'clone'] as const).map((way): ServersCase => ({
    number: 14,
    kind: 6,
    setup: 'servers',
    title: `configuration and keys in the data directory are the node's own after a ${way}`,
    play: async ({ cluster }) => {
      const pair = await cluster({ parameters: { rejoin: way } });
      await part(pair);
      await pair.must(0, act('start', 'n1'));
      await expectOwn(pair);
      return `After the ${way} n1 streams, with its own settings, key and access rules.`;
    },
  })),
  {
    number: 14,
    kind: 6,
    setup: 'servers',
    title: 'no rewind is started where the service user may not write a file',
    play: async ({ cluster }) => {
      const pair = await cluster({ parameters: { rejoin: 'rewind' } });
      await part(pair);
      const key = (side: Cluster['side']) => join(dataFolder(side, 'n1'), 'server.key');
      await pair.does(fault('the key becomes root’s', (side) => Promise.resolve(chownSync(key(side), 0, 0))));
      await pair.must(1, act('start', 'n1'));
      expect(/cannot write to \S+server\.key/.test(pair.printed('n1')), 'the start does not name the file');
      const { uid, gid } = pair.side.rig.owner;
      await pair.does(fault('the key is the server’s', (side) => Promise.resolve(chownSync(key(side), uid, gid))));
      await pair.must(0, act('start', 'n1'));
      await expectOwn(pair);
      return 'The start returns 1 and names the file before anything is changed; then it is rewound.';
    },
  },
];
