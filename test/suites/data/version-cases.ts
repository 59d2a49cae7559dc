// What changes between major versions of PostgreSQL without any error, and the rule for a version that cfha does not
// know.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseControlPositions, pgControlBytes } from '../../../lib/postgres/data/control-file.ts';
import { parseControlData } from '../../../lib/postgres/data/controldata.ts';
import { terminateConflictingSessionsSql } from '../../../lib/postgres/server/replay-conflicts.ts';
import { listStandbyLimitDefaults, parsePrimaryLimits } from '../../../lib/postgres/settings/standby-limits.ts';
import { supportedVersions } from '../../../lib/postgres/versions.ts';
import { ourAgent } from '../../harness/agent/programs.ts';
import { cfha, onRecordedNode, withoutNetwork } from '../../harness/backup/recorded-node.ts';
import { expectJob, failOver, startPrimary, startStandby, untilReplayed } from '../../harness/backup/servers.ts';
import { must, postgres, sql, stop, untilTrue, type Instance } from '../../harness/postgres/instance.ts';
import type { ProductionCase, Stage } from '../../harness/production/stage.ts';
import { run } from '../../harness/testbed/processes.ts';
import { waitUntil } from '../../harness/waiting.ts';

async function compareControlFile({ rig, major }: Stage, server: Instance): Promise<void> {
  await stop(server, 'fast');
  const printed = { code: 0, stdout: await must(rig, ['pg_controldata', server.data]), stderr: '' };
  const { timeline, checkpoint, minRecoveryTimeline, minRecoveryEnd } = parseControlData(printed);
  const bytes = readFileSync(join(server.data, 'global/pg_control')).subarray(0, pgControlBytes);
  assert.deepEqual(parseControlPositions(bytes), {
    checkpoint: { timeline, at: checkpoint },
    minRecovery: minRecoveryEnd === 0n ? undefined : { timeline: minRecoveryTimeline, at: minRecoveryEnd },
  });
  assert.deepEqual(parsePrimaryLimits(printed), listStandbyLimitDefaults(major));
}

/** The second timeline tells a timeline from the other small numbers in the file. */
async function compareControlFiles(stage: Stage): Promise<void> {
  const former = await startPrimary(stage);
  const primary = await startStandby(stage, former);
  await failOver(former, primary);
  await compareControlFile(stage, await startStandby(stage, primary));
  await compareControlFile(stage, primary);
}

async function endPinningSession(stage: Stage): Promise<void> {
  const primary = await startPrimary(stage, 'max_standby_streaming_delay = -1\nautovacuum = off');
  const standby = await startStandby(stage, primary);
  // No snapshot sees an aborted row, so only the cursor's pin conflicts with its removal.
  await sql(primary, 'insert into rows values (1), (2)');
  await sql(primary, 'begin; insert into rows values (3); rollback; insert into rows values (4)');
  await untilReplayed(primary, standby);
  const pin = 'begin; declare c cursor for select * from rows; fetch c; select pg_sleep(600)';
  const reader = postgres(stage.rig, ['psql', '-X', '-h', standby.folder, '-c', pin]);
  await untilTrue(standby, "select bool_or(wait_event = 'PgSleep') from pg_stat_activity");
  await sql(primary, 'vacuum rows');
  await untilTrue(
    standby,
    "select wait_event_type like 'Buffer%' from pg_stat_activity where backend_type = 'startup'",
  );
  const endSessions = async () => (await sql<{ ended: number }>(standby, terminateConflictingSessionsSql))[0]?.ended;
  await waitUntil('the session is ended', async () => (await endSessions()) === 1, 60);
  await reader;
  await untilReplayed(primary, standby);
}

async function refuseLaterVersion(stage: Stage): Promise<void> {
  const server = await startPrimary(stage);
  const { data, folder } = server;
  writeFileSync(join(data, 'PG_VERSION'), `${supportedVersions.to + 1}\n`);
  const says = /\[VERSION_UNKNOWN\] PostgreSQL \d+ is newer than this cfha/;
  for (const job of ['backup take', 'backup prove', 'backup restore-table rows --yes', 'maintain-tables'])
    await expectJob(stage, server, { run: job, code: 1, says });
  await onRecordedNode(stage, async () => {
    const expectRun = async (wanted: number, argv: readonly string[], text = says): Promise<void> => {
      const { code, stdout, stderr } = await run({ file: 'env', args: [...withoutNetwork, ...argv] });
      assert.match(stdout + stderr, text);
      assert.equal(code, wanted, stderr);
    };
    for (const word of ['init', 'prune'])
      await expectRun(1, [cfha, 'wal', word, `--directory=${stage.archive}`, `--data=${data}`]);
    for (const line of ['switchover', 'standby db2', 'pause --for=1h --why=test', 'migrate postgresql --back'])
      await expectRun(2, [cfha, ...line.split(' '), '--yes']);
    const [first, second] = [1, 2].map((n) => ({ host: `db${n}`, address: `192.0.2.${n}` }));
    const { programs } = stage.rig;
    const database = { name: 'app', user: 'app', passfile: '/root/.pgpass' };
    const pair = { first, second, database, postgres: { data, programs, service: 'postgresql' } };
    writeFileSync('/etc/global.yaml', JSON.stringify(pair));
    for (const word of ['switchover', 'rejoin'])
      await expectRun(2, [cfha, 'sites', word, '--config=/etc/global.yaml', '--yes']);
    const parameters = { pgdata: data, socketdir: folder, pgctl: `${programs}/pg_ctl`, CRM_meta_interval: '0' };
    const variables = Object.entries(parameters).map(([name, value]) => `OCF_RESKEY_${name}=${value}`);
    await expectRun(0, ['env', ...variables, ourAgent(), 'monitor'], /guard against foreign timelines is off/);
  });
}

export const versionCases: readonly ProductionCase[] = [
  { name: 'version: the bytes of pg_control mean what pg_controldata prints', play: compareControlFiles },
  { name: 'version: a session whose cursor blocks the replay is ended', play: endPinningSession },
  { name: 'a later PostgreSQL is refused by the commands, and kept by the agent', play: refuseLaterVersion },
];
