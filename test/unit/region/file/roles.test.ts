import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { formatRolesAndDatabasesSql } from '../../../../bootstrap/database/roles.ts';
import { listCopyStages } from '../../../../bootstrap/database/instance-goal.ts';
import { parseRegionFile } from '../../../../region/file/region-file.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../../bootstrap/pretend-hosts.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'cfha-roles-'));
  for (const name of ['fencing', 'replication', 'owner', 'reporting'])
    writeFileSync(join(folder, `${name}.password`), `${name}-secret\n`, { mode: 0o600 });
});
afterAll(() => rmSync(folder, { recursive: true }));

const having = (postgres: object) => ({ ...aFile, postgres: { ...aFile.postgres, ...postgres } });
const parse = (postgres: object) => parseRegionFile(stringify(having(postgres)), folder);
const reporting = { name: 'reporting', password: { file: 'reporting.password' } };

describe('roles and databases of a region file', () => {
  it('have their passwords and defaults', () => {
    const read = parse({
      roles: [reporting, { name: 'cloudforms', createdb: true }],
      databases: [{ name: 'reports', owner: 'reporting', extensions: ['pg_trgm'] }],
    });
    expect(read).toMatchObject({
      passwords: { roles: { reporting: 'reporting-secret' } },
      spec: {
        postgres: { roles: [{ member_of: [] }, { createdb: true }], databases: [{ encoding: 'UTF8' }] },
      },
    });
  });

  it.each<[string, object, [path: string, expected: RegExp][]]>([
    [
      'a role twice',
      { roles: [reporting, reporting] },
      [['postgres.roles[1].name', /a unique name: postgres.roles\[0\].name/]],
    ],
    [
      'the replication role',
      { roles: [{ name: 'replicator' }] },
      [['postgres.roles[0].name', /unique name: postgres.replication.user has/]],
    ],
    [
      'a database twice',
      { databases: [{ name: 'vmdb_production', owner: 'cloudforms' }] },
      [['postgres.databases[0].name', /unique name: postgres.database.name has/]],
    ],
    [
      'an unknown owner',
      { roles: [reporting], databases: [{ name: 'a', owner: 'reportin' }] },
      [['postgres.databases[0].owner', /a role defined in this file \(did you mean reporting\?\)/]],
    ],
    [
      'an unknown group',
      { roles: [{ ...reporting, member_of: ['pg_monitor', 'admins'] }] },
      [['postgres.roles[0].member_of[1]', /predefined/]],
    ],
    [
      'a password in the file',
      { roles: [{ name: 'a', password: 'geheim' }] },
      [['postgres.roles[0].password', /file, env, command, prompt/]],
    ],
    [
      'no place of a password',
      { roles: [{ name: 'a', password: {} }] },
      [['postgres.roles[0].password', /one of file, env, command and prompt/]],
    ],
    [
      'a second password of the owner',
      { roles: [{ ...reporting, name: 'cloudforms' }] },
      [['postgres.roles[0].password', /nothing/]],
    ],
    [
      'a locale of another encoding',
      { databases: [{ name: 'a', owner: 'cloudforms', encoding: 'LATIN1' }] },
      [['postgres.databases[0].locale', /LATIN1, or C/]],
    ],
    [
      'an unknown attribute',
      { roles: [{ name: 'a', create_db: true }] },
      [['postgres.roles[0].create_db', /did you mean createdb/]],
    ],
    [
      'several at once',
      { roles: [{ name: 'postgres' }, reporting, reporting], databases: [{ name: 'a', owner: 'b' }] },
      [
        ['postgres.roles[0].name', /role name/],
        ['postgres.roles[2].name', /a unique name/],
        ['postgres.databases[0].owner', /role defined in this file/],
      ],
    ],
  ])('are refused with %s, with line and column', (_, postgres, expected) => {
    const read = parse(postgres);
    const found = 'problems' in read ? read.problems : [];
    expect(found.map(({ path }) => path)).toEqual(expected.map(([path]) => path));
    for (const [i, [, text]] of expected.entries())
      expect(found[i]).toMatchObject({
        expected: expect.stringMatching(text) as unknown,
        at: { line: expect.any(Number) as unknown },
      });
    expect(JSON.stringify(found)).not.toContain('geheim');
  });
});

describe('the SQL of roles and databases', () => {
  const roles = [
    { name: 'cloudforms', createdb: true, createrole: false },
    { name: 'reporting', connections: 5, member_of: ['pg_monitor'] },
  ];
  const databases = [{ name: 'reports', owner: 'reporting', locale: 'C', extensions: ['pg_trgm'] }];
  const spec = aSpec(having({ roles, databases }));

  it('has attributes, memberships, databases and extensions', () => {
    const sql = formatRolesAndDatabasesSql(spec, { cloudforms: 'SCRAM-x' });
    for (const part of [
      'ALTER ROLE "replicator" REPLICATION;',
      'ALTER ROLE "cloudforms" CREATEDB;\nALTER ROLE "cloudforms" NOCREATEROLE;',
      `ALTER ROLE "cloudforms" PASSWORD 'SCRAM-x';`,
      'CREATE ROLE "reporting" LOGIN;',
      'ALTER ROLE "reporting" CONNECTION LIMIT 5;',
      'GRANT "pg_monitor" TO "reporting";',
      `CREATE DATABASE "reports" OWNER "reporting" ENCODING ''UTF8'' LOCALE ''C'' TEMPLATE template0`,
      '\\connect "reports"\nSET search_path = public;\nCREATE EXTENSION IF NOT EXISTS "pg_trgm";',
    ])
      expect(sql).toContain(part);
  });

  it('leaves the SCRAM verifier of an application in a cutover, because a pooler has copied it', () => {
    const clone = {
      address: '10.77.0.50',
      port: 5432,
      user: 'postgres',
      password: { file: 'old' },
      follow: true,
    } as const;
    const moved = { ...spec, postgres: { ...spec.postgres, source: { clone } } };
    const { roles: commands } = listCopyStages({ ...aContext(moved), move: 'cutover' });
    const sql = commands.map(({ input }) => input ?? '').join('');
    expect(sql).toMatch(/^ALTER ROLE "replicator" PASSWORD/m);
    expect(sql).toMatch(
      /IF NOT EXISTS .*'cloudforms'\s+AND \(rolpassword LIKE 'SCRAM.* THEN\n +ALTER ROLE "cloudforms" PASS/,
    );
  });

  it('runs when a role, an attribute, a database or an extension differs', () => {
    const context = aContext(spec);
    const { facts } = new PretendHosts(context);
    const goal = listGoals(context).find(({ id }) => id === 'database/present');
    const host = facts.hosts['db1'];
    if (host === undefined) throw new Error('no db1');
    const { verifiers } = context;
    const server = {
      state: 'primary',
      roles: { ...verifiers, cfha_health: '' },
      attributes: { replicator: ['login', 'replication'], cloudforms: ['login'] },
      databases: { vmdb_production: 'cloudforms' },
      locales: {},
    } as const;
    const lacks = goal?.lacks({ hosts: { ...facts.hosts, db1: { ...host, server } } });
    expect(lacks).toEqual([
      'role cloudforms differs from the region file: no createdb',
      'role reporting is missing',
      'database reports is missing or does not belong to reporting',
    ]);
    const later = {
      ...server,
      roles: { ...server.roles, reporting: '' },
      attributes: { ...server.attributes, cloudforms: ['login', 'createdb'], reporting: ['login', 'connections -1'] },
      databases: { ...server.databases, reports: 'reporting' },
    };
    expect(goal?.lacks({ hosts: { ...facts.hosts, db1: { ...host, server: later } } })).toEqual([
      'role reporting differs from the region file: not connections 5, not member of pg_monitor',
      'database reports lacks the extension pg_trgm',
    ]);
  });
});
