// The WAL archive on a real NFS server that squashes root, fills up, dies and hangs. The client enforces SELinux.
import type { Stage } from '../../harness/region/stage.ts';
import { onTestbed, type RegionCase } from '../../harness/suite/on-testbed.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { createSharedDisk } from '../../harness/testbed/machine/conversion.ts';
import { expectArchiving } from './client.ts';
import { faults, startArchiving } from './faults.ts';
import { buildMachines } from './machines.ts';
import { regionCase } from './region.ts';

/** Whether the last test has left a server that archives. */
let isArchiving = false;

async function begin(stage: Stage): Promise<void> {
  const { testbed } = stage;
  createSharedDisk(testbed.layout, 400);
  if (testbed.status().saves.includes('nfs')) await testbed.load('nfs');
  else await buildMachines(stage).then(() => testbed.save('nfs'));
  await startArchiving(stage);
  await expectArchiving(stage);
}

const buildCase = ({ name, play }: (typeof faults)[number]): RegionCase => ({
  name,
  level: 'full',
  play: async (stage) => {
    if (!isArchiving) await begin(stage);
    isArchiving = false;
    await play(stage);
    await expectArchiving(stage);
    isArchiving = true;
  },
});

await runSuite<RegionCase>({ cases: [...faults.map(buildCase), regionCase], play: onTestbed({ name: 'nfs' }) });
