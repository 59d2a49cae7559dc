import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, it } from '@jest/globals';
import { findUnknownServer } from '../../../feed/look/feed-facts.ts';
import { supportedVersions } from '../../../lib/postgres/versions.ts';
import { int16, int32, message, ready, text, welcome } from '../../harness/postgres/wire.ts';

const column = message('T', int16(1), text('server_version_num'), int32(0), int16(0), int32(25), Buffer.alloc(8));

it.each([
  [supportedVersions.to, undefined],
  [supportedVersions.to + 1, expect.stringContaining('global: [VERSION_UNKNOWN]')],
])(
  'judges a global server with PostgreSQL %d',
  async (major, refusal) => {
    const row = message('D', int16(1), int32(6), Buffer.from(`${major}0001`));
    const answer = Buffer.concat([column, row, message('C', text('SHOW')), ready]);
    const server = createServer((socket) =>
      socket.on('data', (bytes: Buffer) => {
        if (bytes[0] === 0) socket.write(welcome);
        else if (bytes.includes('server_version_num')) socket.write(answer);
      }),
    ).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const global = { host: '127.0.0.1', port, user: 'a', database: 'a', sslmode: 'disable' };
    const file = { passwords: '', spec: { global, regions: [] } } as unknown as Parameters<typeof findUnknownServer>[0];
    expect(await findUnknownServer(file).finally(() => server.close())).toEqual(refusal);
  },
  120_000,
);
