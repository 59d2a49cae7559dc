// A write of the CIB blocks while Corosync forms a new membership, which takes longer than crm_attr_timeout.
import { expect, it } from '@jest/globals';
import { executeStep } from '../../../../agent/act/act.ts';
import type { ActionContext } from '../../../../agent/context.ts';
import type { Step } from '../../../../agent/steps.ts';
import { monotonicMs } from '../../../../lib/host/clock.ts';
import type { Result } from '../../../../lib/host/processes/exec.ts';
import { serviceUser } from '../../service-user.ts';
import { aCall } from '../pretend-region.ts';

const blocked: Result = { code: undefined, failure: 'timed out', stdout: '', stderr: '' };
const refused: Result = { code: 102, stdout: '', stderr: 'Transport endpoint is not connected' };
const written: Result = { code: 0, stdout: '', stderr: '' };

const optional: Step = { do: 'set attribute', node: 'db2', key: 'dataStatus', value: 'DISCONNECT' };
const required: Step = { ...optional, must: true };

/** Executes the step, while crm_attribute returns `results` one by one. Returns the outcome and the number of calls. */
async function write(step: Step, results: readonly Result[], timeLeftMs = 3_600_000) {
  let calls = 0;
  const exec: ActionContext['exec'] = () => Promise.resolve(results[calls++] ?? written);
  const context = { action: 'monitor', call: aCall(), user: serviceUser, exec } as const;
  const cache = { cluster: undefined, clusterFailure: undefined, isClusterRead: false, lastStepMs: 0 };
  const { failed, remark } = await executeStep(step, { ...context, deadline: monotonicMs() + timeLeftMs }, cache);
  return { calls, failed: failed?.code, remark: remark?.code };
}

it('repeats a required write that has timed out', async () => {
  expect(await write(required, [blocked, blocked, written])).toEqual({ calls: 3 });
});

it('fails a required write at the deadline', async () => {
  expect(await write(required, [blocked], 0)).toEqual({ calls: 1, failed: 'ATTRIBUTE_NOT_WRITTEN' });
});

it('fails at once if Pacemaker refuses a required write', async () => {
  expect(await write(required, [refused])).toEqual({ calls: 1, failed: 'ATTRIBUTE_NOT_WRITTEN' });
});

it('leaves an optional write that has timed out to the next monitor', async () => {
  expect(await write(optional, [blocked])).toEqual({ calls: 1, remark: 'ATTRIBUTE_NOT_WRITTEN' });
});
