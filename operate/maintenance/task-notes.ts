// Keeps the service from repeating a task during which the server has ended, on any node. An administrator's own run
// tries all tasks.
import type { Job } from '../../lib/jobs/job.ts';
import { queryServer, withSession } from '../../lib/jobs/server.ts';
import {
  formatClearingSql,
  formatNoteQuery,
  isHalted,
  isSameTable,
  parseNote,
} from '../../lib/postgres/attempts/note.ts';
import { notebookSettings, openNotebook } from '../../lib/postgres/attempts/notebook.ts';
import { readCount, readText, requireRow } from '../../lib/postgres/client/row.ts';
import { quoteRelation, type Task } from './rules/tasks.ts';

/** Runs a task, unless it is left out. Returns why no further task may start; undefined if one may. */
export type TaskGuard = (task: Task, run: () => Promise<void>) => Promise<string | undefined>;

export const runAnyTask: TaskGuard = (_, run) => run().then(() => undefined);

export function withTaskNotes<T>({ settings, signal }: Job, work: (guard: TaskGuard) => Promise<T>): Promise<T> {
  return withSession({ data: settings.data, settings: notebookSettings }, async (session) => {
    const notebook = await openNotebook('maintenance', session, signal);
    return work(async (task, run) => {
      const { database, oid, action: command } = task;
      const [found] = await session.query('select oid from pg_database where datname = $1', [database]);
      if (found === undefined) return undefined;
      const table = { databaseOid: readCount(found, 'oid'), database, oid, name: quoteRelation(task), command };
      if (isHalted(notebook.listSkipped())) return 'the server has ended during two tasks; see cfha status';
      if (notebook.listSkipped().some((one) => isSameTable(one, table))) return undefined;
      const isNoted = await notebook.begin(table);
      if (isNoted) await run();
      await notebook.end();
      return isNoted ? undefined : 'a standby lags';
    });
  });
}

export async function forgetSkippedTasks({ settings: { data } }: Job): Promise<void> {
  const [row] = await queryServer(data, `select coalesce(${formatNoteQuery('maintenance')}, '') as comment`);
  if (parseNote('maintenance', readText(requireRow(row), 'comment')) === undefined) return;
  await withSession({ data, settings: notebookSettings }, ({ query }) => query(formatClearingSql('maintenance')));
}
