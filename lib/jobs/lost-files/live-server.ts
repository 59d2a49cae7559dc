// Finds the lost files of this node's server, while clients or the replay remove and shorten other files.
import { setTimeout as sleep } from 'node:timers/promises';
import { describeSessionFailure, indicatesDamage } from '../../postgres/client/failure.ts';
import { describeError, type Job } from '../job.ts';
import { maxStallHours } from '../programs.ts';
import { withSession } from '../server.ts';
import { isOrdinary, listDatabaseStates, wasDropped, type DatabaseState } from './databases.ts';
import { findLostRelations } from './relations.ts';

/**
 * Sentences about databases. `barred`: those that refuse the login, as they will next time. `failures`: others that
 * could not be read.
 */
export type FileSurvey = Readonly<Record<'losses' | 'barred' | 'failures', readonly string[]>>;

const secondLookDelayMs = 1000;

/**
 * A finding counts only if a second look has it too, with the same file and size. By then the catalog shows a
 * concurrent change.
 */
export async function surveyFiles(job: Job): Promise<FileSurvey> {
  const lookAgain = (): Promise<FileSurvey> => sleep(secondLookDelayMs, job, { signal: job.signal }).then(lookAtFiles);
  const attempt = await lookAtFiles(job);
  const first = attempt.failures.length === 0 ? attempt : await lookAgain();
  if (first.losses.length === 0) return first;
  const { losses, barred, failures } = await lookAgain();
  return {
    losses: losses.filter((loss) => first.losses.includes(loss)),
    barred,
    failures: [...new Set([...first.failures, ...failures])],
  };
}

async function lookAtFiles(job: Job): Promise<FileSurvey> {
  const survey: Record<keyof FileSurvey, string[]> = { losses: [], barred: [], failures: [] };
  for (const database of await listDatabaseStates(job.settings.data)) {
    const [kind, sentences] = await lookAtDatabase(job, database);
    survey[kind].push(...sentences.map((says) => `the database ${database.name}: ${says}`));
  }
  return survey;
}

async function lookAtDatabase(
  job: Job,
  database: DatabaseState,
): Promise<readonly [keyof FileSurvey, readonly string[]]> {
  job.signal.throwIfAborted();
  if (database.loss !== undefined) return ['losses', [database.loss]];
  try {
    return ['losses', isOrdinary(database) ? await lookAtRelations(job, database.name) : []];
  } catch (error) {
    job.signal.throwIfAborted();
    const sentences = [describeError(error)];
    if (indicatesDamage(error)) return ['losses', sentences];
    if (describeSessionFailure(error).kind === 'refused') return ['barred', sentences];
    return ['failures', (await wasDropped(job, database)) ? [] : sentences];
  }
}

function lookAtRelations({ settings: { data }, signal }: Job, database: string): Promise<readonly string[]> {
  const request = { data, database, signal, timeoutMs: maxStallHours * 3_600_000, settings: { lock_timeout: '15s' } };
  return withSession(request, findLostRelations);
}
