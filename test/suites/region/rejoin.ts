// cfha rejoin on servers: each means once, and the causes for which it must refuse.
import { readPair } from '../../harness/endings/ending.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { killPostmaster, shell, sql, waitUntilSettled, whileFailuresLast } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';

/** Runs the command on the node itself, and returns its output. */
async function rejoin(stage: Stage, node: string, wanted: number, ...options: readonly string[]): Promise<string> {
  const argv = ['cfha', 'rejoin', node, '--yes', ...options];
  const { code, stdout, stderr } = await stage.on(node, argv, { timeoutMs: 400_000 });
  stage.say(`$ ${argv.join(' ')}\n${stdout}${stderr}`.trim());
  expect(code === wanted, `exit code ${code}, not ${wanted}`);
  return stdout + stderr;
}

async function expectMeans(stage: Stage, node: string, means: string, ...options: readonly string[]): Promise<void> {
  const output = await rejoin(stage, node, 0, ...options);
  expect(output.includes(`the ${means} has brought it back`), `the means was no ${means}`);
}

async function waitForStatus(stage: Stage, node: string, pattern: RegExp): Promise<void> {
  const shows = async () => pattern.test((await stage.on(node, ['cfha', 'status'])).stdout);
  await waitUntil(`the status says ${String(pattern)}`, shows, 90);
}

async function waitForFailedStart(stage: Stage, node: string): Promise<void> {
  const query = ['crm_failcount', '--query', '--resource=postgresql', `--node=${node}`];
  await waitUntil(`a start fails on ${node}`, async () => (await stage.must(node, query)).includes('INFINITY'), 90);
  // Pacemaker follows a failed start with a stop, and a command refuses a state that changes after its plan.
  await waitUntilSettled(stage, node);
}

/** Kills the server, and lets Pacemaker try one start, which must fail. */
async function crashAndFailStart(stage: Stage, node: string): Promise<void> {
  await killPostmaster(stage, node);
  const isStopped = async () => (await stage.look())?.attributes[node]?.['postgresql-status'] === 'STOP';
  await waitUntil(`Pacemaker has stopped ${node}`, isStopped, 60);
  await stage.must(node, ['crm_resource', '--refresh', '--resource=postgresql-clone', `--node=${node}`]);
  await waitForFailedStart(stage, node);
}

/** Keeps the server from starting during the work. */
async function whileSettingIsWrong(stage: Stage, node: string, work: () => Promise<unknown>): Promise<void> {
  const file = `${stage.paths.data}/postgresql.auto.conf`;
  await shell(stage, node, `echo "shared_preload_libraries = 'absent'" >>${file}`);
  await crashAndFailStart(stage, node);
  await work();
  await shell(stage, node, `sed -i /absent/d ${file}`);
}

async function useMildMeans(stage: Stage): Promise<void> {
  const { primary, standby } = await readPair(stage);
  expect((await rejoin(stage, standby, 0)).includes('nothing was done'), 'a healthy standby is not left alone');

  await sql(stage, standby, 'select pg_wal_replay_pause()');
  await waitForStatus(stage, standby, /replay is paused/);
  await expectMeans(stage, standby, 'restart');

  await whileFailuresLast(stage, primary, async () => {
    await sql(stage, primary, 'set synchronous_commit = local; alter role replicator nologin');
    await shell(stage, standby, `install -o postgres /dev/null ${stage.paths.home}/tmp/PGSQL.lock`);
    await crashAndFailStart(stage, standby);
    await sql(stage, primary, 'set synchronous_commit = local; alter role replicator login');
    await expectMeans(stage, standby, 'unlock');
  });
}

async function refuseWrongSetting(stage: Stage): Promise<void> {
  const { primary, standby } = await readPair(stage);
  await whileFailuresLast(stage, primary, async () => {
    await whileSettingIsWrong(stage, standby, async () => {
      expect((await rejoin(stage, standby, 2)).includes('absent'), 'the refusal does not name the cause');
    });
    await expectMeans(stage, standby, 'cleanup');
  });
}

async function reviveSoleCandidate(stage: Stage): Promise<void> {
  const { primary, standby } = await readPair(stage);
  await stage.must(primary, ['cfha', 'standby', standby, '--yes']);
  await whileFailuresLast(stage, primary, async () => {
    await whileSettingIsWrong(stage, primary, () => waitForStatus(stage, primary, /Writable: +no/));
    await expectMeans(stage, primary, 'cleanup');
  });
  await stage.must(primary, ['cfha', 'unstandby', standby, '--yes']);
  await untilHealthy(stage, 120);
}

async function rewindWithConsent(stage: Stage): Promise<void> {
  const before = await readPair(stage);
  await shell(stage, before.primary, 'pcs resource update postgresql rejoin=manual --wait=120');
  await untilHealthy(stage, 120);
  const { standby } = await readPair(stage);
  await sql(stage, standby, 'select pg_promote()');
  await waitForFailedStart(stage, standby);
  expect((await rejoin(stage, standby, 2)).includes('--accept-loss'), '--yes has consented to a loss');
  await expectMeans(stage, standby, 'rewind', '--accept-loss');
}

async function cloneAfterFullWalDisk(stage: Stage): Promise<void> {
  const { primary, standby } = await readPair(stage);
  const wal = `${stage.paths.data}/pg_wal`;
  await stage.must(primary, ['cfha', 'standby', standby, '--yes']);
  const mount = `mkdir /srv/wal; mount -t tmpfs -o size=$(($(du -sm ${wal} | cut -f1) + 100))m tmpfs /srv/wal`;
  await shell(stage, standby, `${mount}; mv ${wal} /srv/wal; ln -s /srv/wal/pg_wal ${wal}; chown -h postgres: ${wal}`);
  await stage.must(primary, ['cfha', 'unstandby', standby, '--yes']);
  await untilHealthy(stage, 120);

  await sql(stage, standby, "select pg_create_physical_replication_slot('nightly_copy', true)");
  const write = "set synchronous_commit = local; select pg_logical_emit_message(true, 'x', 'y'), pg_switch_wal()";
  for (let segment = 0; segment < 15; segment++) await sql(stage, primary, write);
  await waitForStatus(stage, standby, /is full/);
  const drop = ['runuser', '-u', 'postgres', '--', 'psql', '-Xc', "select pg_drop_replication_slot('nightly_copy')"];
  await waitUntil('the slot is dropped', async () => (await stage.on(standby, drop)).code === 0, 90);

  await expectMeans(stage, standby, 'clone');
  await untilHealthy(stage, 120);
}

const common = { level: 'release', mode: 'sync', from: 'bootstrapped', ends: 'as it began' } as const;

export const rejoinCases: readonly RegionCase[] = [
  { ...common, name: 'cfha rejoin leaves a healthy standby alone, restarts, and unlocks', play: useMildMeans },
  { ...common, name: 'cfha rejoin cleans up the only candidate while there is no primary', play: reviveSoleCandidate },
  {
    ...common,
    name: 'cfha rejoin clones a standby whose WAL disk stays full',
    ends: 'otherwise',
    play: cloneAfterFullWalDisk,
  },
  { ...common, name: 'cfha rejoin rewinds only with --accept-loss', ends: 'otherwise', play: rewindWithConsent },
  { ...common, name: 'cfha rejoin refuses for a wrong setting, and then cleans up', play: refuseWrongSetting },
];
