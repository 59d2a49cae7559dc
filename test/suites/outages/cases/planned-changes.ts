// Planned changes leave no failed action, and say what they lose.
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { pcs, shell, sql } from '../../../harness/region/words.ts';
import { whileWriting } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { expect } from '../../../harness/waiting.ts';

/** Reads the journals, because a failure leaves crm_mon with its timeout, and with a restart of the cluster. */
async function expectNoFailure(stage: Stage, what: string, work: () => Promise<unknown>): Promise<void> {
  const since = `--since=@${Math.floor(Date.now() / 1000)}`;
  await whileWriting(stage, what, work);
  for (const node of stage.nodes) {
    const journal = await stage.must(node, ['journalctl', '--unit=pacemaker', since]);
    expect(journal.includes('Setting postgresql-status'), `the journal of ${node} lacks the change`);
    const failures = journal.match(/.*(STOP_ESCALATED|ocf-exit-reason|Setting fail-count.* -> [1-9I]).*/g);
    expect(failures === null, `${what}:\n${failures?.join('\n') ?? ''}`);
  }
}

/** Clients whose first message never arrives, as when the virtual IP leaves just after they have connected. */
const silentClientsProgram = `import socket, sys, time
held = []
while len(held) < 5:
    time.sleep(0.002)
    try:
        if 'ready' not in open(sys.argv[1]).read():
            held.append(socket.create_connection(('127.0.0.1', 5432)))
            open('/run/silent-client', 'w').close()
    except OSError:
        pass
time.sleep(600)`;

async function stopAll(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  await stage.must(primary, [
    'systemd-run',
    '--unit=silent',
    'python3',
    '-c',
    silentClientsProgram,
    `${stage.paths.data}/postmaster.pid`,
  ]);
  const began = performance.now();
  await pcs(stage, primary, 'cluster', 'stop', '--all');
  stage.say(`     the stop took ${((performance.now() - began) / 1000).toFixed(1)} s`);
  await shell(stage, primary, 'rm /run/silent-client; systemctl stop silent');
  await pcs(stage, primary, 'cluster', 'start', '--all');
  await untilHealthy(stage, 240);
}

const withAsyncMode = (stage: Stage): Stage =>
  withRegionFile(stage, 'async.yaml', stage.region.text.replace('mode: sync', 'mode: async'));

/**
 * After a switchover the standby's last action is a demotion, and Pacemaker does not restart it for a changed
 * parameter.
 */
async function changeModes(stage: Stage): Promise<void> {
  await expectBootstrap(withAsyncMode(stage), 0, '--restart');
  await stage.must(stage.nodes[0], ['cfha', 'switchover', '--yes']);
  await expectBootstrap(stage, 0, '--restart');
}

function expectTablesNamed(command: string, output: string): void {
  const isNamed = output.includes('public.sessions in postgres') && output.includes('public.carts in "a=b c"');
  expect(isNamed && !/public\.unused|no data is lost/.test(output), `${command}:\n${output}`);
}

async function nameUnloggedTables(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const standby = stage.otherThan(primary);
  await sql(stage, primary, 'create database \\"a=b c\\"');
  await shell(
    stage,
    primary,
    `cd /; PGDATABASE='a=b c' runuser -u postgres -- psql -c 'create unlogged table carts as select 1'`,
  );
  await sql(stage, primary, 'create unlogged table sessions as select 1; create unlogged table unused (n serial)');
  await stage.must(primary, ['cfha', 'restart', primary, '--yes']);
  expect((await sql(stage, primary, 'table sessions')).trim() === '1', 'a restart in place has emptied the table');
  await untilHealthy(stage, 120);
  const { cfha, region } = stage;
  for (const [host, ...argv] of [
    [primary, 'cfha', 'standby', primary],
    [primary, 'cfha', 'switchover', '--at', '02:00'],
    ['admin', cfha, 'update', region.path, '--plan'],
    ['admin', cfha, 'bootstrap', withAsyncMode(stage).region.path, '--plan'],
    ['admin', cfha, 'verify', region.path, '--only', 'switchover'],
  ] as const) {
    const { stdout, stderr } = await stage.on(host, argv);
    expectTablesNamed(argv.join(' '), stdout + stderr);
  }
  for (const [host, ...argv] of [
    [standby, 'cfha', 'switchover'],
    [primary, 'cfha', 'standby', primary],
    ['admin', cfha, 'stop', region.path],
    ['admin', cfha, 'update', region.path],
    ['admin', cfha, 'apply', withAsyncMode(stage).region.path, '--restart'],
  ] as const) {
    const { code, stdout, stderr } = await stage.on(host, [...argv, '--yes']);
    expect(code === 2 && (stdout + stderr).includes('--accept-loss'), `${argv.join(' ')}: ${code}\n${stdout}${stderr}`);
  }
  expect((await sql(stage, primary, 'table sessions')).trim() === '1', '--yes alone has emptied the table');
  const first = await stage.must(standby, ['cfha', 'switchover', '--accept-loss', '--yes']);
  stage.say(first);
  expectTablesNamed('cfha switchover', first);
  await untilHealthy(stage, 120);
  const second = await stage.must(standby, ['cfha', 'switchover', '--yes']);
  expect(second.includes('no data is lost') && !second.includes('unlogged'), `with empty tables:\n${second}`);
  await sql(stage, primary, 'drop database \\"a=b c\\" (force)');
  await sql(stage, primary, 'drop table sessions, unused');
  await untilHealthy(stage, 120);
}

const common = { level: 'full', ends: 'as it began' } as const;

export const plannedChangeCases: readonly RegionCase[] = [
  {
    ...common,
    name: 'planned: pcs cluster stop --all under reconnecting and silent clients',
    play: (stage) => expectNoFailure(stage, 'stop --all', () => stopAll(stage)),
  },
  {
    ...common,
    name: 'planned: from sync to async and back',
    play: (stage) => expectNoFailure(stage, 'two changes of the mode', () => changeModes(stage)),
  },
  {
    ...common,
    name: 'planned: each command that moves the primary names the unlogged tables, and needs --accept-loss',
    labels: ['data-safety'],
    play: nameUnloggedTables,
  },
];
