// cfha remove: stops the region, takes the cluster and cfha away, and starts the primary as a plain PostgreSQL.
import { writeRecordCall } from '../../../../lib/node/procedure/record-file.ts';
import { removalFile, type Removal } from '../../../../lib/node/procedure/removal-record.ts';
import { hasFollower } from '../../../../lib/node/follower/presence.ts';
import { readProcedure } from '../../procedure.ts';
import { failIf, type Planner, type ReachedRegion, type Step, type StepPlan } from '../plan.ts';
import { planShutdown } from '../stop.ts';
import {
  callOnAll,
  describeSilence,
  findNewestCib,
  readRemoval,
  surveySupportedRegion,
  listPrimitives,
} from '../survey.ts';
import { removeCfha, removeCluster, removeUnusedCfha } from './cleanup.ts';
import { describeRemoval } from './description.ts';
import { provePlainServer } from './proof.ts';
import { detachSettings } from './settings.ts';
import { findServiceName, startPlainServer } from './units.ts';

/** `confirm`: the name of the region, as the administrator has typed it. Only a call with --plan has none. */
export async function planRemoval(region: ReachedRegion, confirm: string | undefined): ReturnType<Planner> {
  const name = region.spec.region;
  if (confirm !== undefined)
    failIf(confirm !== name, `--confirm names "${confirm}", but the file describes the region "${name}"`);
  failIf(
    region.silent.size > 0,
    `${describeSilence(region)}. The removal needs all nodes, because one that keeps its cluster could become a second primary`,
  );
  const recorded = await readRemoval(region);
  if (recorded !== undefined) return buildPlan(region, recorded, { steps: [], warnings: [] });
  failIf(
    await hasFollower(region.hosts, region.present),
    'the nodes follow the old server, which keeps WAL for them. First give the move up: cfha cutover REGION.yaml --abort',
  );
  const cib = await findNewestCib(region);
  if (cib === undefined) return { nothing: `there is no cluster on ${region.present.join(', ')}` };
  if (listPrimitives(cib).every(({ agent }) => agent.startsWith('stonith:'))) return planEmptyRemoval(region);
  const survey = await surveySupportedRegion(region);
  failIf(
    (await readProcedure(region)) !== undefined,
    'an update or a restore has not ended. Finish it, with --accept or --back if it waits for that',
  );
  const shutdown = await planShutdown(region, survey);
  return buildPlan(region, await describeRemoval(region, survey, shutdown.server), shutdown);
}

/** After `cfha bootstrap --prepare`, or a move that was given up, the cluster has only its fence devices. */
function planEmptyRemoval(region: ReachedRegion): StepPlan {
  return {
    summary: `remove the region ${region.spec.region}, which has no database`,
    steps: [
      { says: 'remove the cluster, and cfha’s services, timers and firewall rules', run: () => removeCluster(region) },
      {
        says: 'remove cfha’s passwords, settings and programs',
        run: (addResult) => removeUnusedCfha(region, addResult),
      },
    ],
    wait: 'not at all',
    warnings: [],
  };
}

function buildPlan(region: ReachedRegion, removal: Removal, shutdown: Pick<StepPlan, 'steps' | 'warnings'>): StepPlan {
  const { primary } = removal;
  failIf(!region.present.includes(primary), `the region file lacks ${primary}, which keeps the database`);
  const standbys = region.present.filter((node) => node !== primary).join(', ');
  const addresses = removal.addresses.map(({ address }) => address).join(', ');
  const steps: readonly Step[] = [
    ...shutdown.steps,
    {
      says: 'record the removal on all nodes: from here on, there is no way back',
      run: () => callOnAll(region, writeRecordCall, { file: removalFile, text: JSON.stringify(removal) }),
    },
    { says: 'remove the cluster, and cfha’s services, timers and firewall rules', run: () => removeCluster(region) },
    {
      says: `take replication and cfha out of the settings of ${primary}; keep PostgreSQL from starting on ${standbys}`,
      run: () => detachSettings(region, removal),
    },
    {
      says: `start ${findServiceName(removal)} on ${primary}, now and at each boot, at ${addresses}`,
      run: () => startPlainServer(region, removal),
    },
    {
      says: 'drop the standbys’ replication slots, and test a commit',
      run: (addResult) => provePlainServer(region, removal, addResult),
    },
    {
      says: 'remove cfha’s passwords, settings and programs',
      run: (addResult) => removeCfha(region, removal, addResult),
    },
  ];
  return {
    summary: `remove the region ${removal.region}`,
    steps,
    loses: shutdown.warnings.length > 0,
    wait: `from the stop until the start on ${primary}`,
    warnings: [
      ...shutdown.warnings,
      'Warning: failovers, scheduled backups, archiving by cfha and monitoring end. All data directories, the archive and the backups stay.',
      ...(region.spec.firewall === undefined
        ? []
        : [`Warning: first open port ${removal.port} for the clients in the own firewall of ${primary}.`]),
    ],
  };
}
