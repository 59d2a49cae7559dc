// The client is replaced, because the default socket may belong to a real server of this machine.
import { expect, it, jest } from '@jest/globals';
import { defaultSettings } from '../../../../backup/wal/settings.ts';

const query = jest.fn((_target: object) => Promise.resolve([{ failure: { kind: 'absent', message: 'no socket' } }]));
jest.unstable_mockModule('../../../../lib/postgres/client/session.ts', () => ({ query, openSession: jest.fn() }));
const { queryServerWalState } = await import('../../../../backup/wal/server-query.ts');

it('without a data directory in wal.conf, the default socket is used', async () => {
  const answer = await queryServerWalState({ ...defaultSettings, data: undefined });
  expect(query.mock.calls.map(([target]) => target)).toMatchObject([{ host: '/var/run/postgresql', port: 5432 }]);
  expect(answer).toEqual({ absent: 'no server answers at /var/run/postgresql' });
});
