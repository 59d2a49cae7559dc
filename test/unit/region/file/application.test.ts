import { describe, expect, it } from '@jest/globals';
import { parse, stringify } from 'yaml';
import { formatNewAccessFile } from '../../../../region/access/region-rules.ts';
import { addApplicationKeys } from '../../../../region/file/application-keys.ts';
import { initCommand } from '../../../../bootstrap/init/command.ts';
import { questions } from '../../../../bootstrap/init/answers/questions.ts';
import { parseRegionFile } from '../../../../region/file/region-file.ts';
import { regionFileSchema } from '../../../../region/file/schema.ts';
import { aFile } from '../../bootstrap/pretend-hosts.ts';

const having = (postgres: object) => ({
  ...aFile,
  postgres: { ...aFile.postgres, application: 'manageiq', ...postgres },
});
const specOf = (postgres: object) => regionFileSchema.parse(addApplicationKeys(having(postgres)));

describe('application: manageiq', () => {
  it('lets the owner create databases, and connect to postgres from the networks of the clients', () => {
    const spec = specOf({});
    expect(spec.postgres.roles).toMatchObject([{ name: 'cloudforms', createdb: true }]);
    expect(formatNewAccessFile(spec)).toContain('host postgres cloudforms 10.77.0.0/24 scram-sha-256 # cfha');
  });

  it('leaves keys of the file as they are', () => {
    const roles = [{ name: 'cloudforms', createdb: false }, { name: 'exporter' }];
    const access = [{ database: 'postgres', role: 'cloudforms', address: '10.77.0.0/24' }];
    const spec = specOf({ roles, access });
    expect(spec.postgres.roles).toMatchObject(roles);
    expect(formatNewAccessFile(spec).match(/host postgres cloudforms/g)).toHaveLength(1);
  });

  it('adds the settings of the appliance that the file does not set', () => {
    const { settings } = specOf({ settings: { max_connections: 300 } }).postgres;
    expect(settings).toMatchObject({ max_connections: '300', wal_level: 'logical' });
  });

  it.each([
    { settings: 'none' },
    { roles: 'none' },
    { access: 7 },
    { clients: ['10.0.0.1/8'] },
    { application: 'manageik' },
  ])('hides no invalid key: %j', (wrong) => {
    const read = parseRegionFile(stringify(having(wrong)), '/nowhere');
    const paths = 'problems' in read ? read.problems.map(({ path }) => path) : [];
    expect(paths.filter((path) => !path.includes('password'))).toEqual([
      expect.stringMatching(`^postgres.${Object.keys(wrong).join('')}`),
    ]);
  });

  it.each([
    ['0.0.0.0/0', 1],
    ['10.77.0.66', 0],
  ])('is refused if a rule rejects all of its clients: %s', (address, count) => {
    const access = [{ database: 'vmdb_production', role: 'all', address, method: 'reject' }];
    const read = parseRegionFile(stringify(having({ access })), '/nowhere');
    expect('problems' in read && read.problems.filter(({ path }) => path === 'postgres.access[0]')).toHaveLength(count);
  });

  it('is written as explicit keys by cfha init --preset manageiq', async () => {
    const answers = Object.fromEntries(Object.entries(questions).map(([name, one]) => [name, one.example]));
    const lines: string[] = [];
    const terminal = {
      out: (text: string) => void lines.push(text),
      err: (text: string) => void lines.push(text),
      line: undefined,
    };
    const options = {
      answers: answers as never,
      choices: { backups: 'none' },
      fromCluster: false,
      preset: 'manageiq',
      output: undefined,
    } as const;
    expect(await initCommand(options, terminal)).toBe(0);
    const { postgres } = parse(lines.join('')) as { postgres: object };
    expect(postgres).toMatchObject({
      roles: [{ name: questions.owner.example, createdb: true }],
      access: [{ database: 'postgres', role: questions.owner.example }],
    });
    expect(postgres).toMatchObject({ application: 'manageiq', roles: [{ superuser: false }] });
  });
});
