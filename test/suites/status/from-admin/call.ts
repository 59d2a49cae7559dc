// Calls of cfha on the administrator's host, which has another time zone than the nodes.
import { parseJson } from '../../../../lib/json.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import type { Outcome } from '../../../harness/testbed/testbed.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';

/** The word FILE stands for the region file. Without that word, CFHA_REGION names the file. */
function call(stage: Stage, line: string): Promise<Outcome> {
  const { path } = stage.region;
  const words = line.split(' ').map((word) => (word === 'FILE' ? path : word));
  const variables = ['TZ=Asia/Tokyo', `CFHA_REGION=${words.includes(path) ? '' : path}`];
  return stage.on('admin', ['env', ...variables, stage.cfha, ...words]);
}

/** Fails with another exit code, and if `--json` prints anything but JSON lines. */
export async function cfha(stage: Stage, line: string, code = 0): Promise<Outcome> {
  const outcome = await call(stage, line);
  const isJson = outcome.stdout
    .trimEnd()
    .split('\n')
    .every((text) => parseJson(text) !== undefined);
  expect(outcome.code === code && (isJson || !line.includes('--json')), `cfha ${line}: ${JSON.stringify(outcome)}`);
  return outcome;
}

/** Waits until `cfha status` has this exit code and this text, and returns its output. */
export async function untilStatus(stage: Stage, code: number, says: RegExp): Promise<string> {
  const fits = (found: Outcome): boolean => found.code === code && says.test(found.stdout);
  return (await untilFits('the status', () => call(stage, 'status'), fits)).stdout;
}
