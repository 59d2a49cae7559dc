// Stores the results of a job for `cfha status`.
import {
  buildJobAttributeName,
  formatJobResult,
  readJobResult,
  type JobName,
  type JobResult,
} from '../../meta/job-results.ts';
import { timeOfDayMs } from '../host/clock.ts';
import { cleanLine } from '../host/foreign-text.ts';
import { startConversation } from '../host/processes/long-running.ts';
import type { NodeView } from '../pacemaker/cib/region-view.ts';

export type Publisher = {
  readonly publish: (job: JobName, problem: string | undefined) => void;
  /** Waits until the results are stored. Returns why one was not. */
  readonly end: () => Promise<string | undefined>;
};

/**
 * A shell script that stores a job's results in node attributes. The script keeps running as root. Each
 * input line has an attribute name and a value. The script writes only node attributes whose names start with `cfha-`.
 */
const publishScript = `while read -r name value; do
  case $name in cfha-*) timeout 20 crm_attribute --node="$1" --lifetime=forever --name="$name" --update="$value" || exit ;; esac
done`;

/** Root must call this function. */
export function startNodePublisher({ name, attributes }: NodeView): Publisher {
  const { write, end, readErrors } = startConversation({ argv: ['sh', '-c', publishScript, 'publish', name] });
  return {
    publish: (job, problem) =>
      write(`${buildJobAttributeName(job)} ${formatNextResult(readJobResult(attributes, job), problem)}`),
    end: async () => ((await end()) === 0 ? undefined : readErrors()),
  };
}

/** Returns the result of a job that ends now. After a failure, the result still has the time of the last success. */
export function formatNextResult(last: JobResult | undefined, problem: string | undefined): string {
  const endedAt = Math.floor(timeOfDayMs() / 1000);
  const succeededAt = problem === undefined ? endedAt : (last?.succeededAt ?? 0);
  return formatJobResult({ endedAt, succeededAt, problem: problem && cleanLine(problem, 300) });
}
