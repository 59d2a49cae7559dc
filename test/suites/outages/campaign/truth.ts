// The first judge: compares each answer of `cfha status` with what the application could do at that time.
import type { Attempt } from '../../../harness/outages/application.ts';
import { timedOut } from '../../../harness/outages/fault.ts';
import { advisesWaiting, promisesFailover, readField, type Answer } from '../../../harness/outages/answer.ts';

/** How long an answer may lag behind a change. */
export const detectionMs = { writable: 10_000, failover: 30_000 } as const;

/** No step of these small regions may take longer. */
const longestWaitMs = 180_000;

export type Observations = Readonly<{ answers: readonly Answer[]; attempts: readonly Attempt[] }>;

type Rule = (answer: Answer, observations: Observations) => boolean;

const promisesWrites = (answer: Answer): boolean => readField(answer, 'Writable').startsWith('yes');

/** The application's next attempt counts too: the status may be the first to see a recovery. */
const isFalseGreen: Rule = (answer, { attempts }) => {
  const next = attempts.find(({ beganMs }) => beganMs >= answer.endedMs);
  const untilMs = next?.beganMs ?? answer.endedMs;
  const fromMs = answer.beganMs - detectionMs.writable;
  return (
    promisesWrites(answer) && !attempts.some((one) => one.committed && one.endedMs >= fromMs && one.beganMs <= untilMs)
  );
};

const isFalseRed: Rule = (answer, { attempts }) => {
  const around = attempts.filter(
    ({ beganMs, endedMs }) =>
      endedMs >= answer.beganMs - detectionMs.writable && beganMs <= answer.endedMs + detectionMs.writable,
  );
  return (
    /^(?!yes|unknown)./.test(readField(answer, 'Writable')) &&
    around.length > 0 &&
    around.every(({ committed }) => committed)
  );
};

const isEndlessWait: Rule = (answer, { answers }) => {
  const own = answers.filter(({ node, beganMs }) => node === answer.node && beganMs <= answer.beganMs);
  const first = own[own.findLastIndex((one) => !advisesWaiting(one)) + 1];
  return first !== undefined && answer.beganMs - first.beganMs > longestWaitMs;
};

const rules: Readonly<Record<string, Rule>> = {
  'false green: the application could not commit': isFalseGreen,
  'false red: the application committed all the time': isFalseRed,
  'endless wait': isEndlessWait,
  'exit code 0 without two answers "yes"': (answer) =>
    answer.code === 0 && !(promisesWrites(answer) && promisesFailover(answer)),
  'a fault is called a bug': ({ text }) => /\bBUG\b|internal error|^ +at .*:\d+:\d+/m.test(text),
  'the status hangs': ({ code }) => code === timedOut,
};

/** Returns the first answer that breaks each rule. */
export function judgeAnswers(observations: Observations): readonly string[] {
  return Object.entries(rules).flatMap(([verdict, isBroken]) => {
    const answer = observations.answers.find((one) => isBroken(one, observations));
    return answer ? `${verdict}: ${answer.node} at ${new Date(answer.endedMs).toISOString()}\n${answer.text}` : [];
  });
}
