// Examines lost nodes one at a time, and spares the account on a fence device whose logins fail.
import type { PowerAnswer } from '../../../operate/roles/confirm-off/power-query.ts';

/** Frequent logins with a wrong password would lock the account. */
const refusedPauseMs = 600_000;
/**
 * Many agents have one message for a wrong password and for a device that is down. Such an error causes a pause when it
 * repeats.
 */
const unclearPauseMs = 60_000;

const refusal =
  /incorrect user name|(wrong|invalid|incorrect) (password|credentials)|unauthori[sz]ed|unauthenticated|authentication fail/i;
const noLogin = /timed out|unreachable|no route|connection refused|name resolution|service not known/i;

type Examiner = {
  /** Returns the answers of the devices that were asked. */
  readonly examine: (id: string) => Promise<readonly PowerAnswer[]>;
  readonly pause: (ms: number) => Promise<void>;
  readonly report: (error: unknown) => void;
};

/** Returns a function that takes the id of a lost node. A loss during a query or a pause is examined afterwards. */
export function createLossQueue({ examine, pause, report }: Examiner): (id: string) => Promise<void> {
  const waiting = new Set<string>();
  let last = Promise.resolve();
  let failures = 0;
  const spareAccount = async (answers: readonly PowerAnswer[]): Promise<void> => {
    if (answers.length === 0) return;
    const problems = answers.flatMap(({ problem }) =>
      problem === undefined || noLogin.test(problem) ? [] : [problem],
    );
    failures = problems.length === 0 ? 0 : failures + 1;
    if (problems.some((problem) => refusal.test(problem))) await pause(refusedPauseMs);
    else if (failures > 1) await pause(unclearPauseMs);
  };
  return (id) => {
    waiting.add(id);
    last = last
      .then(() => (waiting.delete(id) ? examine(id) : []))
      .then(spareAccount)
      .catch(report);
    return last;
  };
}
