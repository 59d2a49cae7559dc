// Reads the old server that the nodes follow, and stops it for the cutover. cfha has only SQL there, as a superuser.
import { z } from 'zod';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { readSqlState } from '../../lib/postgres/client/failure.ts';
import { openSession, translateSslMode, type Session } from '../../lib/postgres/client/session.ts';
import { standbyLimitNames } from '../../lib/postgres/settings/standby-limits.ts';
import { requireFollowerRecord, saveFollowerRecord, sourceAddressSchema } from './record.ts';

export const loginSchema = sourceAddressSchema.extend({ password: z.string() });
export type Login = z.infer<typeof loginSchema>;

const name = z.string().transform((text) => cleanLine(text));

const oldServerSchema = z.object({
  isStandby: z.boolean(),
  isSuperuser: z.boolean(),
  /** Whether the superuser postgres may log in, as which cfha works on the nodes. */
  hasServiceRole: z.boolean(),
  /** Whether max_slot_wal_keep_size limits the WAL that a slot retains. */
  limitsSlots: z.boolean(),
  /** The settings that a standby needs at least as large. */
  limits: z.record(z.enum(standbyLimitNames), z.number()),
  slots: z.array(
    z.object({
      name,
      isStreaming: z.boolean(),
      isLost: z.boolean(),
      lagBytes: z.number().nullable(),
      retainedBytes: z.number(),
    }),
  ),
  /** The physical standbys, each by its slot or else by its address. */
  standbys: z.array(name),
});

export const oldServerStateSchema = z.union([oldServerSchema, z.object({ problem: z.string() })]);
export type OldServer = z.infer<typeof oldServerSchema>;
export type OldServerState = z.infer<typeof oldServerStateSchema>;

const stateSql = `WITH here AS (
  SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END AS lsn)
SELECT json_build_object(
  'isStandby', pg_is_in_recovery(),
  'isSuperuser', current_setting('is_superuser') = 'on',
  'hasServiceRole', EXISTS (SELECT FROM pg_roles WHERE rolname = 'postgres' AND rolsuper AND rolcanlogin),
  'limitsSlots', current_setting('max_slot_wal_keep_size') <> '-1',
  'limits', (SELECT json_object_agg(name, setting::int) FROM pg_settings WHERE name = ANY ('{${standbyLimitNames.join()}}')),
  'slots', (SELECT coalesce(json_agg(json_build_object('name', slot_name,
      'isStreaming', coalesce(state IN ('catchup', 'streaming'), false), 'isLost', wal_status IS NOT DISTINCT FROM 'lost',
      'lagBytes', lsn - replay_lsn, 'retainedBytes', coalesce(lsn - restart_lsn, 0))), '[]')
    FROM here, pg_replication_slots LEFT JOIN pg_stat_replication ON pid = active_pid WHERE slot_type = 'physical'),
  'standbys', (SELECT coalesce(json_agg(coalesce(slot_name::text, host(client_addr), 'local')), '[]')
    FROM pg_stat_replication LEFT JOIN pg_replication_slots ON pid = active_pid
    WHERE state IN ('catchup', 'streaming') AND slot_type IS DISTINCT FROM 'logical'))::text AS state`;

/** Throws `OperationalError` if the login or a statement fails. `timeoutMs` limits each statement. */
export async function withOldServer<T>(
  { address, port, user, password, sslmode = 'prefer' }: Login,
  work: (session: Session) => Promise<T>,
  timeoutMs = 30_000,
): Promise<T> {
  const target = { host: address, port, user, password, database: 'postgres', application: 'cfha' } as const;
  let session: Session | undefined;
  try {
    const limits = { timeoutMs, connectMs: 10_000, keepsAlive: true };
    session = await openSession({
      ...target,
      ...limits,
      passwords: 'md5',
      ...translateSslMode(sslmode),
      as: getOwnIdentity(),
    });
    return await work(session);
  } catch (error) {
    throw new OperationalError(`${address} port ${port}: ${cleanLine(formatErrorMessage(error))}`);
  } finally {
    session?.end();
  }
}

export async function queryOldServer(session: Session): Promise<OldServer> {
  const [row] = await session.query(stateSql);
  return oldServerSchema.parse(JSON.parse(String(row?.['state'])));
}

export function readOldServer(login: Login): Promise<OldServerState> {
  return withOldServer(login, queryOldServer).catch((error: unknown) => ({ problem: formatErrorMessage(error) }));
}

/** A checkpoint may take as long as the server needs to write its buffers. */
export const checkpointLimitMs = 86_400_000;

// A program of COPY runs in the data directory. With standby.signal there, the server starts only as a standby.
const barSql = "COPY (SELECT WHERE false) TO PROGRAM 'touch standby.signal && sync standby.signal .'";
const positionSql = `SELECT pg_current_wal_insert_lsn()::text AS lsn,
  split_part(pg_read_file('postmaster.pid'), E'\\n', 1)::int AS pid`;

/** A fast shutdown ends the sessions, writes a last checkpoint, and waits until each standby has received that. */
async function shutDown(session: Session, pid: number): Promise<void> {
  try {
    await session.query(`COPY (SELECT WHERE false) TO PROGRAM 'kill -INT ${pid}'`);
  } catch (error) {
    // The shutdown may end this session, or its program, first. The first node's follower proves the shutdown.
    if (![undefined, '57P01', '38000'].includes(readSqlState(error))) throw error;
  }
}

/** Does nothing if the server is a standby already. The call outlives its caller, so no kill comes between its steps. */
export const stopOldServerCall = defineNodeCall({
  name: 'stop-old-server',
  request: loginSchema,
  answer: z.void(),
  run: (login) =>
    withOldServer(
      login,
      async (session) => {
        if ((await queryOldServer(session)).isStandby) return;
        const record = requireFollowerRecord();
        // The clients still work during this checkpoint, which makes that of the shutdown short.
        await session.query('CHECKPOINT');
        await session.query(barSql);
        const position = z.object({ lsn: z.string().regex(/^[0-9A-F]+\/[0-9A-F]+$/), pid: z.int().min(1) });
        const { lsn, pid } = position.parse((await session.query(positionSql))[0]);
        saveFollowerRecord({ ...record, stopLsn: lsn });
        await shutDown(session, pid);
      },
      checkpointLimitMs,
    ),
});

// A cutover that failed before the shutdown has left this file, with which the next start would be read-only.
const findBarSql = "SELECT WHERE NOT pg_is_in_recovery() AND (pg_stat_file('standby.signal', true)).size IS NOT NULL";
const unbarSql = "COPY (SELECT WHERE false) TO PROGRAM 'rm standby.signal && sync .'";

/** Leaves the old server as it was before the move. */
export const dropSlotsCall = defineNodeCall({
  name: 'drop-follower-slots',
  request: z.object({ login: loginSchema, slots: z.array(z.string()) }),
  answer: z.void(),
  run: ({ login, slots }) =>
    withOldServer(login, async (session) => {
      if ((await session.query(findBarSql)).length > 0) await session.query(unbarSql);
      await dropSlots(session, slots);
    }),
});

/** A WAL sender may outlive its standby by a moment, or by wal_sender_timeout after a power loss. */
export async function dropSlots(session: Session, slots: readonly string[]): Promise<void> {
  const where = 'FROM pg_replication_slots WHERE slot_name = ANY ($1)';
  const endSendersSql = `SELECT pg_terminate_backend(active_pid), pg_sleep(0.2) ${where} AND active`;
  for (let attempt = 0; attempt < 50; attempt++) if ((await session.query(endSendersSql, [slots])).length === 0) break;
  await session.query(`SELECT pg_drop_replication_slot(slot_name) ${where}`, [slots]);
}
