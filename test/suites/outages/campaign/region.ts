// The region of the campaign: on data disks, with TLS, and with the application installed.
import { installApplication } from '../../../harness/outages/application.ts';
import { restoreVcenter } from '../../../harness/outages/faults/fencing.ts';
import { begin, openStage, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { turnOffThrottling } from '../../../harness/region/throttling.ts';
import { say } from '../../../harness/suite/case.ts';
import { becomesTrue, expect } from '../../../harness/waiting.ts';
import { askNodes, findPrimary } from './administrator.ts';
import { isGreen, type Answer } from './answer.ts';
import type { RegionKind } from './draw.ts';

/** Ten nodes share this machine, so Corosync gets more time than by default. */
export async function openRegion(name: string, { mode, nodes }: RegionKind): Promise<Stage> {
  const stage = await openStage(name, say, { mode, nodes });
  const text = stage.region.text.replace('failover: normal', '$&, token: 8000');
  return withRegionFile(stage, 'campaign.yaml', text.replace('\npostgres:\n', '\ntls: { issue: internal }$&'));
}

/** Makes the region healthy. The region is loaded again unless the last outage has left it clean. */
export async function prepareRegion(stage: Stage, isClean: boolean): Promise<void> {
  if (isClean && (await becomesGreen(stage, 30))) return;
  await restoreVcenter(stage);
  await begin(stage, 'on-data-disks');
  const primary = await findPrimary(stage);
  await turnOffThrottling(stage.testbed, primary);
  await installApplication(stage, primary);
  expect(await becomesGreen(stage, 120), 'the status of a new region is not green');
}

function becomesGreen(stage: Stage, seconds: number): Promise<boolean> {
  const history: Answer[] = [];
  return becomesTrue(async () => isGreen(await askNodes(stage, history), stage.nodes), { seconds });
}
