// The steps of a major upgrade. pg_upgrade runs with --link on a standby. Linking takes seconds for a database of any
// size, and makes that standby's old data directory unusable. The primary's data stay intact.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { ControlData } from '../../lib/postgres/data/controldata.ts';
import { moveArchiveCall, type ArchiveMove } from './archive-folders.ts';
import { listStartAndCloneSteps, createStepWhileStopped } from './cluster-steps.ts';
import {
  createStep,
  readProcedure,
  refuseIf,
  runRemainingSteps,
  undoAfter,
  type Procedure,
  type Step,
} from './procedure.ts';
import { callAsPostgres, readNodeControlData, runAsPostgres, runOn, type ConnectedRegion } from './region.ts';
import {
  expectNoPromotion,
  listRollbackSteps,
  createDirectorySwapStep,
  mightHaveChangedData,
  type OwnRollback,
} from './replacement.ts';
import { listFirstBackupSteps, listJobPathSteps } from './first-backup.ts';
import { addPoolerResume, pausePoolers } from './poolers.ts';
import { addStatistics } from './statistics.ts';
import { runUpgradeFilesStep, upgradeData, upgradeTrialCopy } from './upgrade-data.ts';
import { listRepositorySteps } from './repository.ts';
import { listStoppingSteps } from './stopping/steps.ts';
import { awaitBackups, awaitReplay, expectUpgradable } from './stopping/upgrade-checks.ts';

/**
 * Returns the step that upgrades a copy of the standby's data, and starts the copy with the region's settings. The step
 * throws if the new version rejects the data or a setting.
 */
export function createDryRunStep(region: ConnectedRegion, procedure: Procedure): Step {
  return createStep('dry-run', `dry run: upgrade a copy of the data on ${procedure.successor}`, () =>
    upgradeTrialCopy(region, procedure),
  );
}

/**
 * Returns how far the WAL of a cleanly stopped server reaches: its last checkpoint or its minimum recovery point,
 * whichever is later.
 */
const findWalEnd = ({ checkpoint, minRecoveryEnd }: ControlData) =>
  minRecoveryEnd > checkpoint ? minRecoveryEnd : checkpoint;

/**
 * Returns true if the standby has replayed all WAL of the primary. Returns false unless both servers were shut down
 * cleanly, because only then does pg_control show the end of WAL.
 */
export function hasAllWal(standby: ControlData, primary: ControlData): boolean {
  const isComparable = [standby, primary].every(
    ({ state, systemId, timeline }) =>
      state.startsWith('shut down') && systemId === primary.systemId && timeline === primary.timeline,
  );
  return isComparable && findWalEnd(standby) >= findWalEnd(primary);
}

/** Returns one step that moves the WAL archive; no step if the region file has no archive directory. */
function listArchiveSteps(
  region: ConnectedRegion,
  { successor, stamp }: Procedure,
  { move, ...step }: Omit<Step, 'run'> & { move: ArchiveMove },
): readonly Step[] {
  const directory = region.spec.postgres.archive?.directory;
  return directory === undefined
    ? []
    : [
        createStepWhileStopped(region, step, () =>
          callAsPostgres(region, successor, moveArchiveCall, { move, directory, stamp }),
        ),
      ];
}

async function listPreparedFiles(region: ConnectedRegion, { primary, from }: Procedure): Promise<readonly string[]> {
  return (await runAsPostgres(region, primary, ['ls', '-A', `${from.data}/pg_twophase`])).split('\n').filter(Boolean);
}

/**
 * `stale`: the files of pg_twophase that were there while no transaction was prepared. A rewind of PostgreSQL 17 or 18
 * can leave such. An upgrade that continues after its stop does not know them, and leaves the decision to pg_upgrade.
 */
async function expectStoppedDataUpgradable(
  region: ConnectedRegion,
  procedure: Procedure,
  stale: readonly string[] | undefined,
): Promise<void> {
  const { primary, successor, from } = procedure;
  refuseIf(
    !hasAllWal(await readNodeControlData(region, successor, from), await readNodeControlData(region, primary, from)),
    `${successor} has not replayed all WAL of ${primary}, or one of them has not shut down cleanly`,
  );
  refuseIf(
    stale !== undefined && (await listPreparedFiles(region, procedure)).some((name) => !stale.includes(name)),
    'pg_upgrade refuses prepared transactions. End those in pg_prepared_xacts',
  );
}

export const describeAutomaticRollback = ({ kind, finished, primary }: Procedure): readonly string[] =>
  kind === 'major upgrade' && !finished.includes('upgrade')
    ? [`If pg_upgrade fails, cfha takes the steps of --back: it starts ${primary}, and clones the other nodes.`]
    : [];

/**
 * pg_upgrade may refuse an object that is newer than the dry run. The primary's data are intact, so clients need not
 * wait for a repair.
 */
async function rollBackAfter(error: unknown, region: ConnectedRegion, procedure: Procedure): Promise<never> {
  if (!(error instanceof OperationalError)) throw error;
  region.report(
    `  The upgrade has failed, so the region returns to the data of ${procedure.primary}: ${error.message}`,
  );
  return undoAfter(error, async () => {
    const rollback = { ...((await readProcedure(region)) ?? procedure), rolledBack: [] };
    const steps = listRollbackSteps(region, rollback, describeUpgradeRollback(region, rollback));
    await runRemainingSteps(region, { procedure: rollback, steps: addPoolerResume(region, procedure, steps) });
  });
}

/** `pause`: false leaves the connection poolers alone. */
export function listMajorUpgradeSteps(region: ConnectedRegion, procedure: Procedure, pause = true): readonly Step[] {
  const { successor, to, stamp } = procedure;
  const [record, start, ...clones] = listStartAndCloneSteps(region, successor, { ...to, config: procedure.config });
  let stale: readonly string[] | undefined;
  const whileStopped = [
    ...listStoppingSteps(region, procedure, {
      beforeStop: async () => {
        await awaitBackups(region, procedure);
        const files = await listPreparedFiles(region, procedure);
        await expectUpgradable(region, procedure);
        stale = files;
        await awaitReplay(region, procedure);
        if (pause) await pausePoolers(region, procedure);
      },
      afterStop: () => expectStoppedDataUpgradable(region, procedure, stale),
    }),
    createStepWhileStopped(region, { id: 'upgrade', says: `upgrade the data of ${successor}` }, (view) => {
      expectNoPromotion(view, procedure);
      return upgradeData(region, procedure).catch((error: unknown) => rollBackAfter(error, region, procedure));
    }),
    createDirectorySwapStep(region, procedure),
    ...listArchiveSteps(region, procedure, {
      id: 'set-archive-aside',
      move: 'setAside',
      says: `move the WAL archive and its backups into its folder before-${stamp}`,
    }).flatMap((step) => [
      step,
      createStep('begin-archive', 'begin a new WAL archive', () =>
        runOn(region, successor, ['cfha', 'wal', 'init', `--data=${to.data}`]),
      ),
    ]),
    record,
    start,
  ];
  return [
    createDryRunStep(region, procedure),
    ...addPoolerResume(region, procedure, whileStopped),
    ...addStatistics(region, procedure, clones),
    ...listRepositorySteps(region, successor, to),
    ...listFirstBackupSteps(region, procedure),
  ];
}

/**
 * Returns the steps of --back that only a major upgrade has: it removes an unfinished result, and exchanges the WAL
 * archives.
 */
export function describeUpgradeRollback(region: ConnectedRegion, procedure: Procedure): OwnRollback {
  return {
    discard: async () => {
      await runUpgradeFilesStep(region, procedure, 'removeTrial');
      if (mightHaveChangedData(procedure) && !procedure.finished.includes('upgrade'))
        await runUpgradeFilesStep(region, procedure, 'discard');
    },
    steps: listArchiveRollbackSteps(region, procedure),
    lastSteps: [
      ...listRepositorySteps(region, procedure.primary, procedure.from),
      ...(procedure.finished.includes('start-region') ? listJobPathSteps(region, procedure.from) : []),
    ],
  };
}

function listArchiveRollbackSteps(region: ConnectedRegion, procedure: Procedure): readonly Step[] {
  return [
    ...listArchiveSteps(region, procedure, {
      id: 'abandon-archive',
      move: 'abandon',
      says: `move the new WAL archive into its folder abandoned-${procedure.stamp}`,
    }),
    ...listArchiveSteps(region, procedure, {
      id: 'return-archive',
      move: 'return',
      says: 'put the former WAL archive back',
    }),
  ];
}
