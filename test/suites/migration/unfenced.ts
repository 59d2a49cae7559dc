// A synchronous cluster of the pgsql agent without fencing can still fail over after its migration.
import assert from 'node:assert/strict';
import { untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { waitForPrimary } from '../../harness/region/until.ts';
import { pcs, shell } from '../../harness/region/words.ts';
import type { Step } from '../../harness/suite/chain.ts';
import { waitUntil } from '../../harness/waiting.ts';
import { migrateTo } from './walk.ts';
import { beginByHand } from '../../harness/migration/by-hand.ts';
import { install } from '../../harness/migration/words.ts';

export async function beginUnfenced(stage: Stage): Promise<void> {
  await beginByHand(stage, 'sync');
  await Promise.all(stage.nodes.map((node) => install(stage, node)));
  await pcs(stage, stage.nodes[0], 'property', 'set', 'stonith-enabled=false');
}

const readGoAlone = (stage: Stage): Promise<string> =>
  shell(stage, stage.nodes[0], `cibadmin --query --scope=resources | grep -o 'name="go_alone" value="[a-z]*"' || :`);

export const unfenced: readonly Step<Stage>[] = [
  {
    name: 'the migration sets go_alone without a restart, and --back removes it',
    play: async (stage) => {
      await migrateTo(stage, 'ocf:custom:cfpgsql');
      assert.match(await readGoAlone(stage), /unproven/);
      await migrateTo(stage, 'ocf:heartbeat:pgsql', '--back');
      assert.equal(await readGoAlone(stage), '');
    },
  },
  {
    name: 'the standby replaces a lost primary, and the status asks for a fence device first',
    play: async (stage) => {
      await migrateTo(stage, 'ocf:custom:cfpgsql');
      await untilHealthy(stage, 120);
      const primary = await untilPrimary(stage);
      const standby = stage.otherThan(primary);
      await shell(
        stage,
        primary,
        'for id in $(stonith_admin --list-registered | grep -v " "); do pcs stonith delete $id; done',
      );
      const asksForDevice = async () =>
        /create a fence device[^]*stonith-enabled=true/.test((await stage.on(standby, ['cfha', 'status'])).stdout);
      await waitUntil('the advice', asksForDevice, 60);
      await stage.testbed.power('off', primary);
      await waitForPrimary(stage, standby);
    },
  },
];
