// The administrator's host repairs a region that has lost its primary and its fence device while the standby was
// stopped.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { pcs, shell } from '../../../harness/region/words.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { switchAddress } from '../../../harness/testbed/layout.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { cfha } from './call.ts';

/** Asks on the node, because the status over ssh has a time limit that a slow machine misses. */
async function untilAdvised(stage: Stage, node: string, command: string): Promise<void> {
  const readStatus = () => stage.on(node, ['cfha', 'status']);
  await untilFits(`the status advises ${command}`, readStatus, ({ stdout }) => stdout.includes(command));
}

async function promoteSurvivor(stage: Stage, dead: string, survivor: string): Promise<void> {
  await untilAdvised(stage, survivor, `cfha confirm-off ${dead}`);
  await cfha(stage, `confirm-off FILE ${dead} --yes --json`);
  await pcs(stage, survivor, 'node', 'unstandby', survivor);
  await untilAdvised(stage, survivor, `cfha failover --to ${survivor}`);
  assert.match((await cfha(stage, `failover --to ${survivor} --yes`, 2)).stderr, /--accept-loss/);
  await cfha(stage, `failover FILE --to ${survivor} --accept-loss all --yes --json`);
  assert.equal(await sqlOn(stage, survivor, 'select pg_is_in_recovery()'), 'f');
}

async function investigate(stage: Stage, dead: string): Promise<void> {
  const report = join(stage.region.folder, 'recovery.tar.gz');
  const [history, diagnosis] = await Promise.all([
    cfha(stage, 'history --json'),
    cfha(stage, 'diagnose FILE --json', 1),
    cfha(stage, `report --output ${report}`),
  ]);
  assert.match(history.stdout, /failover/);
  assert.match(diagnosis.stdout, RegExp(dead));
  assert.match(await stage.must('admin', ['tar', '-tf', report]), /explain\.txt/);
}

export const recoveryCase: RegionCase = {
  name: 'from admin: confirm-off, failover, history, diagnose and report with a dead primary',
  level: 'full',
  from: 'bootstrapped',
  play: async (stage) => {
    const dead = await untilPrimary(stage);
    const survivor = stage.otherThan(dead);
    await cfha(stage, `standby ${survivor} --yes --json`);
    // Until the primary's next monitor, an asynchronous standby may still be promoted without consent.
    await untilFits(
      'the standby is recorded as outdated',
      stage.look,
      (seen) => seen?.attributes[survivor]?.['postgresql-data-status'] === 'DISCONNECT',
    );
    await shell(stage, survivor, `ip route add unreachable ${switchAddress}`);
    await stage.testbed.power('off', dead);
    await promoteSurvivor(stage, dead, survivor);
    await investigate(stage, dead);
  },
};
