// The day-two commands on the administrator's host, with a region file whose password files do not exist.
import assert from 'node:assert/strict';
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { stopNode } from '../../../harness/region/words.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { cfha, untilStatus } from './call.ts';

async function changeNothing(stage: Stage, primary: string): Promise<void> {
  const standby = stage.otherThan(primary);
  for (const line of ['switchover FILE', `standby FILE ${standby}`, 'pause --for 1h --why test']) {
    const { stdout, stderr } = await cfha(stage, `${line} --plan --yes --json`);
    assert.match(stdout, /^\{"event":"plan","plan":.*\}\n$/);
    assert.equal(
      stderr.replaceAll(/^cfha: still waiting.*\n/gm, ''),
      `cfha: on ${primary} of region dc1 (the primary)\n`,
    );
  }
  assert.match((await cfha(stage, 'switchover', 2)).stderr, /add --yes/);
  assert.match((await cfha(stage, `failover --file FILE --to ${standby} --yes`, 2)).stderr, /is the primary/);
  assert.match((await cfha(stage, `confirm-off ${standby} --yes`, 2)).stderr, /is not off/);
  assert.match((await cfha(stage, `unlock ${standby} --yes`)).stdout, /nothing to unlock/);
  assert.match((await cfha(stage, `explain --on ${standby}`)).stderr, /not the primary/);
  assert.match((await cfha(stage, 'check FILE lag')).stdout, /^LAG OK/);
  const other = withRegionFile(stage, 'other.yaml', stage.region.text.replace('region: dc1', 'region: dc2'));
  assert.match((await cfha(other, 'switchover --yes', 2)).stderr, /belongs to the region "dc1"/);
  assert.doesNotMatch(await stage.must(primary, ['journalctl', '-t', 'cfha']), /confirmed by/);
}

async function changeRegion(stage: Stage, primary: string): Promise<void> {
  assert.match((await cfha(stage, 'switchover --at tomorrowT11:30 --yes --json')).stdout, /02:30:00 UTC/);
  for (const line of ['switchover --cancel', 'pause --for 10min --why test', 'resume'])
    await cfha(stage, `${line} --yes`);
  for (const verb of ['standby', 'unstandby', 'restart', 'rejoin', 'cleanup'])
    await cfha(stage, `${verb} FILE ${stage.otherThan(primary)} --yes`);
  await untilPrimary(stage);
  const line = formatCommandLine([stage.cfha, 'switchover', stage.region.path]);
  assert.match(await stage.must('admin', ['script', '-qefc', line, '/dev/null'], { input: 'y\n' }), /Continue\?/);
  assert.notEqual(await untilPrimary(stage), primary);
}

/** The node leaves its cluster first, because a fencing would start it again. */
async function loseNode(stage: Stage, dead: string): Promise<void> {
  const survivor = stage.otherThan(dead);
  await stopNode(stage, survivor, dead);
  await stage.testbed.power('off', dead);
  await untilStatus(stage, 3, /Writable: +yes/);
  assert.match((await cfha(stage, 'pause --for 10min --why test --yes')).stderr, new RegExp(`on ${survivor} `));
  assert.match((await cfha(stage, `resume --on ${dead} --yes`, 1)).stderr, /nothing was changed/);
}

export const changesCase: RegionCase = {
  name: 'from admin: the day-two commands with the region file, with --plan, at a terminal, and with one node off',
  level: 'full',
  from: 'bootstrapped',
  play: async (plain) => {
    const stage = withRegionFile(plain, 'admin.yaml', plain.region.text.replaceAll('.password', '.missing'));
    const primary = await untilPrimary(stage);
    await changeNothing(stage, primary);
    await changeRegion(stage, primary);
    await loseNode(stage, primary);
  },
};
