// Runs one maintenance task (a VACUUM or a REINDEX), while another session measures the region's load. The governor (rules/governor.ts)
// stops the task if that load is too high.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../lib/host/clock.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { maxProgramHours } from '../lib/jobs/programs.ts';
import { queryServer, withSession } from '../lib/jobs/server.ts';
import { readCount, readText, requireRow } from '../lib/postgres/client/row.ts';
import type { Session } from '../lib/postgres/client/session.ts';
import { lockTimeout, recordRebuiltIndexSize, recordRebuildStart, taskApplicationName } from './index-records.ts';
import { formatTaskSql, type Task } from './rules/tasks.ts';

/** Returns why no task is allowed to run now, or undefined. `pid`: the backend of the running task; 0 if no task runs. */
export type Governor = (pid: number) => Promise<string | undefined>;

const [checkIntervalMs, progressIntervalMs] = [100, 30_000];

/** The settings of a task's session: no parallel workers, and VACUUM is throttled like autovacuum. */
const taskSessionSettings = {
  lock_timeout: lockTimeout,
  max_parallel_maintenance_workers: '0',
  vacuum_cost_delay: '2ms',
};

/** Runs a task, and returns the bytes freed on the disk. Throws if the task fails, or if `governor` returns a reason to stop it. */
export function runTask(job: Job, task: Task, governor: Governor): Promise<number> {
  const { data } = job.settings;
  const request = {
    data,
    database: task.database,
    application: taskApplicationName,
    settings: taskSessionSettings,
    timeoutMs: maxProgramHours * 3_600_000,
  };
  return withSession(request, async (session) => {
    if (task.action === 'reindex') await recordRebuildStart(data, task, session);
    await runGovernedStatement(job, { session, sql: formatTaskSql(task) }, governor);
    return task.action === 'reindex' ? task.bytes - (await recordRebuiltIndexSize(data, task, session)) : 0;
  });
}

/**
 * Runs a statement, and terminates its session as soon as the callback `governor` returns a reason to stop. Throws the statement's error,
 * or an error with that reason.
 */
export async function runGovernedStatement(
  job: Job,
  { session, sql }: { readonly session: Session; readonly sql: string },
  governor: Governor,
): Promise<void> {
  const pid = readCount(requireRow((await session.query('select pg_backend_pid() as pid'))[0]), 'pid');
  const running = session.query(sql);
  const obstacle = await watchTask(job, { pid, running }, governor);
  if (obstacle === undefined) return;
  await queryServer(job.settings.data, 'select pg_terminate_backend($1)', [pid]);
  await running.catch(() => undefined);
  throw new Error(obstacle);
}

const progressSql = `select format('%s, %s of %s blocks', phase, blocks_done, blocks_total) as says from pg_stat_progress_create_index where pid = $1
 union all select format('%s, %s of %s blocks', phase, heap_blks_scanned, heap_blks_total) from pg_stat_progress_vacuum where pid = $1`;

type RunningTask = { readonly pid: number; readonly running: Promise<object> };

/**
 * Returns why the task must stop; undefined when the task has finished. The task also stops if `governor` throws, because the load is then
 * unknown.
 */
async function watchTask(
  { signal, settings, progress }: Job,
  { pid, running }: RunningTask,
  governor: Governor,
): Promise<string | undefined> {
  let printedMs = monotonicMs();
  while ((await Promise.race([running, sleep(checkIntervalMs, undefined)])) === undefined) {
    const obstacle = signal.aborted ? 'interrupted' : await governor(pid).catch(describeError);
    if (obstacle !== undefined) return obstacle;
    if (monotonicMs() - printedMs < progressIntervalMs) continue;
    printedMs = monotonicMs();
    for (const row of await queryServer(settings.data, progressSql, [pid])) progress(`  ${readText(row, 'says')}`);
  }
  return undefined;
}
