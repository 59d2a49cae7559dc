// Region files as people type and save them.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readRegionFileWithoutPasswords } from '../../../../region/file/file-without-passwords.ts';
import type { RegionFileSpec } from '../../../../region/file/schema.ts';
import { formatHostMap } from '../../../../lib/pacemaker/fencing/host-map.ts';
import { asSuperuser, create, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';

const regionFile = `# Zürich
region: 01
nodes:
  - { name: east, address: 192.0.2.1 }
  - { name: west, address: 192.0.2.2 }
vip: { address: 192.0.2.9, prefix: 24 }
fencing:
  agent: fence_apc
  options: { ip: 192.0.2.8, username: 0815 }
  password: &password { env: PASSWORD }
  hosts: { east: 07, west: 08 }
postgres:
  clients: [&clients 192.0.2.0/24]
  replication: { user: standby, password: *password }
  database: { name: shop, owner: shop, password: *password }
`;

/** Returns the content of a file with these bytes. Throws what a command would print. */
function read({ root }: Server, content: string | Buffer): RegionFileSpec {
  const file = join(root, 'region.yaml');
  writeFileSync(file, content);
  const printed: string[] = [];
  const print = (text: string): void => void printed.push(text);
  return readRegionFileWithoutPasswords(file, { out: print, err: print })?.spec ?? assert.fail(printed.join(''));
}

const formatEntries = (length: number, format: (n: number) => string): string =>
  Array.from({ length }, (_, n) => `    - ${format(n)}\n`).join('');

const readings: Readonly<Record<string, (server: Server) => void>> = {
  'keeps the digits of names and fence options': (server) => {
    const fencing = { options: { username: '0815' }, hosts: { east: '07', west: '08' } };
    assert.partialDeepStrictEqual(read(server, regionFile), { region: '01', fencing });
  },
  'has machines with blanks and several outlets, which reach the host map': (server) => {
    const { hosts = {} } = read(server, regionFile.replace('07, west: 08', "DB 1 (prod), west: '1,2'")).fencing;
    assert.equal(formatHostMap(hosts, '2.1.5'), String.raw`east:DB\ 1\ (prod);west:1,2`);
  },
  'means the same in each encoding and with each line end': (server) => {
    const windows = `\uFEFF${regionFile.replaceAll('\n', ' \r\n')}`;
    const encoded = [Buffer.from(windows, 'utf16le'), Buffer.from(regionFile, 'latin1')];
    for (const content of [windows, ...encoded, regionFile.replaceAll('\n', '\r'), regionFile.trimEnd()])
      assert.deepEqual(read(server, content), read(server, regionFile));
  },
  'may have many aliases and merge keys': (server) => {
    const first = '  access:\n    - &rule { database: first, role: shop, address: *clients }\n';
    const { access } = read(
      server,
      regionFile + first + formatEntries(50, (n) => `{ <<: *rule, database: d${n} }`),
    ).postgres;
    assert.partialDeepStrictEqual(access[50], { database: ['d49'], role: ['shop'], address: '192.0.2.0/24' });
  },
  'is refused with the line and the cause, or the limit': (server) => {
    const refusals = [
      ['  settings: { search_path: büro }', /line 16.*not UTF-8/],
      ['  settings: { work_mem: !env SIZE }', /line 16.*a YAML tag/],
      [`  roles:\n${formatEntries(201, (n) => `name: r${n}`)}`, /postgres.roles.*at most 200 entries/],
      [`  settings: { ${'k'.repeat(500_000)}: 1 }`, /at most 255 characters/],
      ['#'.repeat(2 ** 20), /the limit of 1 MB/],
    ] as const;
    for (const [more, cause] of refusals)
      assert.throws(() => read(server, Buffer.from(regionFile + more, 'latin1')), cause);
  },
};

export const regionFileCases: readonly Case<Server>[] = [
  ...Object.entries(readings).map(([behaviour, check]): Case<Server> => ({
    name: `a region file ${behaviour}`,
    level: 'release',
    play: (server): Promise<void> => Promise.resolve(server).then(check),
  })),
  {
    name: 'a region file gives PostgreSQL its settings as they were typed',
    level: 'full',
    play: async (server) => {
      const typed = '  settings: { log_file_mode: 0640, shop.release: 3.10, shop.id: 98765432109876543210 }';
      await create(server, { settings: read(server, regionFile + typed).postgres.settings });
      const shown = await asSuperuser(server, 'show log_file_mode; show shop.release; show shop.id');
      assert.deepEqual(shown.trim().split('\n'), ['0640', '3.10', '98765432109876543210']);
    },
  },
];
