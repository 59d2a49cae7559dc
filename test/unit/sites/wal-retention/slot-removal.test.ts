// The removal of the retention slot, on a server that is a process called postgres and a socket that answers with one
// row.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { pairSchema } from '../../../../sites/config/schema.ts';
import { dropRetentionSlot } from '../../../../sites/wal-retention/slot.ts';
import { servePostgres, type Answer } from '../../lib/postgres/client/pretend-server.ts';
import { aGlobalFile } from '../pretend-sites.ts';

const withSlot = {
  limit_mb: '4096',
  most_mb: '1024',
  in_recovery: false,
  redo: '0/1E00000',
  checkpoint: '0/1F00000',
  is_foreign: false,
  wal_end: '0/3200000',
  flushed: null,
  slot_name: 'cfha_global',
  kept_from: '0/A00000',
  wal_status: 'reserved',
};

/** Returns all that a server with this answer receives during the removal. */
async function removeSlotOn(answer: Answer): Promise<string> {
  const data = mkdtempSync(join(tmpdir(), 'cfha-slot-'));
  copyFileSync('/bin/sh', join(data, 'postgres'));
  const postmaster = spawn(join(data, 'postgres'), { cwd: data, argv0: 'sh' }); // waits for its input
  const server = await servePostgres(data, answer);
  let received = '';
  server.on('connection', (socket: Socket) => socket.on('data', (bytes) => (received += String(bytes))));
  try {
    writeFileSync(join(data, 'postmaster.pid'), `${String(postmaster.pid)}\n${data}\n1\n5432\n${data}\n`);
    const spec = pairSchema.parse({ ...aGlobalFile, postgres: { ...aGlobalFile.postgres, data } });
    const { username: name, uid, gid } = userInfo();
    await dropRetentionSlot({ spec, site: 'first', user: { name, uid, gid, home: data } });
    return received;
  } finally {
    postmaster.stdin.end();
    await Promise.all([once(postmaster, 'exit'), once(server.close(), 'close')]);
    rmSync(data, { recursive: true });
  }
}

it.each([
  ['drops the slot of cfha', withSlot, true],
  ['keeps a slot of another kind that has the same name', { ...withSlot, is_foreign: true }, false],
  ['drops nothing without a slot', { ...withSlot, slot_name: null, kept_from: null, wal_status: null }, false],
])('the removal %s', async (_, answer, drops) => {
  const received = await removeSlotOn(answer);
  expect(received).toContain('pg_replication_slots');
  expect(received.includes('pg_drop_replication_slot')).toBe(drops);
});
