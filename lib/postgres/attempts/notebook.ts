// Reads and writes the note of note.ts on a primary.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { monotonicMs } from '../../host/clock.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { readBoolean, readText, requireRow } from '../client/row.ts';
import type { Session } from '../client/session.ts';
import {
  formatClearingSql,
  formatNoteSql,
  isSameTable,
  formatNoteQuery,
  parseNote,
  settleNote,
  type Note,
  type NotedTable,
  type SkippedTable,
  type TableKey,
  type Work,
} from './note.ts';

export type Notebook = {
  readonly listSkipped: () => readonly SkippedTable[];
  /** Notes a table before its statement. Returns false if a standby does not receive the note in time. */
  readonly begin: (table: NotedTable) => Promise<boolean>;
  /** Notes the end of that statement. With an error, the table is skipped from now on. */
  readonly end: (error?: string) => Promise<void>;
  readonly forget: (table: SkippedTable) => Promise<void>;
};

// PostgreSQL drops a temporary function at each orderly end of its session, a shutdown included. After a crash, that
// function remains on all servers. Unlike a temporary table, it is not removed by autovacuum.
const formatWitnessSql = (work: Work): string =>
  `create function pg_temp.cfha_${work}() returns void language sql as ''`;
const formatReadingSql = (
  work: Work,
): string => `select ${formatNoteQuery(work)} as comment, (select string_agg(p.oid::regprocedure::text, ', ') from pg_proc p join pg_roles r on r.oid = proowner
 where proname = 'cfha_${work}' and rolname = current_user and pg_is_other_temp_schema(pronamespace)) as witnesses`;
const rowSchema = z.object({ comment: z.string().nullable(), witnesses: z.string().nullable() });

/** Neither a logical subscriber nor a program that only stores WAL can be promoted. */
const hasArrivedSql = `select not exists (select from pg_stat_replication r where replay_lsn is not null and flush_lsn < $1::pg_lsn
 and not exists (select from pg_replication_slots where active_pid = r.pid and slot_type = 'logical')) as "hasArrived"`;
const arrivalMs = 10_000;

/** The notes wait for no synchronous standby, and fire no event trigger. */
export const notebookSettings = { synchronous_commit: 'local', session_replication_role: 'replica' };

/**
 * `session` must have `notebookSettings`, and last for the whole pass. Throws `OperationalError` if the note's place is
 * taken.
 */
export async function openNotebook(
  work: Work,
  session: Session,
  signal: AbortSignal,
  culprits?: readonly TableKey[],
): Promise<Notebook> {
  const { comment, witnesses } = rowSchema.parse((await session.query(formatReadingSql(work)))[0]);
  const found = parseNote(work, comment);
  if (found === undefined)
    throw new OperationalError(
      `the place of cfha's notes has a comment that is not cfha's; run: ${formatClearingSql(work)}`,
    );
  let note = found;
  const write = async (next: Note): Promise<void> => {
    if (formatNoteSql(work, next) !== formatNoteSql(work, note)) await session.query(formatNoteSql(work, next));
    note = next;
  };
  await write(settleNote(note, witnesses !== null, culprits));
  if (witnesses !== null) await session.query(`drop function ${witnesses}`);
  let interrupted = note.started;
  let witness: Promise<unknown> | undefined;
  return {
    listSkipped: () => note.skipped,
    begin: async (table) => {
      const interruptions =
        interrupted !== undefined && isSameTable(table, interrupted) ? interrupted.interruptions + 1 : 0;
      if (interruptions > 0) interrupted = undefined;
      await write({ ...note, started: { ...table, interruptions } });
      witness ??= session.query(formatWitnessSql(work));
      await witness;
      return waitForStandbys(session, signal);
    },
    end: (error) => {
      const { started, skipped } = note;
      if (started === undefined || error === undefined) return write({ skipped });
      const { interruptions: _, ...table } = started;
      return write({ skipped: [...skipped, { ...table, error }] });
    },
    forget: (table) => write({ ...note, skipped: note.skipped.filter((one) => !isSameTable(one, table)) }),
  };
}

async function waitForStandbys(session: Session, signal: AbortSignal): Promise<boolean> {
  const lsn = readText(requireRow((await session.query('select pg_current_wal_flush_lsn()::text as lsn'))[0]), 'lsn');
  for (const untilMs = monotonicMs() + arrivalMs; monotonicMs() < untilMs && !signal.aborted; await sleep(20))
    if (readBoolean(requireRow((await session.query(hasArrivedSql, [lsn]))[0]), 'hasArrived')) return true;
  return false;
}
