// A region moves its backups to S3, fails over while S3 is down, loses both nodes, and returns.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { withS3 } from '../../../harness/backup/s3.ts';
import { withDisks } from '../../../harness/region/disks.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { adminAddress } from '../../../harness/testbed/layout.ts';
import * as phases from './phases.ts';

async function play(site: phases.Site): Promise<void> {
  const { plain } = site;
  const content = await withDisks(plain.testbed, async (disks) => {
    await phases.connectNodes(plain);
    await phases.beginWithOwnBackups(plain, disks);
    await phases.moveToRepository(site);
    await phases.failOverWithoutS3(site);
    return phases.destroyNodes(plain);
  });
  await phases.provideBareServers(plain);
  await phases.bringBack(site, content);
  await phases.expectWorkingBackups(site);
}

export const offSiteCase: RegionCase = {
  level: 'full',
  name: 'off site: a region moves its backups to S3, loses both nodes, and returns with one command',
  from: 'bootstrapped',
  play: (plain) => {
    const folder = mkdtempSync(join(plain.testbed.layout.dir, 's3-'));
    const launch = (argv: readonly string[]) => plain.testbed.start('admin', argv);
    return withS3({ folder, host: phases.s3Host, address: adminAddress, launch }, (s3) => play({ plain, s3 }));
  },
};
