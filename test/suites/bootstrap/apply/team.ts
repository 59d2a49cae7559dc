// The stage of the team's cases: a synchronous region on db1 and db2, the bare host db3, and two administrators.
import { selectMembers } from '../../../harness/bootstrap/members.ts';
import { begin, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import type { Case } from '../../../harness/suite/case.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { createFolder, openFolder, type Folder } from '../../../harness/bootstrap/folder.ts';

export type Team = Readonly<{
  stage: Stage;
  /** The same stage with db3 among its nodes. */
  all: Stage;
  /** Both are copies of the folder that has built the region. */
  alice: Folder;
  bob: Folder;
}>;

/** Each case gets the region as it was built. */
export type TeamCase = Case<Team>;

/** The keys for `Folder.set` that add the spare host to the region. */
export const thirdNode = { 'nodes.2': { name: 'db3', address: '10.77.0.13' }, 'fencing.hosts.db3': 'dc1-db3-vm' };

/** The nodes share this machine, so Corosync gets more time than by default. */
export function selectTwoNodes(all: Stage): Stage {
  const patient = withRegionFile(all, 'team.yaml', all.region.text.replace('failover: normal', '$&, token: 8000'));
  return selectMembers(patient, ['db1', 'db2']);
}

async function openTeam(all: Stage, saves: boolean): Promise<Team> {
  const stage = selectTwoNodes(all);
  const bootstrap: Stage['bootstrap'] = () =>
    stage.on('admin', createFolder(stage, 'founder').formatCall('bootstrap region.yaml'));
  await begin({ ...stage, bootstrap }, 'bootstrapped', { saves });
  const founder = openFolder(stage, 'founder');
  return { stage, all, alice: founder.copyFor('alice'), bob: founder.copyFor('bob') };
}

/** The region is built once and saved, unless only this case is played. */
export function onTeam(one: TeamCase, isAlone: boolean): RegionCase {
  return {
    ...one,
    play: async (all, options) => (await one.play(await openTeam(all, options.keep || !isAlone), options)) ?? [],
  };
}
