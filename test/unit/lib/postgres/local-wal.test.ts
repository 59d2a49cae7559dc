import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import type { ControlData } from '../../../../lib/postgres/data/controldata.ts';
import { readLocalWal } from '../../../../lib/postgres/wal/local-wal.ts';

const data = mkdtempSync(join(tmpdir(), 'cfha-wal-'));
afterAll(() => rmSync(data, { recursive: true }));

const segments = ['000000010000000000000001', '000000010000000000000002'];
const refusal = 'WAL segment size must be a power of two between 1 MB and 1 GB';
const record = 'rmgr: XLOG len (rec/tot): 114/ 114, tx: 0, lsn: 0/01000028, prev 0/00000000, desc: CHECKPOINT_SHUTDOWN';

const waldump: Exec = ({ argv }) => {
  if (argv.slice(-2).join() !== segments.join()) return Promise.resolve({ code: 1, stdout: '', stderr: refusal });
  return Promise.resolve(
    argv.includes('--quiet')
      ? { code: 1, stdout: '', stderr: 'error in WAL record at 0/1000028: invalid record length' }
      : { code: 0, stdout: record, stderr: '' },
  );
};

it('finds the end of WAL although pg_waldump first meets a preallocated segment', async () => {
  mkdirSync(join(data, 'pg_wal'));
  for (const name of segments) writeFileSync(join(data, 'pg_wal', name), '');
  const { username: name, homedir: home, uid, gid } = userInfo();
  const wal = { pgctl: '/bin/pg_ctl', data, user: { name, home, uid, gid }, exec: waldump, leftMs: () => 1000 };
  const control = {
    timeline: 1,
    minRecoveryTimeline: 0,
    checkpoint: 0x1000028n,
    segmentBytes: 2 ** 24,
    blockBytes: 8192,
  };
  expect((await readLocalWal(wal, control as ControlData)).written).toBe(0x10000a0n);
});
