// Finds the lost files of this node's server, while clients or the replay remove and shorten other files.
import { setTimeout as sleep } from 'node:timers/promises';
import { indicatesDamage } from '../../postgres/client/failure.ts';
import { describeError, type Job } from '../job.ts';
import { maxStallHours } from '../programs.ts';
import { listDatabases, withSession } from '../server.ts';
import { listDatabaseStates } from './databases.ts';
import { findLostRelations } from './relations.ts';

/** `losses`: a sentence for each loss. `unread`: one for each database whose relations could not be listed. */
export type FileSurvey = { readonly losses: readonly string[]; readonly unread: readonly string[] };

const secondLookDelayMs = 1000;

/** A finding counts only if a second look has it too, with the same file and size. By then the catalog shows a concurrent change. */
export async function surveyFiles(job: Job): Promise<FileSurvey> {
  const first = await lookAtFiles(job);
  if (first.losses.length + first.unread.length === 0) return first;
  await sleep(secondLookDelayMs, undefined, { signal: job.signal });
  const { losses, unread } = await lookAtFiles(job);
  return { losses: losses.filter((loss) => first.losses.includes(loss)), unread };
}

/** Opens no template, because a session there would make CREATE DATABASE fail. */
async function lookAtFiles(job: Job): Promise<FileSurvey> {
  const [losses, unread]: [string[], string[]] = [[], []];
  const ordinary = await listDatabases(job.settings.data);
  for (const { name, loss, isDropped } of await listDatabaseStates(job.settings.data)) {
    const describe = (what: string): string => `the database ${name}: ${what}`;
    if (loss !== undefined) losses.push(describe(loss));
    else if (!isDropped && ordinary.includes(name))
      await lookAtRelations(job, name).then(
        (found) => losses.push(...found.map(describe)),
        (error: unknown) => (indicatesDamage(error) ? losses : unread).push(describe(describeError(error))),
      );
    job.signal.throwIfAborted();
  }
  return { losses, unread };
}

function lookAtRelations({ settings: { data }, signal }: Job, database: string): Promise<readonly string[]> {
  const request = { data, database, timeoutMs: maxStallHours * 3_600_000, settings: { lock_timeout: '15s' } };
  return withSession(request, (session) => {
    signal.addEventListener('abort', session.destroy);
    return findLostRelations(session).finally(() => signal.removeEventListener('abort', session.destroy));
  });
}
