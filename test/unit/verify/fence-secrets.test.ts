// A fence agent may repeat its options in an error. `cfha verify` prints that error, and writes it into its report.
import { expect, test } from '@jest/globals';
import type { Hosts } from '../../../lib/host/hosts.ts';
import type { DrillRun } from '../../../verify/drills/drill-run.ts';
import { performDrillStep } from '../../../verify/drills/steps.ts';
import type { DrillContext } from '../../../verify/drills/system.ts';
import type { NodeState, RegionBaseline } from '../../../verify/region/drill.ts';
import { createRegionSystem } from '../../../verify/region/system.ts';
import type { PairBaseline } from '../../../verify/sites/drill-parts.ts';
import { createPairSystem } from '../../../verify/sites/system.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { testDevices } from '../../../watcher/measure/once.ts';
import { facts, recorded } from './pretend-nodes.ts';

const cibWithPassword = recorded.replace(/name="password_script" value="[^"]*"/, 'name="password" value="canary 7"');
const agentError = "Failed: ipmitool -U cfha -P 'canary 7'";
const maskedError = "Failed: ipmitool -U cfha -P '***'";

/** Returns hosts on which each script prints `stdout` and exits with `code`. */
const createHosts = (code: number, stdout: string): Hosts => ({
  names: ['db1'],
  run: (_, { argv }) => Promise.resolve({ code, stdout: argv[0] === 'sh' ? stdout : cibWithPassword, stderr: '' }),
});

test('the test of a fence device reports no secret of it', async () => {
  const exec = () => Promise.resolve({ code: 1, stdout: '', stderr: agentError });
  const region = { cib: parseCib(cibWithPassword), view: facts({}, cibWithPassword).cib.view, node: 'db1' };
  const tests = await testDevices({ ...region, exec, log: () => undefined, signal: AbortSignal.abort() });
  expect(tests?.devices['fencing']?.failure?.says).toContain(maskedError);
});

const context = { hosts: createHosts(1, agentError) } as DrillContext;
const options = { context, resource: undefined, database: 'postgres', onNode: undefined };
const pair = { fencing: { agent: 'fence_ipmilan', hosts: {}, attributes: { password: 'canary 7' } } };

test.each([
  ['region', createRegionSystem(options, facts({}, cibWithPassword).cib)],
  ['pair', createPairSystem(context, pair as unknown as PairBaseline)],
])('a failed step of a drill on a %s reports no secret of a fence device', async (_, system) => {
  const run = { system } as unknown as DrillRun<RegionBaseline, NodeState>;
  const step = { do: 'run', on: 'db1', says: 'the fence device switches db2 on', script: 'fence_ipmilan' } as const;
  await expect(performDrillStep(step, run)).rejects.toThrow(`exit code 1: ${maskedError}`);
});
