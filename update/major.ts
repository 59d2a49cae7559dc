// The steps of a major upgrade. pg_upgrade runs with --link on a standby. Linking takes seconds for a database of any size, and makes that
// standby's old data directory unusable. The primary's data stay intact.
import { upgradeArgv } from '../bootstrap/files/source/upgrade.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { cloneLabel } from '../lib/postgres/data/base-backup.ts';
import type { ControlData } from '../lib/postgres/data/controldata.ts';
import { listStartAndCloneSteps, createStepWhileStopped } from './cluster-steps.ts';
import { createStep, type Procedure, type Step } from './procedure.ts';
import { clientArgv, readNodeControlData, runAsPostgres, runOn, scriptArgv, type ConnectedRegion } from './region.ts';
import {
  copyConfigurationFiles,
  expectNoPromotion,
  listStoppingSteps,
  locateNextData,
  createDirectorySwapStep,
} from './replacement.ts';
import { describeError } from '../lib/jobs/job.ts';

// The shell function `move FROM TO` moves the content of a WAL archive. The file cfha-archive.json, which marks a directory as an archive,
// is moved last. So if TO has that file, the whole archive has been moved.
const moveArchiveShellFunction = `move() {
  mkdir -p "$2"; find "$1" -mindepth 1 -maxdepth 1 ! -name 'before-*' ! -name 'abandoned-*' ! -name lost+found ! -name .snapshot ! -name cfha-archive.json -exec mv -t "$2" -- {} +
  [ ! -e "$1/cfha-archive.json" ] || mv "$1/cfha-archive.json" "$2"
}; umask 077`;

/**
 * The shell scripts of a major upgrade. The last three get the WAL archive's directory and the upgrade's time stamp. `setArchiveAside`
 * moves the old version's archive into a subdirectory. For --back, `abandonArchive` moves the new version's archive away, and
 * `returnArchive` puts the old one back.
 */
export const upgradeScripts = {
  expectDiskSpace: `needed=$(($(du -sk --exclude=pg_wal "$1" | cut -f 1) * 12 / 10 + 2097152)) free=$(df -k --output=avail "$1" | tail -n 1)
[ "$free" -gt "$needed" ] || { echo "a copy of $1 needs $((needed / 1024)) MB including a safety margin, but only $((free / 1024)) MB are free" >&2; exit 1; }`,
  // pg_upgrade needs the data of a primary, so the script removes standby.signal. An interrupted pg_upgrade might have renamed pg_control
  // to pg_control.old, but has changed no linked file. So the script can safely rename the file back for the next attempt.
  prepare: `rm -rf -- "$2" "$1/standby.signal" "\${1:?}"/pg_replslot/*; mkdir -m 700 "$2"
[ -e "$1/global/pg_control" ] || mv "$1/global/pg_control.old" "$1/global/pg_control"`,
  setArchiveAside: `${moveArchiveShellFunction}; [ -e "$1/before-$2/cfha-archive.json" ] || move "$1" "$1/before-$2"`,
  abandonArchive: `${moveArchiveShellFunction}; [ ! -e "$1/before-$2/cfha-archive.json" ] || move "$1" "$1/abandoned-$2"`,
  returnArchive: `${moveArchiveShellFunction}; [ ! -e "$1/before-$2" ] || { move "$1/before-$2" "$1"; rmdir "$1/before-$2"; }`,
} as const;

/** Runs pg_upgrade on the future primary, from the directory `old` into the new directory `data`, and copies the configuration files. */
async function upgradeData(
  region: ConnectedRegion,
  procedure: Procedure,
  [old, data]: readonly [string, string],
): Promise<void> {
  const { successor, from, to } = procedure;
  await runAsPostgres(region, successor, scriptArgv(upgradeScripts.prepare, old, data));
  await runAsPostgres(
    region,
    successor,
    upgradeArgv({ data: old, programs: from.bindir }, { bindir: to.bindir, data }, '--link'),
  );
  await copyConfigurationFiles(region, procedure, data);
}

/**
 * Returns the step that upgrades a copy of the standby's data, and starts the copy with the region's settings. The step throws if the new
 * version rejects the data or a setting.
 */
export function createDryRunStep(region: ConnectedRegion, procedure: Procedure): Step {
  const { successor, from, to } = procedure;
  const trial = `${from.data}.cfha-trial`;
  const run = runAsPostgres.bind(undefined, region, successor);
  return createStep('dry-run', `dry run: upgrade a copy of the data on ${successor}`, async () => {
    await run(['rm', '-rf', '--', trial]);
    for (const { name } of region.spec.nodes)
      await runAsPostgres(region, name, scriptArgv(upgradeScripts.expectDiskSpace, from.data));
    try {
      await run(
        clientArgv(
          from,
          'pg_basebackup',
          `--pgdata=${trial}/old`,
          '--checkpoint=fast',
          '--no-sync',
          '--no-manifest',
          `--label=${cloneLabel}`,
        ),
      );
      await upgradeData(region, procedure, [`${trial}/old`, `${trial}/new`]);
      // In single-user mode, PostgreSQL reads the settings and opens a database, without a network or an archiver.
      await run([
        `${to.bindir}/postgres`,
        '--single',
        '-D',
        `${trial}/new`,
        '-c',
        'shared_buffers=16MB',
        '-c',
        'huge_pages=off',
        'postgres',
      ]);
    } finally {
      await run(['rm', '-rf', '--', trial]);
    }
  });
}

/** Returns how far the WAL of a cleanly stopped server reaches: its last checkpoint or its minimum recovery point, whichever is later. */
const findWalEnd = ({ checkpoint, minRecoveryEnd }: ControlData) =>
  minRecoveryEnd > checkpoint ? minRecoveryEnd : checkpoint;

/**
 * Returns true if the standby has replayed all WAL of the primary. Returns false unless both servers were shut down cleanly, because only
 * then does pg_control show the end of WAL.
 */
export function hasAllWal(standby: ControlData, primary: ControlData): boolean {
  const isComparable = [standby, primary].every(
    ({ state, systemId, timeline }) =>
      state.startsWith('shut down') && systemId === primary.systemId && timeline === primary.timeline,
  );
  return isComparable && findWalEnd(standby) >= findWalEnd(primary);
}

/** Returns one step that runs a script of `upgradeScripts` on the WAL archive; no step if the region file has no archive directory. */
function listArchiveSteps(
  region: ConnectedRegion,
  { successor, stamp }: Procedure,
  { script, ...step }: Omit<Step, 'run'> & { script: keyof typeof upgradeScripts },
): readonly Step[] {
  const directory = region.spec.postgres.archive?.directory;
  return directory === undefined
    ? []
    : [
        createStepWhileStopped(region, step, () =>
          runAsPostgres(region, successor, scriptArgv(upgradeScripts[script], directory, stamp)),
        ),
      ];
}

export function listMajorUpgradeSteps(region: ConnectedRegion, procedure: Procedure): readonly Step[] {
  const { primary, successor, from, to, stamp } = procedure;
  const [record, start, ...clones] = listStartAndCloneSteps(region, successor, to);
  return [
    createDryRunStep(region, procedure),
    ...listStoppingSteps(region, procedure, async () => {
      if (
        !hasAllWal(await readNodeControlData(region, successor, from), await readNodeControlData(region, primary, from))
      )
        throw new OperationalError(
          `${successor} has not replayed all WAL of ${primary}. Use --back, then start again when the standby has no lag`,
        );
    }),
    createStepWhileStopped(region, { id: 'upgrade', says: `upgrade the data of ${successor}` }, (view) => {
      expectNoPromotion(view, procedure);
      return upgradeData(region, procedure, [from.data, locateNextData(procedure)]);
    }),
    createDirectorySwapStep(region, procedure),
    ...listArchiveSteps(region, procedure, {
      id: 'set-archive-aside',
      script: 'setArchiveAside',
      says: `move the WAL archive and its backups into its folder before-${stamp}`,
    }).flatMap((step) => [
      step,
      createStep('begin-archive', 'begin a new WAL archive', () =>
        runOn(region, successor, ['cfha', 'wal', 'init', `--data=${to.data}`]),
      ),
    ]),
    record,
    start,
    createStep('analyze', 'collect the statistics of the planner', () =>
      runAsPostgres(region, successor, [
        'timeout',
        '1h',
        ...clientArgv(to, 'vacuumdb', '--all', '--analyze-in-stages'),
      ]).catch(
        // A failure of vacuumdb must not stop the upgrade, because the region has no standby until the next steps have cloned the other
        // nodes.
        (error: unknown) =>
          region.report(`  Statistics are missing (${describeError(error)}). Run vacuumdb --all --analyze-only`),
      ),
    ),
    ...clones,
  ];
}

/** Returns the steps of --back that set the new version's WAL archive aside, and put the former version's archive back. */
export function listArchiveRollbackSteps(region: ConnectedRegion, procedure: Procedure): readonly Step[] {
  return [
    ...listArchiveSteps(region, procedure, {
      id: 'abandon-archive',
      script: 'abandonArchive',
      says: `move the new WAL archive into its folder abandoned-${procedure.stamp}`,
    }),
    ...listArchiveSteps(region, procedure, {
      id: 'return-archive',
      script: 'returnArchive',
      says: 'put the former WAL archive back',
    }),
  ];
}
