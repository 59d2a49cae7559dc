// The reader and the edit of corosync.conf, and the first CIB, against a running Corosync.
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { writeFirstCibCall } from '../../../../bootstrap/cluster/first-cib.ts';
import { linkOptionsCall } from '../../../../bootstrap/cluster/corosync/link-options.ts';
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { parseCorosyncConf } from '../../../../lib/pacemaker/corosync/conf.ts';
import { spellings } from '../../../unit/lib/pacemaker/corosync-spellings.ts';
import { formatCallLine, onEachDebian } from './debian.ts';

const start = (text: string): string => `printf %s ${quoted(text)} | tee /before >/etc/corosync/corosync.conf
corosync -f >/log 2>&1 &
until corosync-cmapctl >/dev/null 2>&1; do kill -0 $! || { cat /log; exit 1; }; sleep 0.1; done`;

const setPongCount = (value: string): string =>
  formatCallLine(linkOptionsCall, { links: 1, options: { knet_pong_count: value } });

function readKeys(cmap: string, keys: readonly string[]): readonly (string | undefined)[] {
  return keys.map(
    (key) =>
      cmap
        .split('\n')
        .find((line) => line.startsWith(`${key} (`))
        ?.split(' = ')[1],
  );
}

const pongCount = 'totem.interface.0.knet_pong_count';

const writeFirstCib = (deadtime: string): string =>
  formatCallLine(writeFirstCibCall, { properties: { 'dc-deadtime': deadtime } }, 'hacluster');

export const corosyncCases = [
  ...onEachDebian('system files: Pacemaker starts with the first CIB, which replaces no other', 'full', async (run) => {
    const [text = ''] = await fc.sample(spellings, { seed: 1, numRuns: 1 });
    const output = await run(`${writeFirstCib('3s')}; ${writeFirstCib('9s')}; ${start(text)}
/usr/lib/pacemaker/pacemaker-based >/log 2>&1 &
until cibadmin --query --local 2>/dev/null; do kill -0 $! || { cat /log; exit 1; }; sleep 0.1; done`);
    assert.match(output, /name="dc-deadtime" value="3s"/);
  }),
  ...onEachDebian('system files: cfha reads each spelling of corosync.conf as Corosync does', 'full', async (run) => {
    for (const text of await fc.sample(spellings, { seed: 1, numRuns: 3 })) {
      const { name, token, twoNode, nodes, links } = parseCorosyncConf(text);
      const keys = ['totem.cluster_name', 'totem.token', 'quorum.two_node', 'nodelist.node.1.ring0_addr', pongCount];
      assert.deepEqual(
        [name, token, Number(twoNode), nodes[1]?.address, links?.['0']?.['knet_pong_count']].map(String),
        readKeys(await run(`${start(text)}; corosync-cmapctl`), keys),
      );
    }
  }),
  ...onEachDebian(
    'system files: an edit of corosync.conf is loaded, unless Corosync refuses it',
    'full',
    async (run) => {
      for (const text of await fc.sample(spellings, { seed: 2, numRuns: 2 })) {
        const output = await run(`${start(text)}
${setPongCount('many')} || cmp /before /etc/corosync/corosync.conf
${setPongCount('1')}; corosync-cmapctl`);
        assert.match(output, /Corosync refuses/);
        assert.deepEqual(readKeys(output, [pongCount]), ['1']);
      }
    },
  ),
];
