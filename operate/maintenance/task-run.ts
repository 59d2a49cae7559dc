// Runs one maintenance task (a VACUUM or a REINDEX), while another session measures the region's load. The governor
// (rules/governor.ts) stops the task if that load is too high.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { queryServer, withSession } from '../../lib/jobs/server.ts';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import { readCount, readText, requireRow } from '../../lib/postgres/client/row.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { lockTimeout, recordRebuiltIndexSize, recordRebuildStart, taskApplicationName } from './index-records.ts';
import { addFreeSpace, listDemands } from './look/disk-space.ts';
import { findLackOfRoom } from './rules/governor.ts';
import { formatTaskSql, type Task, findSearchPathRemedy } from './rules/tasks.ts';

/**
 * Returns why no task is allowed to run now, or undefined. `pid`: the backend of the running task; 0 if no task runs.
 */
export type Governor = (pid: number) => Promise<string | undefined>;

const checkIntervalMs = 100;
const progressIntervalMs = 30_000;

/** The settings of a task's session: no parallel workers, and VACUUM is throttled like autovacuum. */
const taskSessionSettings = {
  lock_timeout: lockTimeout,
  max_parallel_maintenance_workers: '0',
  vacuum_cost_delay: '2ms',
};

/**
 * Runs a task, and returns the bytes freed on the disk. Throws if the task fails, if a file system lacks room for it,
 * or if `governor` returns a reason to stop it. A task has no time limit, because its duration grows with the relation.
 */
export function runTask(job: Job, task: Task, governor: Governor): Promise<number> {
  const { data } = job.settings;
  const request = {
    data,
    database: task.database,
    application: taskApplicationName,
    settings: taskSessionSettings,
    timeoutMs: 0,
  };
  return withSession(request, async (session) => {
    const demands = await listDemands(data, task, session);
    const lack = findLackOfRoom(demands.map(addFreeSpace));
    if (lack !== undefined) throw new Error(lack);
    if (task.action === 'reindex') await recordRebuildStart(data, task, session);
    // The size is an estimate, and clients write too. So the reserve is watched while the task runs.
    const keepReserve: Governor = async (pid) =>
      findLackOfRoom(demands.map(({ path }) => addFreeSpace({ path, bytes: 0 }))) ?? (await governor(pid));
    await runGovernedStatement(job, { session, sql: formatTaskSql(task) }, keepReserve);
    return task.action === 'reindex' ? task.bytes - (await recordRebuiltIndexSize(data, task, session)) : 0;
  });
}

/**
 * Runs a statement, and terminates its session as soon as the callback `governor` returns a reason to stop. Throws the
 * statement's error, or an error with that reason.
 */
export async function runGovernedStatement(
  job: Job,
  { session, sql }: { readonly session: Session; readonly sql: string },
  governor: Governor,
): Promise<void> {
  const pid = readCount(requireRow((await session.query('select pg_backend_pid() as pid'))[0]), 'pid');
  const ended = new AbortController();
  const outcome = Promise.allSettled([session.query(sql)]).finally(() => ended.abort());
  const obstacle = await watchTask(job, { pid, ended: ended.signal }, governor);
  if (obstacle !== undefined) await queryServer(job.settings.data, 'select pg_terminate_backend($1)', [pid]);
  const [result] = await outcome;
  if (result.status === 'fulfilled') return;
  const isTerminated = obstacle !== undefined && describeSessionFailure(result.reason).kind === 'hung';
  if (isTerminated) throw new Error(obstacle);
  const remedy = findSearchPathRemedy(result.reason);
  throw remedy === undefined ? result.reason : new Error(`${describeError(result.reason)}. ${remedy}`);
}

const progressSql = `select format('%s, %s of %s blocks', phase, blocks_done, blocks_total) as says from pg_stat_progress_create_index where pid = $1
 union all select format('%s, %s of %s blocks', phase, heap_blks_scanned, heap_blks_total) from pg_stat_progress_vacuum where pid = $1`;

type RunningTask = { readonly pid: number; readonly ended: AbortSignal };

/**
 * Returns why the task must stop; undefined when the task has finished. The task also stops if `governor` throws,
 * because the load is then unknown.
 */
async function watchTask(job: Job, { pid, ended }: RunningTask, governor: Governor): Promise<string | undefined> {
  let printedMs = monotonicMs();
  while (await pause(checkIntervalMs, ended)) {
    const obstacle = job.signal.aborted ? 'interrupted' : await governor(pid).catch(describeError);
    if (obstacle !== undefined) return obstacle;
    if (monotonicMs() - printedMs < progressIntervalMs) continue;
    printedMs = monotonicMs();
    await printProgress(job, pid).catch((error: unknown) =>
      job.progress(`  no progress known: ${describeError(error)}`),
    );
  }
  return undefined;
}

async function printProgress({ settings, progress }: Job, pid: number): Promise<void> {
  for (const row of await queryServer(settings.data, progressSql, [pid])) progress(`  ${readText(row, 'says')}`);
}

/** Waits, and returns true. Returns false as soon as the signal is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<boolean> {
  return sleep(ms, true, { signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    return false;
  });
}
