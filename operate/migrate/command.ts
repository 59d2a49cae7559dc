// cfha migrate: replace ClusterLabs' resource agent ocf:heartbeat:pgsql by cfha's agent ocf:custom:cfpgsql while
// PostgreSQL runs. With --back, the command does the reverse.
import { performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';
import { createFailureReporter, printPlan, type NoSteps } from '../../lib/command/plan.ts';
import { askVersionRefusal } from '../../lib/postgres/known-version.ts';
import { locateData } from '../../status/facts/agent-parameters.ts';
import { readResourceState, replaceAgent } from './replacement.ts';
import {
  describeAgent,
  nextMigrationStep,
  describeMigrationSteps,
  listMonitorExitCodes,
  type MigrationProgress,
  type TargetAgent,
} from './steps.ts';
import { describeNewBehaviour } from './notes.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { queryLocalServer } from '../../status/collect/server/local-query.ts';
import {
  primaryTimelineSql,
  parsePrimaryTimeline,
  findStalePromotions,
} from '../../status/judge/cluster/timeline-records.ts';
import { parseRegionView } from '../../lib/pacemaker/cib/region-view.ts';
import { buildAdoptionCibPaths, type ResourceState } from '../../lib/pacemaker/cib/migration.ts';
import type { Terminal } from '../../lib/host/terminal.ts';

type MigrateOptions = ChangeOptions & {
  readonly resource: string;
  readonly back: boolean;
  /**
   * The directory in which `cfha adopt`, which takes over a hand-built cluster, has saved the former and the new
   * configuration as CIB files. The migration applies their difference in the same CIB update that replaces the agent.
   */
  readonly configuration: string | undefined;
};

export function migrateCommand(options: MigrateOptions, terminal: Terminal): Promise<number> {
  return performChange({ plan: () => planMigration(options, terminal) }, options, terminal);
}

async function planMigration(options: MigrateOptions, { out, err, stopping }: Terminal): Promise<Proposal> {
  const { resource, back, configuration, json } = options;
  const exec = createSpawnExec();
  const target: TargetAgent = back ? 'pgsql' : 'cfpgsql';
  const plan = describeMigrationSteps(target, resource);
  const fail = (code: 1 | 2, says: string): number => {
    createFailureReporter(json, { out, err })('end', { code, says: says.split('\n') }, says);
    return code;
  };
  const withNotes = (notes: string) => ({
    plan,
    identity: notes,
    summary: `${resource} gets the agent ${target}`,
    print: () => {
      printPlan({ plan }, json, { out, err });
      err(notes);
    },
  });
  const first = await readResourceState(resource, exec).catch(keepOperationalError);
  // --plan shows the steps on any host and in any state of the cluster, so that they can be read in advance.
  if (first instanceof OperationalError)
    return {
      ...withNotes(`note: these steps cannot run now: ${first.message}\n`),
      run: () => Promise.resolve(fail(1, first.message)),
    };
  const files = configuration === undefined ? undefined : buildAdoptionCibPaths(configuration);
  const start: MigrationProgress = {
    resource,
    target,
    done: [],
    before: listMonitorExitCodes(first),
    firstAgent: first.agent,
    replacesParameters: files !== undefined,
  };
  const obstacle = await findObstacle(first, start, exec);
  if (obstacle !== undefined && !options.plan) return obstacle;
  const notes = [
    describeObstacle(obstacle),
    describeNewBehaviour(first, resource),
    ...(await describeContradictingPromotions(resource, exec)),
  ];
  return {
    ...withNotes(notes.join('')),
    run: (report) =>
      replaceAgent({ first, start, files }, { exec, report, err, fail, stopping }).catch((error: unknown) =>
        fail(1, keepOperationalError(error).message),
      ),
  };
}

function keepOperationalError(error: unknown): OperationalError {
  if (error instanceof OperationalError) return error;
  throw error;
}

async function findObstacle(first: ResourceState, start: MigrationProgress, exec: Exec): Promise<NoSteps | undefined> {
  const refused = await askVersionRefusal(exec, locateData(first));
  if (refused !== undefined) return { refused };
  const step = nextMigrationStep(first, start);
  if (step.do === 'refused') return { refused: step.because };
  return step.do === 'finished' && step.nothingDone
    ? { nothing: `${start.resource} already has the agent ${describeAgent(first)}` }
    : undefined;
}

function describeObstacle(obstacle: NoSteps | undefined): string {
  if (obstacle === undefined) return '';
  return `note: ${'nothing' in obstacle ? obstacle.nothing : `these steps cannot run now: ${obstacle.refused}`}\n`;
}

/**
 * Names each promotion record that contradicts the running primary, and the command that deletes the record. A
 * promotion record is a node attribute with the timeline of the node's last promotion. Because of such a record,
 * cfpgsql would treat the primary as wrongly promoted and stop it.
 */
async function describeContradictingPromotions(resource: string, exec: Exec): Promise<readonly string[]> {
  try {
    const view = parseRegionView(await exec({ argv: queryCibArgv, timeoutMs: 10_000 }), resource, timeOfDayMs());
    return findStalePromotions(view, parsePrimaryTimeline(await queryLocalServer(primaryTimelineSql, view, exec))).map(
      ({ says, todo }) =>
        `note: ${says}: the agent would stop the primary (PROMOTED_BY_HAND). If that record is obsolete, first run: ${todo}\n`,
    );
  } catch (error) {
    return [`note: the promotion records could not be read: ${keepOperationalError(error).message}\n`];
  }
}
