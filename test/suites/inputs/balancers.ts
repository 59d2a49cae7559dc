// cfha lb with values that its programs cannot use.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createParser, parseCommandLine } from '../../../cli/command-line.ts';
import { buildCallCommand } from '../../../lib/host/node-calls/call.ts';
import { testFilesCall } from '../../../lib/host/system-files/reader-test.ts';
import { formatKeepalivedConfiguration } from '../../../bootstrap/lb/keepalived.ts';
import { openTerminal } from '../../../lib/host/terminal.ts';
import { must, type Server } from '../../harness/bootstrap/server.ts';
import { recordedRegion } from '../../harness/region/kinds/recorded.ts';
import type { Case } from '../../harness/suite/case.ts';
import { installPackages } from '../../harness/suite/debian-packages.ts';

/** Returns all that the command prints, and then its exit code. */
async function runLb({ root }: Server, postgres: object, words: string): Promise<string> {
  const file = join(root, 'region.yaml');
  writeFileSync(
    file,
    JSON.stringify({ ...recordedRegion, tls: 'none', postgres: { ...recordedRegion.postgres, ...postgres } }),
  );
  for (const name of ['fencing', 'replication', 'owner'])
    writeFileSync(join(root, `${name}.password`), `${name}-secret\n`, { mode: 0o600 });
  const printed: string[] = [];
  const print = (part: string): void => void printed.push(part);
  const context = {
    terminal: openTerminal,
    environment: {},
    output: { out: print, err: print },
    runRelayed: () => Promise.reject(new Error('cfha lb relays nothing')),
  };
  const { run } = parseCommandLine(createParser('1'), ['lb', ...words.split(' ').toSpliced(1, 0, file)]);
  const code = await run?.(context);
  return [...printed, code].join('');
}

const refusals = [
  [{}, 'keepalived --address 10.0.0.50/999/x', 'ADDRESS/PREFIX'],
  [{}, 'keepalived --address 10.0.0.50/33', 'ADDRESS/PREFIX'],
  [{ port: 65535 }, 'haproxy', 'none after 65535'],
  [{ database: { ...recordedRegion.postgres.database, name: 'pgbouncer' } }, 'pgbouncer', 'console'],
] as const;

function testKeepalived(address: string): Promise<string> {
  const text = formatKeepalivedConfiguration({ region: 'dc1', address, device: 'eth0' });
  const { argv, input } = buildCallCommand(testFilesCall, [
    { reader: 'keepalived', path: '/etc/keepalived/keepalived.conf', text },
  ]);
  return must(
    ['unshare', '--net', 'sh', '-euc', 'ip link add eth0 type veth peer name other; exec "$@"', 'sh', ...argv],
    input,
  );
}

export const balancerCases: readonly Case<Server>[] = [
  {
    name: 'cfha lb refuses a wrong prefix, a port without a successor and a reserved database, and prints no configuration',
    level: 'release',
    play: async (server) => {
      for (const [postgres, words, cause] of refusals)
        assert.match(await runLb(server, postgres, words), new RegExp(`^cfha: .*${cause}.*\n2$`));
      assert.match(await runLb(server, { port: 65534 }, 'haproxy'), /bind :65535\n[^]*\n0$/);
    },
  },
  {
    name: 'cfha lb gets the verdict of keepalived on a configuration',
    level: 'full',
    play: async () => {
      installPackages({ keepalived: '/usr/sbin/keepalived' });
      for (const address of ['10.0.0.50/24', 'fd00::50/64']) await testKeepalived(address);
      await assert.rejects(testKeepalived('10.0.0.500/24'), /keepalived: [^]*10\.0\.0\.500/);
    },
  },
];
