// cfha maintenance: the plan, one round of its tasks, and the service that repeats the round on whichever node has the primary.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../lib/host/clock.ts';
import { cleanLine } from '../lib/host/foreign-text.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { formatSize } from '../lib/host/size-text.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { queryServerStatus, withSession } from '../lib/jobs/server.ts';
import { maintenanceSchema } from '../lib/jobs/settings.ts';
import { dropLeftovers } from './index-records.ts';
import { createLoadMeter, isBlockingSession } from './look/region-load.ts';
import { listAgedObjects, measureRelations } from './look/relations.ts';
import { listAdvice, type Advice } from './rules/advice.ts';
import { blockedSessionObstacle, findObstacle } from './rules/governor.ts';
import { nameTask, planTasks, type Task } from './rules/tasks.ts';
import { runGoverned, runTask, type Governor } from './task-run.ts';

const getLimits = ({ settings }: Job) => settings.maintenance ?? maintenanceSchema.parse({});
const hasPrimary = async ({ settings }: Job): Promise<boolean> =>
  (await queryServerStatus(settings.data))?.inRecovery === false;

async function expectPrimary(job: Job): Promise<void> {
  if (!(await hasPrimary(job)))
    throw new OperationalError(
      'this node does not have the primary. Run the command on the node that cfha status names',
    );
}

async function readPlan(job: Job) {
  const [facts, { tables }] = [await measureRelations(job.settings.data), getLimits(job)];
  return {
    tasks: planTasks(facts, tables),
    advice: listAdvice(await listAgedObjects(job.settings.data), facts.tables, tables),
  };
}

/** Any role may name a table, so each text with a name is cleaned. */
const formatTask = (task: Task): string => cleanLine(`${nameTask(task)} (${formatSize(task.bytes)}): ${task.why}`);
const formatAdvice = ({ code, says, todo }: Advice): string =>
  `[${code}] ${cleanLine(says)}\n  To do: ${cleanLine(todo)}`;

/** Returns 3 if an administrator has to act. */
export async function printPlan(job: Job): Promise<0 | 3> {
  await expectPrimary(job);
  const { tasks, advice } = await readPlan(job);
  job.print(
    [
      ...(tasks.length === 0 ? ['No table and no index is bloated.'] : tasks.map(formatTask)),
      ...advice.map(formatAdvice),
    ].join('\n'),
    { tasks, advice },
  );
  return advice.length === 0 ? 0 : 3;
}

/** Returns 3 if work remains. */
export async function maintainOnce(job: Job): Promise<0 | 3> {
  await expectPrimary(job);
  await cleanUp(job);
  const { tasks, advice } = await readPlan(job);
  const failed: Task[] = [];
  const obstacle = await runTasks(job, tasks, (task) => failed.push(task));
  const remains = obstacle ?? (failed.length === 0 ? undefined : 'a task has stopped');
  job.print(
    [
      ...advice.map(formatAdvice),
      remains === undefined ? 'No work remains.' : `Work remains, because ${remains}.`,
    ].join('\n'),
    { advice, remains: remains ?? null },
  );
  return remains === undefined ? 0 : 3;
}

/** The drop gives way only to a session that waits for it, and also runs after an interruption. */
async function cleanUp(job: Job): Promise<void> {
  const { data } = job.settings;
  const governor: Governor = async (pid) => ((await isBlockingSession(data, pid)) ? blockedSessionObstacle : undefined);
  const uninterrupted = { ...job, signal: new AbortController().signal };
  for (const index of await dropLeftovers(data, (session, sql) =>
    runGoverned(uninterrupted, { session, sql }, governor),
  ))
    job.print(cleanLine(`dropped ${index}, the invalid index of an interrupted rebuild`), { dropped: index });
}

/** Returns why further tasks have not started; undefined if all have. */
function runTasks(job: Job, tasks: readonly Task[], onFailure: (task: Task) => void): Promise<string | undefined> {
  return withSession({ data: job.settings.data, timeoutMs: 10_000 }, async (session) => {
    const measure = createLoadMeter(session, job.settings.standbys);
    const governor: Governor = async (pid) => findObstacle(await measure(pid), getLimits(job));
    for (const task of tasks) {
      const obstacle = await governor(0);
      if (obstacle !== undefined) return obstacle;
      if (!(await runAndReport(job, task, governor))) {
        onFailure(task);
        await cleanUp(job);
      }
      job.signal.throwIfAborted();
    }
    return undefined;
  });
}

/** Returns true if the task is done. */
async function runAndReport(job: Job, task: Task, governor: Governor): Promise<boolean> {
  job.progress(formatTask(task));
  const [name, beganMs] = [cleanLine(nameTask(task)), monotonicMs()];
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

/** A new primary is cleaned up within this time. */
const roleIntervalMs = 10_000;
const hourMs = 3_600_000;
/** A stopped rebuild begins again from nothing, so the task rests for this number of intervals. */
const restingIntervals = 12;

/** Works until a signal ends it. */
export async function maintainContinuously(job: Job): Promise<0> {
  const intervalMs = getLimits(job).interval * 1000;
  // Until when each round, task and message rests, by its name.
  const rests = new Map<string, number>();
  const isDue = (name: string): boolean => monotonicMs() >= (rests.get(name) ?? 0);
  const rest = (name: string, ms: number): void => void rests.set(name, monotonicMs() + ms);
  const logHourly = (text: string): void => {
    const name = text.replaceAll(/[\d.]+/g, '');
    if (!isDue(name)) return;
    job.progress(text);
    rest(name, hourMs);
  };
  let isClean = false;
  const runRound = async (): Promise<void> => {
    if (!(await hasPrimary(job))) return;
    // An old transaction prevents the drop, and would spoil each further rebuild too. Vacuums and advice continue.
    if (isDue('rebuilds'))
      isClean = await cleanUp(job).then(
        () => true,
        (error: unknown) => {
          logHourly(`rebuilds wait, because an invalid index cannot be dropped: ${describeError(error)}`);
          rest('rebuilds', intervalMs);
          return false;
        },
      );
    if (!isDue('round')) return;
    rest('round', intervalMs);
    const { tasks, advice } = await readPlan(job);
    advice.map(formatAdvice).forEach(logHourly);
    const obstacle = await runTasks(
      job,
      tasks.filter((task) => isDue(nameTask(task)) && (isClean || task.action === 'vacuum')),
      (task) => rest(nameTask(task), restingIntervals * intervalMs),
    );
    if (obstacle !== undefined) logHourly(`work waits, because ${obstacle}`);
  };
  while (!job.signal.aborted) {
    await runRound().catch((error: unknown) => logHourly(describeError(error)));
    await sleep(Math.min(intervalMs, roleIntervalMs), undefined, { signal: job.signal }).catch(() => undefined);
  }
  return 0;
}
