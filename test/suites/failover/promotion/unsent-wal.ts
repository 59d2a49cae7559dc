// The handover of unsent WAL to a standby whose replay is held up, or whose disk is nearly full.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { findUser } from '../../../../lib/host/identity.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { openSession } from '../../../../lib/postgres/client/session.ts';
import { parseLsn } from '../../../../lib/postgres/wal/lsn.ts';
import { appendWal } from '../../../../lib/postgres/wal/unsent/receiver.ts';
import { replayPastEnd } from '../../../../lib/postgres/wal/unsent/replay.ts';
import { readWalFrom } from '../../../../lib/postgres/wal/unsent/source.ts';
import {
  asPostgres,
  readValue,
  startPrimary,
  startStandby,
  untilReplayed,
  untilTrue,
  type World,
} from '../../../harness/backup/servers.ts';
import { loginAt, promote, sql, start, stop, type Instance } from '../../../harness/postgres/instance.ts';
import { mountVolume } from '../../../harness/production/stage.ts';
import type { Case } from '../../../harness/suite/case.ts';

const marks = 'insert into rows values (7)';

/** Commits the statement after the standby has received all earlier WAL, and crashes. */
async function crashAfter(primary: Instance, standby: Instance, statement: string): Promise<void> {
  await untilTrue(standby, `pg_last_wal_receive_lsn() >= '${await readValue(primary, 'pg_current_wal_lsn()')}'`);
  const sender = Number(await readValue(primary, '(select pid from pg_stat_replication)'));
  process.kill(sender, 'SIGSTOP');
  await sql(primary, statement);
  await stop(primary, 'immediate');
}

async function fetchWal(primary: Instance, standby: Instance): Promise<bigint> {
  const user = (await findUser('postgres', localExec)) ?? assert.fail();
  const readPosition = async (kind: string) =>
    parseLsn(await readValue(standby, `pg_last_wal_${kind}_lsn()`)) ?? assert.fail();
  const [received, replayed] = [await readPosition('receive'), await readPosition('replay')];
  const systemId = await readValue(standby, '(pg_control_system()).system_identifier');
  await appendWal({ data: standby.data, user, systemId, received, replayed, archivesAlways: () => false }, (request) =>
    Readable.from(readWalFrom(request, { data: primary.data, user })),
  );
  return received;
}

async function passBlockedReplay(world: World): Promise<void> {
  const primary = await startPrimary(world, 'max_standby_streaming_delay = -1\nmax_standby_archive_delay = -1');
  await sql(primary, 'create table locked ()');
  const standby = await startStandby(world, primary);
  await untilReplayed(primary, standby);
  const reader = await openSession(loginAt(standby));
  await reader.query('begin; select from public.locked');
  // A backlog of more than a segment is read from pg_wal, in whole pages.
  await sql(standby, 'select pg_wal_replay_pause()');
  await sql(primary, `${marks}; select pg_switch_wal()`);
  await sql(primary, 'truncate locked');
  await crashAfter(primary, standby, 'create table unsent ()');
  await untilTrue(standby, 'not exists (select from pg_stat_wal_receiver)');
  await sql(standby, 'select pg_wal_replay_resume()');
  await untilTrue(
    standby,
    "exists (select from pg_stat_activity where backend_type = 'startup' and wait_event_type = 'Lock')",
  );
  await replayPastEnd(loginAt(standby), await fetchWal(primary, standby), AbortSignal.timeout(300_000));
  const promotion = promote(standby);
  setTimeout(() => reader.destroy(), 1000);
  assert(await promotion);
  assert.equal(await readValue(standby, "to_regclass('unsent')"), 'unsent');
}

async function leaveRoom(world: World): Promise<void> {
  const primary = await startPrimary(world);
  const standby = await startStandby(world, primary);
  await stop(standby, 'fast');
  const [volume, wal] = [join(standby.folder, 'small'), join(standby.data, 'pg_wal')];
  mountVolume(world.rig, volume, '40m');
  using stack = new DisposableStack();
  stack.defer(() => execFileSync('umount', ['--lazy', volume]));
  asPostgres('cp', '-a', wal, volume);
  renameSync(wal, `${wal}.former`);
  symlinkSync(join(volume, 'pg_wal'), wal);
  await start(standby);
  await untilReplayed(primary, standby);
  await untilTrue(primary, 'exists (select from pg_stat_replication)');
  await crashAfter(primary, standby, "select pg_logical_emit_message(true, 'x', repeat('x', 45000000))");
  await assert.rejects(fetchWal(primary, standby), /bytes are needed/);
  assert(await promote(standby));
  await sql(standby, marks);
  await stop(standby, 'immediate');
}

export const unsentWalCases: readonly Case<World>[] = [
  { name: 'unsent WAL: a replay that waits for a lock still finds it', play: passBlockedReplay },
  { name: 'unsent WAL: a fetch that does not fit leaves room for the promotion', play: leaveRoom },
].map((one) => ({ ...one, level: 'release', labels: ['data-safety'] }));
