// The steps of a major upgrade. pg_upgrade links the files of a standby, which takes seconds for any size and spoils only that standby's data.
import { upgradeArgv } from '../bootstrap/files/source-upgrade.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import type { ControlData } from '../lib/postgres/data/controldata.ts';
import { listBeginningSteps, whileStopped } from './cluster-steps.ts';
import { describeStep, type Procedure, type Step } from './procedure.ts';
import { clientArgv, readControl, runAsPostgres, runOn, scriptArgv, type Region } from './region.ts';
import { copyNodeFiles, expectNoPromotion, listStoppingSteps, locateNext, replaceDirectories } from './replacement.ts';
import { describeError } from '../lib/jobs/job.ts';

// The mark moves last, so a folder with a mark is complete.
const moveArchive = `move() {
  mkdir -p "$2"; find "$1" -mindepth 1 -maxdepth 1 ! -name 'before-*' ! -name 'abandoned-*' ! -name lost+found ! -name .snapshot ! -name cfha-archive.json -exec mv -t "$2" -- {} +
  [ ! -e "$1/cfha-archive.json" ] || mv "$1/cfha-archive.json" "$2"
}; umask 077`;

export const upgradeScripts = {
  expectRoom: `needed=$(($(du -sk --exclude=pg_wal "$1" | cut -f 1) * 12 / 10 + 2097152)) free=$(df -k --output=avail "$1" | tail -n 1)
[ "$free" -gt "$needed" ] || { echo "a copy of $1 needs $((needed / 1024)) MB with its reserve, and $((free / 1024)) MB are free" >&2; exit 1; }`,
  // pg_upgrade needs the data of a primary. An interrupted one has renamed pg_control, and has changed no linked file.
  prepare: `rm -rf -- "$2" "$1/standby.signal" "\${1:?}"/pg_replslot/*; mkdir -m 700 "$2"
[ -e "$1/global/pg_control" ] || mv "$1/global/pg_control.old" "$1/global/pg_control"`,
  setArchiveAside: `${moveArchive}; [ -e "$1/before-$2/cfha-archive.json" ] || move "$1" "$1/before-$2"`,
  abandonArchive: `${moveArchive}; [ ! -e "$1/before-$2/cfha-archive.json" ] || move "$1" "$1/abandoned-$2"`,
  returnArchive: `${moveArchive}; [ ! -e "$1/before-$2" ] || { move "$1/before-$2" "$1"; rmdir "$1/before-$2"; }`,
} as const;

async function upgradeData(
  region: Region,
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
  await copyNodeFiles(region, procedure, data);
}

/** Upgrades a copy of the standby, and starts it with the region's settings. Throws with what the new version refuses. */
export function tryUpgrade(region: Region, procedure: Procedure): Step {
  const { successor, from, to } = procedure;
  const trial = `${from.data}.cfha-trial`;
  const run = runAsPostgres.bind(undefined, region, successor);
  return describeStep(`dry run: upgrade a copy of the data on ${successor}`, async () => {
    await run(['rm', '-rf', '--', trial]);
    for (const { name } of region.spec.nodes)
      await runAsPostgres(region, name, scriptArgv(upgradeScripts.expectRoom, from.data));
    try {
      await run(
        clientArgv(from, 'pg_basebackup', `--pgdata=${trial}/old`, '--checkpoint=fast', '--no-sync', '--no-manifest'),
      );
      await upgradeData(region, procedure, [`${trial}/old`, `${trial}/new`]);
      // A single process reads the settings and opens a database, without a network or an archiver.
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

const findEnd = ({ checkpoint, minRecoveryEnd }: ControlData) =>
  minRecoveryEnd > checkpoint ? minRecoveryEnd : checkpoint;

/** Returns true if the standby has replayed all WAL of the primary. Only a clean shutdown writes the end of WAL into pg_control. */
export function hasAllWal(standby: ControlData, primary: ControlData): boolean {
  const isComparable = [standby, primary].every(
    ({ state, systemId, timeline }) =>
      state.startsWith('shut down') && systemId === primary.systemId && timeline === primary.timeline,
  );
  return isComparable && findEnd(standby) >= findEnd(primary);
}

function changeArchive(
  region: Region,
  { successor, stamp }: Procedure,
  [script, says]: readonly [keyof typeof upgradeScripts, string],
): readonly Step[] {
  const directory = region.spec.postgres.archive?.directory;
  return directory === undefined
    ? []
    : [
        whileStopped(region, says, () =>
          runAsPostgres(region, successor, scriptArgv(upgradeScripts[script], directory, stamp)),
        ),
      ];
}

export function listMajorSteps(region: Region, procedure: Procedure): readonly Step[] {
  const { primary, successor, from, to, stamp } = procedure;
  const [record, start, ...clones] = listBeginningSteps(region, successor, to);
  return [
    tryUpgrade(region, procedure),
    ...listStoppingSteps(region, procedure, async () => {
      if (!hasAllWal(await readControl(region, successor, from), await readControl(region, primary, from)))
        throw new OperationalError(
          `${successor} has not replayed all WAL of ${primary}. Use --back, then begin again without lag`,
        );
    }),
    whileStopped(region, `upgrade the data of ${successor}`, (view) => {
      expectNoPromotion(view, procedure);
      return upgradeData(region, procedure, [from.data, locateNext(procedure)]);
    }),
    replaceDirectories(region, procedure),
    ...changeArchive(region, procedure, [
      'setArchiveAside',
      `move the WAL archive and its backups into its folder before-${stamp}`,
    ]).flatMap((step) => [
      step,
      describeStep('begin a new WAL archive', () =>
        runOn(region, successor, ['cfha', 'wal', 'init', `--data=${to.data}`]),
      ),
    ]),
    record,
    start,
    describeStep('collect the statistics of the planner', () =>
      runAsPostgres(region, successor, [
        'timeout',
        '1h',
        ...clientArgv(to, 'vacuumdb', '--all', '--analyze-in-stages'),
      ]).catch(
        // The region has no standby yet, so nothing may hold up the clones.
        (error: unknown) =>
          region.report(`  Statistics are missing (${describeError(error)}). Run vacuumdb --all --analyze-only`),
      ),
    ),
    ...clones,
  ];
}

export function listArchiveBackSteps(region: Region, procedure: Procedure): readonly Step[] {
  return [
    ...changeArchive(region, procedure, [
      'abandonArchive',
      `move the new WAL archive into its folder abandoned-${procedure.stamp}`,
    ]),
    ...changeArchive(region, procedure, ['returnArchive', 'put the former WAL archive back']),
  ];
}
