import { expect, it } from '@jest/globals';
import type { Command } from '../../../../lib/host/processes/exec.ts';
import { parseCib } from '../../../../lib/pacemaker/cib/sections.ts';
import { listPowerQueries, testFenceDevices } from '../../../../operate/recorder/fence-proof.ts';
import { recorded } from '../../verify/pretend-nodes.ts';

it('the test of fencing only queries, and shows no password', async () => {
  const queries = listPowerQueries(parseCib(recorded), ['db1', 'db2']).map((query) => ({
    ...query,
    device: { ...query.device, attributes: { ...query.device.attributes, password: 'open-sesame', action: 'reboot' } },
  }));
  const calls: Command[] = [];
  const logged: string[] = [];
  const { failures = [] } =
    (await testFenceDevices(queries, {
      mayQuery: () => true,
      log: (line) => logged.push(line),
      exec: (command) => Promise.resolve({ code: calls.push(command) - 1, stdout: '', stderr: 'open-sesame is wrong' }),
    })) ?? {};
  expect(calls.map(({ input }) => input?.match(/^action=.*/gm))).toEqual([['action=status'], ['action=status']]);
  expect(failures.map(({ node }) => node)).toEqual(['db2']);
  expect(JSON.stringify([failures, logged, calls.map(({ argv }) => argv)])).not.toContain('open-sesame');
});
