// The cause of a fault can be found: it is named, and no line of ours buries it in PostgreSQL's log.
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { getPath } from '../../../harness/region/kinds/monitored.ts';
import { withTls } from '../../../harness/region/kinds/tls.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';

/** A read-only bind mount has the errors of a failed disk, and exists only in the node. */
async function startOnReadOnlyDisk(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const node = stage.otherThan(primary);
  const { home } = stage.paths;
  await stage.must(node, ['cfha', 'standby', node, '--yes']);
  const listFiles = () => stage.must(node, ['find', home, '-printf', '%p %C@\n']);
  // The watcher tests the storage by writing to it.
  await stage.must(node, ['systemctl', 'stop', 'cfha-watcher']);
  const before = await listFiles();
  await stage.must(node, ['cfha', 'explain']);
  const after = await listFiles();
  await stage.must(node, ['systemctl', 'start', 'cfha-watcher']);
  expect(after === before, 'cfha explain has changed a file');
  await shell(stage, node, `mount -o bind,ro ${home} ${home}; pcs node unstandby ${node}`);
  const named = new RegExp(`file system is read-only \\(EROFS, \\w+ ${home}`);
  const readStatus = async () => (await stage.on(primary, ['cfha', 'status'])).stdout;
  const status = await untilFits('the status names the file system', readStatus, (text) => named.test(text));
  const explanation = await stage.must(node, ['cfha', 'explain']);
  stage.say(status + explanation);
  expect(named.test(explanation) && !/BUG|internal error/.test(status + explanation), 'the cause is not named');
  const { stderr } = await stage.on(node, ['sh', '-c', 'cfha explain >/dev/full']);
  expect(/^(cfha: )?the file system is full .*\n$/.test(stderr), stderr);
  await shell(stage, node, `umount ${home}; cfha cleanup ${node} --yes`);
  await untilHealthy(stage, 180);
}

/** A cleanup before the repair replaces the failed monitor by a failed probe, for which Pacemaker has no fail count. */
async function probeWithoutProgram(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const node = stage.otherThan(primary);
  const pgctl = `${stage.paths.programs}/pg_ctl`;
  const readStatus = async () => (await stage.on(primary, ['cfha', 'status'])).stdout;
  const isNamed = (text: string): boolean => /^To do: +repair on .*pg_ctl.*then cfha cleanup/m.test(text);
  await stage.must(node, ['mv', pgctl, `${pgctl}.away`]);
  await untilFits('the status names the program', readStatus, isNamed);
  const early = await stage.on(primary, ['cfha', 'cleanup', node, '--yes']);
  stage.say(early.stdout + early.stderr);
  expect(early.code === 1 && /failed again.*pg_ctl/.test(early.stdout + early.stderr), 'the cleanup hides the failure');
  const status = await readStatus();
  stage.say(status);
  expect(isNamed(status), 'the status does not name the failed probe');
  await stage.must(node, ['mv', `${pgctl}.away`, pgctl]);
  await stage.must(primary, ['cfha', 'cleanup', node, '--yes']);
  await untilHealthy(stage, 180);
}

/** Writes a mark to the log of a server, and returns the log up to that mark. */
async function readLogUntil(stage: Stage, node: string, mark: string): Promise<string> {
  await sql(
    stage,
    node,
    `set log_min_error_statement = panic; set log_error_verbosity = terse; do 'begin raise log ''${mark}''; end'`,
  );
  const read = () => shell(stage, node, `cd ${stage.paths.data}/log; ls -tr | xargs cat`);
  return untilFits('the mark in the log', read, (log) => log.includes(mark));
}

/** What an idle server logs by itself. */
const ownLinePattern =
  /(checkpoint|restartpoint) (starting|complete)|recovery restart point|Last completed transaction/;

async function runEveryProbe(stage: Stage): Promise<void> {
  for (const node of stage.nodes) {
    // A restart makes the services repeat their rare measurements too.
    await stage.must(node, ['systemctl', 'try-restart', 'cfha-*.service']);
    await untilFits(
      'a healthy status',
      () => stage.on(node, ['cfha', 'status']),
      ({ code }) => code === 0,
    );
    for (const command of ['explain', 'check writable', 'check failover', 'history'])
      await shell(stage, node, `cfha ${command}`);
    for (const path of ['/primary', '/status', '/metrics']) await getPath(stage, node, path);
  }
  for (const command of [['status'], ['diagnose'], ['verify', '--static'], ['bootstrap']]) {
    const { code, stdout, stderr } = await stage.on('admin', [stage.cfha, ...command, stage.region.path]);
    expect(code !== 2 && stdout !== '', `cfha ${command.join(' ')} did not run: ${stderr}`);
  }
}

async function expectQuietLogs(plain: Stage): Promise<void> {
  const stage = withRegionFile(
    plain,
    'quiet.yaml',
    `${withTls(plain).region.text}monitoring: { allow: [10.77.0.0/24] }\n`,
  );
  await expectBootstrap(stage, 0, '--restart');
  for (const node of stage.nodes) await readLogUntil(stage, node, 'probes begin');
  await runEveryProbe(stage);
  const logs = await Promise.all(stage.nodes.map((node) => readLogUntil(stage, node, 'probes end')));
  const lines = logs.flatMap((log) =>
    log.slice(log.indexOf('probes begin'), log.indexOf('probes end')).split('\n').slice(1, -1),
  );
  const noise = lines.filter((line) => !ownLinePattern.test(line));
  expect(noise.length === 0, `the servers have logged:\n${noise.join('\n')}`);
}

export const realCauseCases: readonly RegionCase[] = [
  {
    name: 'cause: a read-only file system is named, and cfha explain changes nothing',
    level: 'full',
    ends: 'as it began',
    play: startOnReadOnlyDisk,
  },
  {
    name: 'cause: a failed probe is named, and cfha cleanup clears it after the repair',
    level: 'full',
    ends: 'as it began',
    play: probeWithoutProgram,
  },
  {
    name: 'cause: with TLS and monitoring, no probe writes to the log of PostgreSQL',
    level: 'full',
    play: expectQuietLogs,
  },
];
