// Nodes of Debian 12 and 13 in one cluster, played on files.
import assert from 'node:assert/strict';
import { checkFeatureSet } from '../../../../bootstrap/nodes/feature-set.ts';
import { parseCib } from '../../../../lib/pacemaker/cib/sections.ts';
import { cibPath, createCibFile } from '../../../harness/platforms/cib-file.ts';
import { inRelease, type Release } from '../../../harness/platforms/in-release.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { aFile, aSpec } from '../../../unit/bootstrap/pretend-hosts.ts';
import { loadRegion } from './pcs-commands.ts';

const checkJoiner = (release: Release, xml: string) =>
  checkFeatureSet({ run: (_, { argv }) => release.run(argv) }, 'db3', parseCib(xml).attributes['crm_feature_set']);

async function shareCib(older: Release, newer: Release): Promise<void> {
  const [former, present] = [await loadRegion(older), await createCibFile(newer)];
  assert.equal((await checkJoiner(older, present.read())).length, 1);
  for (const release of [older, newer]) assert.deepEqual(await checkJoiner(release, former.read()), []);
  present.write(former.read());
  await present.configure(aSpec({ fencing: { ...aFile.fencing, hosts: { db1: 'new-1', db2: 'new-2' } } }));
  assert.deepEqual(await checkJoiner(older, present.read()), []);
  former.write(present.read());
  for (const release of [older, newer]) await release.shell(`crm_simulate --quiet --simulate --xml-file=${cibPath}`);
}

export const mixedReleasesCase: Case<unknown> = {
  name: 'Pacemaker 2 reads what pcs of Debian 13 has changed, and is kept out of a cluster of Pacemaker 3',
  level: 'full',
  play: () => inRelease('bookworm', (older) => inRelease('trixie', (newer) => shareCib(older, newer))),
};
