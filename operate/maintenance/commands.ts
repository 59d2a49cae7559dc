// cfha maintain-tables: vacuums bloated tables and rebuilds bloated indexes. One VACUUM or REINDEX is a task. The
// command prints the planned tasks, runs them once, or runs as a service that repeats the tasks while this node is the
// primary.
import type { Preview } from '../../lib/command/unattended.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { queryServerStatus, withSession } from '../../lib/jobs/server.ts';
import { maintenanceSchema } from '../../lib/jobs/settings.ts';
import { formatSize } from '../../lib/units/size.ts';
import { dropLeftoverIndexes, listUnfinishedRebuilds } from './index-records.ts';
import { createLoadMeter, isBlockingClient } from './look/region-load.ts';
import { listAgedObjects, measureRelations } from './look/relations.ts';
import { buildMessageKey, createUnreadAdvice, listAdvice, type Advice } from './rules/advice.ts';
import { blockedSessionObstacle, findObstacle } from './rules/governor.ts';
import { formatTaskName, planTasks, type Task } from './rules/tasks.ts';
import { forgetSkippedTasks, runAnyTask, withTaskNotes, type TaskGuard } from './task-notes.ts';
import { pause, runGovernedStatement, runTask, type Governor } from './task-run.ts';
import { getReplayDelaySeconds } from '../../lib/pacemaker/node-roles.ts';

const getMaintenanceSettings = ({ settings }: Job) => settings.maintenance ?? maintenanceSchema.parse({});
const isPrimaryNode = async ({ settings, site }: Job): Promise<boolean> =>
  site?.isServing() !== false && (await queryServerStatus(settings.data))?.inRecovery === false;

async function requirePrimary(job: Job): Promise<void> {
  if (!(await isPrimaryNode(job)))
    throw new OperationalError('this node is not the primary. Run the command on the primary, which cfha status shows');
}

/** Measures the bloat, and returns the tasks to run and the advice for an administrator. */
async function readPlan(job: Job) {
  const { tables } = getMaintenanceSettings(job);
  const facts = await measureRelations(job.settings.data, tables);
  return {
    tasks: planTasks(facts, tables),
    advice: [
      ...facts.unread.map(createUnreadAdvice),
      ...listAdvice(await listAgedObjects(job.settings.data), facts.tables, tables),
    ],
    isComplete: facts.unread.length === 0,
  };
}

/**
 * Formats a task as one line. Control characters are removed, because any role could put terminal escape sequences into
 * a table's name.
 */
const formatTask = (task: Task): string =>
  cleanLine(`${formatTaskName(task)} (${formatSize(task.bytes)}): ${task.why}`);
const formatAdvice = ({ code, says, todo }: Advice): string =>
  `[${code}] ${cleanLine(says)}\n  To do: ${cleanLine(todo)}`;

/** The plan has exit code 3 if there is advice for an administrator. */
export async function planMaintenance(job: Job): Promise<Preview> {
  await requirePrimary(job);
  const { tasks, advice, isComplete } = await readPlan(job);
  const drops = (await listUnfinishedRebuilds(job.settings.data)).map(({ database, name }) =>
    cleanLine(`drop the invalid indexes of the unfinished rebuild of ${name} in ${database}`),
  );
  const plan = [...drops, ...tasks.map(formatTask)];
  const verdict = tasks.length === 0 && isComplete ? ['No table and no index is bloated.'] : [];
  const text = [...verdict, ...plan, ...advice.map(formatAdvice)].join('\n');
  return { print: () => job.print(text, { event: 'plan', plan, tasks, advice }), code: advice.length === 0 ? 0 : 3 };
}

/** Runs the tasks once. Returns exit code 3 if a task has failed or could not start, otherwise 0. */
export async function maintainOnce(job: Job): Promise<0 | 3> {
  await requirePrimary(job);
  const blocked = await dropInvalidIndexes(job, job.progress);
  const { tasks, advice, isComplete } = await readPlan(job);
  await forgetSkippedTasks(job);
  const failed: Task[] = [];
  const obstacle = await runTasks(job, tasks, {
    blocked,
    guard: runAnyTask,
    log: job.progress,
    onFailure: (task) => failed.push(task),
  });
  const reasons = [
    [failed.length > 0, 'a task has failed or was stopped'],
    [blocked.size > 0, 'an invalid index cannot be dropped'],
    [!isComplete, 'a database cannot be read'],
  ] as const;
  const remains = obstacle ?? reasons.find(([holds]) => holds)?.[1];
  job.print(
    [
      ...advice.map(formatAdvice),
      remains === undefined ? 'No work remains.' : `Work remains, because ${remains}.`,
    ].join('\n'),
    { advice, remains: remains ?? null },
  );
  return remains === undefined ? 0 : 3;
}

/**
 * Drops the invalid indexes of interrupted rebuilds, even after a signal to stop. A drop is cancelled only if it blocks
 * another session. Returns the databases in which a drop has failed. A long transaction can cause that, and would make
 * each further rebuild there fail too.
 */
async function dropInvalidIndexes(job: Job, log: (text: string) => void): Promise<ReadonlySet<string>> {
  const { data } = job.settings;
  const governor: Governor = async (pid) => ((await isBlockingClient(data, pid)) ? blockedSessionObstacle : undefined);
  const uninterrupted = { ...job, signal: new AbortController().signal };
  const { dropped, failures } = await dropLeftoverIndexes(data, (session, sql) =>
    runGovernedStatement(uninterrupted, { session, sql }, governor),
  );
  for (const index of dropped)
    job.print(cleanLine(`dropped ${index}, the invalid index of an interrupted rebuild`), { dropped: index });
  for (const [database, why] of failures)
    log(`index rebuilds in ${cleanLine(database)} are postponed, because an invalid index cannot be dropped: ${why}`);
  return new Set(failures.keys());
}

/** `blocked`: the databases in which no index is rebuilt, as `dropInvalidIndexes` has returned them. */
type Round = {
  readonly blocked: ReadonlySet<string>;
  readonly guard: TaskGuard;
  readonly log: (text: string) => void;
  readonly onFailure: (task: Task) => void;
};

/**
 * Runs the tasks in order. Returns why the remaining tasks could not start, such as a standby's lag; undefined if all
 * tasks have started.
 */
function runTasks(job: Job, tasks: readonly Task[], round: Round): Promise<string | undefined> {
  return withSession({ data: job.settings.data, timeoutMs: 10_000 }, async (session) => {
    const delayed = job.cluster?.view.nodes.filter((node) => getReplayDelaySeconds(node) > 0).map(({ name }) => name);
    const measure = createLoadMeter(session, job, delayed);
    const governor: Governor = async (pid) =>
      job.site?.isServing() === false
        ? 'this site accepts no clients'
        : findObstacle(await measure(pid), getMaintenanceSettings(job));
    let { blocked } = round;
    for (const task of tasks) {
      if (task.action === 'reindex' && blocked.has(task.database)) continue;
      const run = async (): Promise<void> => {
        if (await runAndReportTask(job, task, governor)) return;
        round.onFailure(task);
        if (task.action === 'reindex') blocked = await dropInvalidIndexes(job, round.log);
      };
      const obstacle = (await governor(0)) ?? (await round.guard(task, run));
      if (obstacle !== undefined) return obstacle;
      job.signal.throwIfAborted();
    }
    return undefined;
  });
}

/** Runs one task and prints its result. Returns true if the task has succeeded. */
async function runAndReportTask(job: Job, task: Task, governor: Governor): Promise<boolean> {
  job.progress(formatTask(task));
  const name = cleanLine(formatTaskName(task));
  const beganMs = monotonicMs();
  try {
    const freedBytes = await runTask(job, task, governor);
    const seconds = Math.round((monotonicMs() - beganMs) / 100) / 10;
    job.print(`${name}: done in ${seconds} s${freedBytes > 0 ? `, ${formatSize(freedBytes)} freed` : ''}`, {
      ...task,
      seconds,
      freedBytes,
    });
    return true;
  } catch (error) {
    job.print(`${name}: stopped: ${describeError(error)}`, { ...task, stopped: describeError(error) });
    return false;
  }
}

/**
 * How often the service checks whether this node is the primary, in ms. A failover can interrupt a rebuild, and leave
 * an invalid index. The new primary starts to drop that index within this time.
 */
const roleCheckIntervalMs = 10_000;
const hourMs = 3_600_000;
/**
 * The delay before a failed or stopped task is retried, as a multiple of `maintenance.interval`. The delay is long
 * because a stopped index rebuild loses all its work, so frequent retries would only add load.
 */
const retryDelayIntervals = 12;

/** Repeats the maintenance until a signal stops the service. */
export async function maintainContinuously(job: Job): Promise<0> {
  const intervalMs = getMaintenanceSettings(job).interval * 1000;
  // The earliest time (monotonic clock, ms) at which something is due again. The key is a task's name, a log message,
  // `drops`, or `round` for the next search for bloat.
  const nextDueMs = new Map<string, number>();
  const isDue = (name: string): boolean => monotonicMs() >= (nextDueMs.get(name) ?? 0);
  const postpone = (name: string, ms: number): void => void nextDueMs.set(name, monotonicMs() + ms);
  const logHourly = (text: string): void => {
    const name = buildMessageKey(text);
    if (!isDue(name)) return;
    job.progress(text);
    postpone(name, hourMs);
  };
  const runRound = async (): Promise<void> => {
    if (!(await isPrimaryNode(job)) || !(isDue('drops') || isDue('round'))) return;
    const blocked = await dropInvalidIndexes(job, logHourly);
    if (blocked.size > 0) postpone('drops', intervalMs);
    if (!isDue('round')) return;
    postpone('round', intervalMs);
    const { tasks, advice } = await readPlan(job);
    advice.map(formatAdvice).forEach(logHourly);
    const due = tasks.filter((task) => isDue(formatTaskName(task)));
    if (due.length === 0) return;
    const onFailure = (task: Task): void => postpone(formatTaskName(task), retryDelayIntervals * intervalMs);
    const obstacle = await withTaskNotes(job, (guard) =>
      runTasks(job, due, { blocked, guard, log: logHourly, onFailure }),
    );
    if (obstacle !== undefined) logHourly(`maintenance is postponed, because ${obstacle}`);
  };
  while (!job.signal.aborted) {
    await runRound().catch((error: unknown) => logHourly(describeError(error)));
    await pause(Math.min(intervalMs, roleCheckIntervalMs), job.signal);
  }
  return 0;
}
