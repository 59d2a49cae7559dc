import { expect, it } from '@jest/globals';
import { parseRegionSpec } from '../../../../region/file/region-file.ts';
import { aFile } from '../../bootstrap/pretend-hosts.ts';

const s3 = { endpoint: 's3.test', bucket: 'backups', access_key: 'id', secret_key: { env: 'S' } };
const withRepository = (keys: object): object => ({ backup: { repository: { s3, key: { env: 'K' }, ...keys } } });
const withPostgres = (keys: object): object => ({ postgres: { ...aFile.postgres, ...keys } });
const withLag = (lag: string): object => ({ vip: { ...aFile.vip, readers: { address: '10.77.0.101', max_lag: lag } } });
const access = [
  {
    database: 'all',
    role: 'all',
    address: '192.0.2.0/24',
    method: 'radius',
    options: { radiusservers: 'r' },
    password: { env: 'R' },
  },
];
const read = (keys: object) => parseRegionSpec(JSON.stringify({ ...aFile, ...keys }));

it.each([
  ['backup.repository.stanza', 'reserves', withRepository({ stanza: 'global' })],
  ['backup.repository.s3.path', 'final /', withRepository({ s3: { ...s3, path: '/cfha/' } })],
  ['postgres.wal.directory', 'final /', withPostgres({ wal: { directory: '/srv/wal/' } })],
  ['postgres.access[0].method', 'removed RADIUS', withPostgres({ version: 19, access })],
  ['vip.readers.max_lag', 'of seconds', withLag('16M')],
  ['vip.readers.max_lag', 'without quotes', withLag('16')],
])('refuses %s with the cause "%s"', (path, cause, keys) =>
  expect(read(keys)).toMatchObject({ problems: [{ path, expected: expect.stringContaining(cause) }] }),
);

it.each([withLag('16m'), withPostgres({ version: 18, access }), withPostgres({ version: 19 })])('accepts %j', (keys) =>
  expect(read(keys)).toHaveProperty('spec'),
);
