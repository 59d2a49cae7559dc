// A region is built while its old server works, and takes over by cfha cutover.
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { goBackCommand, openReadOnlyCommand } from '../../../../bootstrap/source/shutdown/bar.ts';
import { exitCode } from '../../../harness/testbed/processes.ts';
import { expectCfha, limitSlots, moveWhileWriting, withOldServer } from '../../../harness/move/old-server.ts';
import type { OldServer } from '../../../harness/move/old-server.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { untilHealthy, withRegionFile } from '../../../harness/region/stage.ts';
import { onTestbed, type RegionCase } from '../../../harness/suite/on-testbed.ts';
import { runSuite } from '../../../harness/suite/suite.ts';
import { adminAddress } from '../../../harness/testbed/layout.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { untidyMoves } from './untidy.ts';

const countSlots = ({ sql }: OldServer): Promise<string> => sql('SELECT count(*) FROM pg_replication_slots');

function expectText(output: string, pattern: RegExp): void {
  expect(pattern.test(output), `no ${String(pattern)} in:\n${output}`);
}

const inDataDirectory = ({ stage, data, asPostgres }: OldServer, command: string) =>
  stage.must('admin', asPostgres('env', '-C', data, 'sh', '-c', command));

async function breakAndMendStream(old: OldServer): Promise<void> {
  const { stage } = old;
  await stage.must('db2', ['systemctl', 'stop', 'cfha-follower']);
  expectText(await expectCfha(stage, 4, 'status'), /db1 streams.*\n.*db2 does not stream, and the old server keeps/);
  expectText(await expectCfha(stage, 2, 'cutover', '--yes'), /MOVE_REFUSED.*db2 does not stream/);
  await expectCfha(stage, 0, 'bootstrap');
  expectText(await expectCfha(stage, 4, 'status'), /db2 streams.*\nTo do: move the clients/);
}

async function followAndMove(old: OldServer): Promise<void> {
  const { stage } = old;
  expectText(await expectCfha(stage, 2, 'bootstrap'), /SLOTS_UNLIMITED/);
  await limitSlots(old);
  const seconds = await moveWhileWriting(old, async () => {
    await expectCfha(stage, 0, 'bootstrap');
    await expectCfha(stage, 0, 'cutover', '--abort', '--yes');
    expect((await countSlots(old)) === '0', 'a slot is left');
    await expectCfha(stage, 0, 'remove', '--confirm', 'dc1', '--yes');
    expect((await stage.on('db1', ['test', '-e', '/etc/corosync/corosync.conf'])).code === 1, 'the cluster is left');
    await expectCfha(stage, 0, 'bootstrap');
    await breakAndMendStream(old);
    await expectCfha(stage, 0, 'cutover', '--plan');
    expectText(
      await expectCfha(stage, 0, 'cutover', '--rehearse'),
      /no difference but the accepted ones\. Expected downtime/,
    );
    expect(await old.isWritable(), 'the plan has stopped the old server');
    expectText(await expectCfha(stage, 0, 'cutover', '--yes'), /Clients may start now[^]*that the region is healthy/);
  });
  stage.say(`     the client waited ${seconds.toFixed(1)} s`);
  expect(
    !(await old.start().then(
      () => true,
      () => false,
    )),
    'the old server has started',
  );
  await inDataDirectory(old, openReadOnlyCommand);
  await old.start();
  expect(!(await old.isWritable()), 'the old server has started as a primary');
  await expectCfha(stage, 0, 'bootstrap', '--check');
  expectText(await expectCfha(stage, 2, 'cutover', '--abort', '--yes'), /has taken over already/);
}

/** The commands before the shutdown change only a copy of the CIB, and those after its push are bootstrap's own. */
function isNewStep(step: string, seen: ReadonlySet<string>): boolean {
  const isInside = seen.size > 0 ? !seen.has('db1: remove both CIB files') : step.includes('write the buffers');
  const isHarmless =
    /change the copy|(save|copy|keep|remove) the .*CIB|private file|rehearsal|its directory|order of text/.test(step);
  const isOfSettings = /(access rules|settings) of the source|cfha\.conf|pg_hba\.conf/.test(step);
  return isInside && !seen.has(step) && !isHarmless && !isOfSettings;
}

/**
 * Kills the cutover after the first command that no earlier run has executed. Obeys a run that wants to see the old server.
 * Returns null until the cutover is complete.
 */
async function killAfterNewStep(old: OldServer, seen: Set<string>, isDue = isNewStep): Promise<number | null> {
  const { stage } = old;
  const argv = [stage.cfha, 'cutover', stage.region.path, '--yes', '--json'];
  const child = stage.testbed.start('admin', argv, { stdio: ['ignore', 'pipe', 'inherit'] });
  const lines: string[] = [];
  if (child.stdout)
    createInterface({ input: child.stdout }).on('line', (line) => {
      lines.push(line);
      const { event, on = '', says = '' } = JSON.parse(line) as Record<string, string | undefined>;
      const step = `${on}: ${says}`;
      if (event !== 'command' || child.killed || !isDue(step, seen)) return;
      seen.add(step);
      stage.say(`     killed after ${step}`);
      child.kill('SIGKILL');
    });
  const code = await exitCode(child);
  const opening = /SOURCE_UNSEEN.*Run `(.*?)` in its data directory, and start it/.exec(lines.join('\n'))?.[1];
  if (code === 2 && opening !== undefined) {
    await waitUntil('the old server is down', () => Promise.resolve(!existsSync(`${old.data}/postmaster.pid`)), 60);
    await inDataDirectory(old, opening);
    await old.start();
    return null;
  }
  expect(child.killed || code === 0, `cutover: exit code ${code}\n${lines.slice(-8).join('\n')}`);
  return child.killed ? null : code;
}

async function expectAtMostOneWritable(old: OldServer): Promise<void> {
  // Also a server that has only a private socket counts.
  const listPrimaries =
    'for data in /var/lib/postgresql/15/*/; do [ -e $data/postmaster.pid ] && [ ! -e $data/standby.signal ] && echo $data; done';
  const nodes = await Promise.all(old.stage.nodes.map((node) => old.stage.on(node, ['sh', '-c', listPrimaries])));
  const count = nodes.filter(({ stdout }) => stdout !== '').length + Number(await old.isWritable());
  expect(count <= 1, `${count} servers are writable`);
}

async function moveWithKills(old: OldServer): Promise<void> {
  const { stage } = old;
  await limitSlots(old);
  const seen = new Set<string>();
  await moveWhileWriting(old, async () => {
    await expectCfha(stage, 0, 'bootstrap');
    while ((await killAfterNewStep(old, seen)) === null) await expectAtMostOneWritable(old);
  });
  expect(seen.has(`db1: shut down ${adminAddress}`) && seen.size >= 12, `only these kills: ${[...seen].join('; ')}`);
  await untilHealthy(stage, 60);
  await expectCfha(stage, 0, 'bootstrap', '--check');
}

/** After a killed cutover the administrator goes back, clients write, and the old server is shut down again. */
async function continueAfterGoingBack(old: OldServer): Promise<void> {
  const { stage } = old;
  await limitSlots(old);
  await expectCfha(stage, 0, 'bootstrap');
  await killAfterNewStep(old, new Set(), (step) => step.includes('wait for the last record'));
  await waitUntil('the old server is down', () => Promise.resolve(!existsSync(`${old.data}/postmaster.pid`)), 60);
  await inDataDirectory(old, goBackCommand);
  await old.start();
  await old.sql('INSERT INTO moved DEFAULT VALUES');
  await old.run('pg_ctl', '-D', old.data, 'stop');
  expectText(await expectCfha(stage, 2, 'cutover', '--yes'), /SOURCE_UNSEEN/);
  await inDataDirectory(old, 'touch standby.signal');
  await old.start();
  expectText(await expectCfha(stage, 2, 'cutover', '--yes', '--accept', 'SOURCE_UNSEEN'), /has been a primary since/);
  await inDataDirectory(old, goBackCommand);
  await old.run('pg_ctl', '-D', old.data, '-l', `${old.data}.log`, 'restart');
  await expectCfha(stage, 0, 'cutover', '--abort', '--yes');
  expect((await countSlots(old)) === '0', 'a slot is left');
  await expectCfha(stage, 0, 'remove', '--confirm', 'dc1', '--yes');
}

async function prepareAndDump(old: OldServer): Promise<void> {
  const text = old.stage.region.text.replace('clone:', 'dump:').replace('follow: true', 'stop: true');
  const stage = withRegionFile(old.stage, 'move.yaml', text);
  expectText(await expectCfha(stage, 0, 'bootstrap', '--prepare'), /only the data are missing/);
  await old.sql('INSERT INTO moved SELECT gen_random_uuid() FROM generate_series(1, 7)');
  const output = await expectCfha(stage, 0, 'bootstrap');
  expectText(output, /Clients may start now/);
  expect(!(await old.isWritable()), 'the old server still takes writes');
  expect(!/Corosync|pcsd/.test(output), 'the cluster was built during the downtime');
  const hasRows = async (): Promise<boolean> => (await sqlOn(stage, 'db2', 'SELECT count(*) FROM moved')) === '7';
  await waitUntil('the standby has the rows', hasRows, 30);
}

const buildCase = (
  name: string,
  play: (old: OldServer) => Promise<void>,
  more: Partial<RegionCase> = {},
): RegionCase => ({
  name,
  level: 'full',
  from: 'bare',
  play: (stage) => withOldServer(stage, play),
  ...more,
});

await runSuite({
  cases: [
    buildCase('follow: a move is given up, started again, survives a broken stream, and loses no row', followAndMove, {
      mode: 'sync',
      level: 'release',
      covers: ['cutover', 'cutover --plan', 'cutover --abort', 'cutover --rehearse'],
    }),
    buildCase(
      'killed: after a kill at each step, at most one server is writable, and the cutover continues',
      moveWithKills,
    ),
    buildCase('going back: a cutover does not continue once the old server has written', continueAfterGoingBack),
    ...untidyMoves.map(({ name, play }): RegionCase => ({
      name: `untidy: ${name}`,
      level: 'full',
      from: 'bare',
      play,
    })),
    buildCase('prepare: the cluster is formed before a dump, and only the copy is downtime', prepareAndDump),
  ],
  labels: ['data-safety'],
  play: onTestbed({ name: 'cutover' }),
});
