// Tests whether a voter could record a vote. Only a takeover changes the record, so a full disk would otherwise show
// too late.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import { testWriteBeside } from '../../lib/host/storage/background-file.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { askVoter, type VoterTarget } from './voter-client.ts';
import type { LeaseRequest } from './voter.ts';

/** The questions are the `attempt` of a read request, and `granted` is the answer. Only cfha 1.3.0 asks `isKnown`. */
const questions = { works: 'can you record', isKnown: 'do you test records' } as const;
const validMs = 1000;
const answerMs = 200;
const patienceMs = 2000;

/**
 * Returns the voter's function that answers a question. A disk that hangs holds one thread, and delays no renewal of a
 * lease.
 */
export function createRecordTest(file: string, log: (text: string) => void): (question: string) => Promise<boolean> {
  let result = Promise.resolve(false);
  let dueMs = 0;
  let lastProblem = '';
  const test = async (): Promise<boolean> => {
    dueMs = Infinity;
    const problem = await testWriteBeside(file).then(() => '', formatErrorMessage);
    if (problem !== '' && problem !== lastProblem) log(`this voter cannot record a vote: ${problem}`);
    dueMs = monotonicMs() + validMs;
    lastProblem = problem;
    return problem === '';
  };
  return async (question) => {
    if (question !== questions.works) return question === questions.isKnown;
    if (monotonicMs() >= dueMs) result = test();
    return Promise.race([result, sleep(answerMs, false)]);
  };
}

/** Returns undefined if the voter does not answer. */
export async function canVoterRecord(
  voter: VoterTarget,
  asker: Pick<LeaseRequest, 'site' | 'leaseMs'>,
): Promise<boolean | undefined> {
  const ask = async (attempt: string) =>
    (await askVoter(voter, { ...asker, operation: 'read', epoch: 0, attempt }, patienceMs))?.granted;
  const endMs = monotonicMs() + patienceMs;
  let works = await ask(questions.works);
  while (works === false && monotonicMs() < endMs) works = await ask(await sleep(answerMs, questions.works));
  return works;
}
