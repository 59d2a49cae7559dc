// The order of what a major upgrade does besides pg_upgrade: poolers, statistics and the first backup.
import { expect, it } from '@jest/globals';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { planProcedure } from '../../../../operate/update/plan.ts';
import { describeUpgradePause } from '../../../../operate/update/poolers.ts';
import { createStep, runRemainingSteps } from '../../../../operate/update/procedure.ts';
import { addStatistics } from '../../../../operate/update/statistics.ts';
import { aFile, aSpec } from '../../bootstrap/pretend-hosts.ts';
import { PretendRegion } from './pretend-region.ts';

function aRegion(backup: object = {}) {
  const pretend = new PretendRegion(17);
  const poolers = { addresses: ['192.0.2.9'], user: 'cfha', password: { file: 'pooler.password' } };
  const postgres = { ...aFile.postgres, version: 17, data: '/pg/main', archive: { directory: '/srv/wal' } };
  const run: Hosts['run'] = (node, command) => {
    if (!command.argv.includes('upgrade-poolers')) return pretend.hosts.run(node, command);
    const { request } = JSON.parse(command.input ?? '') as { request: string };
    pretend.events.push(request);
    return Promise.resolve({ code: 0, stdout: JSON.stringify({ answer: [request] }), stderr: '' });
  };
  const spec = aSpec({ postgres, poolers, backup });
  return { pretend, region: { spec, hosts: { ...pretend.hosts, run }, report: pretend.report } };
}

it.each([
  [{}, ['pause', 'stop', 'start', 'resume']],
  [{ pause: false }, ['stop', 'start', 'resume']],
])('an upgrade with %j that fails after its stop does not leave the poolers paused', async (request, events) => {
  const { pretend, region } = aRegion();
  pretend.hasAllWal = false;
  await expect(runRemainingSteps(region, await planProcedure(region, { ...request, isMajor: true }))).rejects.toThrow(
    'has not replayed',
  );
  expect(pretend.events.slice(-events.length)).toEqual(events);
  expect(pretend.events.includes('pause')).toBe(events.includes('pause'));
});

it('the plan names the limit of the pause, and ends with a backup', async () => {
  const { region } = aRegion();
  const plan = await planProcedure(region, { isMajor: true });
  expect(await describeUpgradePause(region, plan)).toEqual(['describe', expect.stringContaining('more than 100 s')]);
  expect(plan.steps.slice(-4).map(({ id }) => id)).toEqual(['clone:db1', 'analyze', 'point-jobs', 'backup']);
});

it('the statistics begin with the clones, and do not delay them', async () => {
  const { region } = aRegion();
  const { procedure } = await planProcedure(region, { isMajor: true });
  const { promise, resolve } = Promise.withResolvers<{ code: number; stdout: string; stderr: string }>();
  const asked: string[] = [];
  const run: Hosts['run'] = (_, { argv, isBeside }) => {
    expect(isBeside).toBe(true); // the node's lock would keep the commands of the clones waiting
    asked.push(argv.join(' '));
    return promise;
  };
  const clone = createStep('clone:db1', '', () => Promise.resolve());
  const [first, last] = addStatistics({ ...region, hosts: { ...region.hosts, run } }, procedure, [clone]);
  await first?.run();
  expect(asked).toHaveLength(1);
  resolve({ code: 0, stdout: '18', stderr: '' });
  await last?.run();
  expect(asked.filter((one) => one.includes('--missing-stats-only'))).toHaveLength(1);
});
