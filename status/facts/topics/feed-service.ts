// Judges the state file of the feed's repair service. Pure.
import * as z from 'zod';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { parseJson } from '../../../lib/json.ts';
import { maxFeedHeartbeatAgeMs, type FeedServiceState } from '../../../meta/feed/service.ts';
import type { Topic } from '../topic.ts';

const stateSchema = z.object({
  startedMs: z.number(),
  writtenMs: z.number(),
  problems: z.array(z.string()),
});

export function parseFeedServiceState(text = ''): FeedServiceState | undefined {
  return stateSchema.safeParse(parseJson(text)).data;
}

/** `says` completes "the repair service …". */
export type FeedServiceVerdict = { readonly state: 'working' | 'stopped' | 'failing'; readonly says: string };

/** `ageMs`: the time since the file was written. */
export function judgeFeedService(file: FeedServiceState | undefined, ageMs: number): FeedServiceVerdict {
  if (file === undefined) return { state: 'stopped', says: 'does not run' };
  if (ageMs > maxFeedHeartbeatAgeMs) return { state: 'stopped', says: 'hangs' };
  const [problem] = file.problems;
  return problem === undefined
    ? { state: 'working', says: 'works' }
    : { state: 'failing', says: `fails: ${cleanLine(problem)}` };
}

/** A service that crashes again and again never gets this old. */
const settledMs = 15_000;

function judgeWithUptime(file: FeedServiceState | undefined, nowMs: number): FeedServiceVerdict {
  const isNew = file !== undefined && nowMs - file.startedMs < settledMs;
  return isNew
    ? { state: 'stopped', says: 'has only just started again' }
    : judgeFeedService(file, nowMs - (file?.writtenMs ?? 0));
}

/** Longer than a restart of the service, and than a failover of a database that it reads. */
const toleratedMs = 60_000;

type LastingJudge = (
  file: FeedServiceState | undefined | 'not installed',
  nowMs: number,
) => FeedServiceVerdict | undefined;

/** Returns a function that gives no verdict while a fault is too new to report. */
export function createLastingJudge(): LastingJudge {
  let faultSinceMs: number | undefined;
  return (file, nowMs) => {
    const verdict = file === 'not installed' ? undefined : judgeWithUptime(file, nowMs);
    faultSinceMs = verdict === undefined || verdict.state === 'working' ? undefined : (faultSinceMs ?? nowMs);
    return faultSinceMs !== undefined && nowMs - faultSinceMs < toleratedMs ? undefined : verdict;
  };
}

export const feedServiceTopic: Topic<FeedServiceVerdict> = {
  name: 'feed_service',
  subject: 'its repair service',
  schema: z.object({ state: z.enum(['working', 'stopped', 'failing']), says: z.string() }),
};
