import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { mergeRegionAccess, formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { formatServerSettings } from '../../../../bootstrap/server/server-settings.ts';
import { buildDesiredConfiguration } from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { parseRegionFile } from '../../../../region/file/region-file.ts';
import { parseConfigText } from '../../../../lib/postgres/settings/config-text.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../../bootstrap/pretend-hosts.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'cfha-tls-'));
  for (const name of ['fencing.password', 'replication.password', 'owner.password', 'own.key', 'own.crt'])
    writeFileSync(join(folder, name), 'x\n', { mode: 0o600 });
  writeFileSync(join(folder, 'open.key'), 'x\n', { mode: 0o644 });
});
afterAll(() => rmSync(folder, { recursive: true }));

const internal = { tls: { issue: 'internal' } };
const files = { ca: 'own.crt', cert: 'own.crt', key: 'own.key' };
const [db1, db2] = aFile.nodes;
const withAccess = (...access: readonly object[]) => ({ postgres: { ...aFile.postgres, access } });

describe('the region file with TLS', () => {
  it.each<readonly [string, object, readonly (readonly [path: string, expected: string])[]]>([
    ['certificates that cfha issues', internal, []],
    [
      'those of an administrator',
      {
        nodes: [
          { ...db1, tls: files },
          { ...db2, tls: files },
        ],
      },
      [],
    ],
    [
      'one node without',
      { nodes: [{ ...db1, tls: files }, db2] },
      [['nodes[1]', 'ca, cert and key, because another node has them']],
    ],
    [
      'both sources',
      {
        ...internal,
        nodes: [
          { ...db1, tls: files },
          { ...db2, tls: files },
        ],
      },
      [['tls', 'one of them']],
    ],
    [
      'files that are missing or open',
      {
        nodes: [
          { ...db1, tls: { ...files, cert: 'no.crt' } },
          { ...db2, tls: { ...files, key: 'open.key' } },
        ],
      },
      [
        ['nodes[0].tls.cert', 'a readable file'],
        ['nodes[1].tls.key', 'a file that only its owner can access: chmod 600 '],
      ],
    ],
    [
      'a setting that tls determines',
      {
        ...internal,
        postgres: { ...aFile.postgres, settings: { ssl_cert_file: 'a', ssl_min_protocol_version: 'TLSv1.3' } },
      },
      [['postgres.settings.ssl_cert_file', 'nothing: tls determines this setting']],
    ],
    [
      'ssl without certificates',
      { postgres: { ...aFile.postgres, settings: { ssl: 'on' } } },
      [['postgres.settings.ssl', 'off, or the key tls, which installs certificates']],
    ],
    ['the same setting without tls', { postgres: { ...aFile.postgres, settings: { ssl_cert_file: 'a' } } }, []],
    [
      'a role that logs in with a certificate',
      { ...internal, ...withAccess({ database: 'all', role: 'all', address: 'all', method: 'cert' }) },
      [],
    ],
  ])('has %s', (_, changes, problems) => {
    const read = parseRegionFile(stringify({ ...aFile, ...changes }), folder);
    const found = 'problems' in read ? read.problems.map(({ path, expected }) => [path, expected]) : [];
    expect(found).toEqual(problems.map(([path, expected]) => [path, expect.stringContaining(expected)]));
  });
});

describe('a region with TLS', () => {
  const rules = [
    { database: 'a', role: 'cloudforms', address: '10.1.0.0/16' },
    { database: 'a', role: 'all', address: 'all', method: 'reject' },
    { type: 'host', database: 'b', role: 'cloudforms', address: '10.1.0.0/16' },
  ];
  const spec = aSpec({ ...internal, ...withAccess(...rules) });
  const context = aContext(spec);

  it('admits nodes and clients only encrypted, unless a rule names another type', () => {
    const lines = formatNewAccessFile(spec)
      .split('\n')
      .filter((line) => line.startsWith('host'));
    expect(lines.filter((line) => !line.startsWith('hostssl '))).toEqual([
      'host a all all reject # cfha',
      'host b cloudforms 10.1.0.0/16 scram-sha-256 # cfha',
    ]);
    expect(lines).toHaveLength(7);
  });

  it('removes a line of an administrator that admits its roles in clear text', () => {
    const plain = aSpec(internal);
    const text = `${formatNewAccessFile(plain)}host vmdb_production cloudforms 10.77.0.0/24 scram-sha-256\nhost all reporting 10.77.0.0/24 md5\n`;
    const merged = mergeRegionAccess(plain, { text, invalid: [], removeForeign: false });
    expect(merged.removed.map(({ because }) => because)).toEqual([
      'this line admits cloudforms without TLS, and the region file does not',
    ]);
    expect(merged.foreign).toHaveLength(1);
  });

  it('has the certificate outside the data directory, and standbys that verify the primary', () => {
    const settings = Object.fromEntries(
      parseConfigText(formatServerSettings(spec, context.layout)).map(({ name, value }) => [name, value]),
    );
    const [ca, pem] = ['/var/lib/postgresql/.cfha/ca.pem', '/var/lib/postgresql/.cfha/server.pem'];
    expect(settings).toMatchObject({ ssl: 'on', ssl_cert_file: pem, ssl_key_file: pem, ssl_ca_file: ca });
    const postgres = buildDesiredConfiguration(spec, context.layout).resources.find(({ id }) => id === 'postgresql');
    expect(postgres?.attributes['primary_conninfo_opt']).toMatch(new RegExp(` sslmode=verify-full sslrootcert=${ca}$`));
  });

  it('reloads a running server after a new certificate, even if the server reports no unloaded file', () => {
    const hosts = new PretendHosts(context);
    Object.assign(hosts.host('db1'), {
      data: { state: 'ours', region: spec.region, version: 15, systemId: '1' },
      server: { state: 'standby' },
    });
    const goal = listGoals(context).find(({ id }) => id === 'nodes/certificates');
    const verbs = goal?.commands(hosts.facts).map(({ on, summary }) => `${on} ${summary.split(' ')[0] ?? ''}`);
    expect(verbs).toEqual(['db1 write', 'db1 write', 'db1 reload', 'db2 write', 'db2 write']);
  });

  it('gets the certificates before a server needs them', () => {
    const ids = listGoals(context).map(({ id }) => id);
    expect(ids.indexOf('nodes/certificates')).toBeGreaterThan(0);
    expect(ids.indexOf('nodes/certificates')).toBeLessThan(ids.indexOf('postgres/initialised'));
    expect(listGoals(aContext()).map(({ id }) => id)).not.toContain('nodes/certificates');
  });
});
