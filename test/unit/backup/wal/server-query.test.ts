// What an archive learns from the server on its node.
import type { Server as SocketServer } from 'node:net';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { queryServerWalState } from '../../../../backup/wal/server-query.ts';
import { defaultSettings } from '../../../../backup/wal/settings.ts';
import { servePostgres, type Answer } from '../../lib/postgres/client/pretend-server.ts';
import { place, remove, type Place } from './archive-of.ts';

let at: Place;
let server: SocketServer | undefined;
beforeEach(() => void (at = place()));
afterEach(() => {
  server?.close();
  server = undefined;
  remove(at);
});

const row = {
  in_recovery: false,
  system_id: '7',
  timeline: 2,
  segment_bytes: 1 << 24,
  restart: '0/3000028',
  backups: 1,
  standbys: '[["db2", null]]',
  slots: '[["s", "0/4000000"]]',
  waiting: 2,
  failing: null,
};
const ask = async (answer?: Answer) => {
  writeFileSync(join(at.data, 'postmaster.pid'), `4711\n${at.data}\n1\n5432\n${at.root}\n`);
  if (answer !== undefined) server = await servePostgres(at.root, answer);
  return queryServerWalState({ ...defaultSettings, data: at.data });
};

it('a server is found by its postmaster.pid, and its answer is read', async () =>
  expect(await ask(row)).toEqual({
    server: {
      inRecovery: false,
      systemId: '7',
      timeline: 2,
      segmentBytes: 1 << 24,
      restart: 0x3000028n,
      backups: 1,
      standbys: [{ who: 'db2', from: undefined }],
      slots: [{ who: 's', from: 0x4000000n }],
      archiver: { waiting: 2, failing: undefined },
    },
  }));

it('without postmaster.pid, or without a socket, there is no server', async () => {
  expect(await queryServerWalState({ ...defaultSettings, data: at.data })).toEqual({
    absent: `no server runs in ${at.data}`,
  });
  expect(await ask()).not.toHaveProperty('server');
});

it('a server that refuses, or gives an answer that cannot be read, is silent', async () => {
  expect(await ask({ sqlState: '57P03' })).toHaveProperty('silent');
  server?.close();
  expect(await ask({ ...row, timeline: 'x' })).toEqual({ silent: expect.stringContaining('timeline') });
});
