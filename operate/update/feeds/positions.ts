// What an upgrade, a restore and --back do to the positions of logical replication.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { describeError } from '../../../lib/jobs/job.ts';
import type { Procedure, Step } from '../procedure.ts';
import { callAsPostgres, clientArgv, runAsPostgres, type ConnectedRegion, type Installation } from '../region.ts';
import { subscriberCall } from './programs.ts';

/**
 * Marks the feeds of a global database that has returned to earlier data. The regions do not send again what the later
 * data have confirmed.
 */
export async function markFeedsIncomplete(region: ConnectedRegion, node: string, running: Installation): Promise<void> {
  await callAsPostgres(region, node, subscriberCall, { ...running, script: 'markIncomplete' });
}

/**
 * Returns the steps with a call of `mark` after the first, which starts the region. The other steps make the standbys,
 * so a failure does not delay them. The last step repeats the call unless this run has seen it succeed, and fails with
 * it.
 */
export function addFeedMarking(
  steps: readonly Step[],
  mark: () => Promise<void>,
  report: ConnectedRegion['report'],
): readonly Step[] {
  let isMarked = false;
  const markEarly = async (): Promise<void> => {
    try {
      await mark();
      isMarked = true;
    } catch (error) {
      report(`  The subscriptions are not checked yet (${describeError(error)}). The last step tries again`);
    }
  };
  return steps.map((step) => ({
    ...step,
    run: async (): Promise<void> => {
      await step.run();
      if (step === steps[0]) await markEarly();
      if (step === steps.at(-1) && !isMarked) await mark();
    },
  }));
}

/**
 * Returns the names of the logical slots and subscriptions that lose their positions. A major upgrade keeps those of
 * the feeds' subscriptions.
 */
async function nameLostPositions(region: ConnectedRegion, { kind, primary, from }: Procedure): Promise<string> {
  const kept =
    kind === 'restore' ? '' : await callAsPostgres(region, primary, subscriberCall, { ...from, script: 'list' });
  const oids = kept.match(/\d+/g) ?? [];
  const sql = `select string_agg(name, ', ') from (select 'slot ' || slot_name from pg_replication_slots where slot_type = 'logical'
 union all select 'subscription ' || subname from pg_subscription where oid <> all ('{${oids.join()}}')) names (name)`;
  return runAsPostgres(region, primary, clientArgv(from, 'psql', '-XAtc', sql));
}

/** Returns the plan's warning; none if no position is lost. */
export async function describeLogicalReplicationLosses(
  region: ConnectedRegion,
  procedure: Procedure,
): Promise<readonly string[]> {
  const names = await nameLostPositions(region, procedure).catch((error: unknown) => {
    // The primary is stopped during some steps, and often before a restore.
    if (error instanceof OperationalError) return 'any slot or subscription';
    throw error;
  });
  return names === ''
    ? []
    : [`Logical replication loses its position (${names}). Afterwards compare the rows: cfha feed repair.`];
}
