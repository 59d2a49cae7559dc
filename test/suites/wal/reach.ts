// What a restore can reach: after a clone, a promotion, a recovery by hand, and while the archiver stands still.
import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createServerChecker } from '../../../status/serve/watch.ts';
import { cloneLabel } from '../../../lib/postgres/data/base-backup.ts';
import { healthRole, healthRoleSql } from '../../../lib/postgres/server/health-role.ts';
import { findServerWarnings } from '../../../status/judge/servers/warnings.ts';
import type { WalStatus } from '../../../backup/wal/status.ts';
import { endCluster, makeCluster } from '../../harness/agent/cluster.ts';
import { configure, transition } from '../../harness/agent/scenario.ts';
import {
  must as runAsPostgres,
  port,
  promote,
  sql,
  start,
  stop,
  type Instance,
} from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { backup, fill, must, primary, rows, segmentsIn, server, untilArchived, wal, type Site } from './site.ts';

async function expectStatus(site: Site, one: Instance, code: number): Promise<WalStatus> {
  const said = await wal(site, ['status', '--json', '--data', one.data]);
  expect(said.code === code, `cfha wal status exits with ${said.code}: ${said.out}${said.err}`);
  return JSON.parse(said.out) as WalStatus;
}

/** Makes the files of a directory older. */
function backdate(directory: string, ms: number): void {
  const then = new Date(Date.now() - ms);
  for (const name of readdirSync(directory)) utimesSync(join(directory, name), then, then);
}

async function recover(site: Site, base: string, settings = ''): Promise<Instance> {
  const one = await server(site, 'recovered', { name: '', folder: '', data: base, rig: site.rig });
  appendFileSync(join(one.data, 'postgresql.conf'), `recovery_target_action = promote\n${settings}\n`);
  writeFileSync(join(one.data, 'recovery.signal'), '');
  await start(one);
  await waitUntil(
    'the recovery ends',
    async () => (await sql(one, 'select where not pg_is_in_recovery()')).length > 0,
    20,
  );
  return one;
}

async function pruneBesideClones(site: Site): Promise<void> {
  const [one, base] = [await primary(site), join(site.root, 'base')];
  rmSync(join(site.archive, 'cfha-labelled-since')); // as in the archive of an earlier version
  await backup(one, base);
  await fill(one, 2);
  await backup(one, join(site.root, 'unlabelled-clone'));
  await runAsPostgres(site.rig, [
    'pg_basebackup',
    '-N',
    '-cfast',
    '-h',
    one.folder,
    '-l',
    cloneLabel,
    '-D',
    join(site.root, 'clone'),
  ]);
  await fill(one, 2, 3);
  await untilArchived(one);
  await sql(one, 'checkpoint');
  for (const [n, name] of readdirSync(site.archive).sort().entries())
    utimesSync(join(site.archive, name), 1e9 + n, 1e9 + n);
  await must(site, ['prune', '--data', one.data]);
  const said = await must(site, ['prune', '--data', one.data]);
  expect(said.includes('may be a standby’s clone'), said);
  await stop(one, 'immediate');
  expect((await rows(await recover(site, base))) === 4, 'the backup has lost its WAL');
}

async function recoverToBeforeFailover(site: Site): Promise<void> {
  const [one, base] = [await primary(site), join(site.root, 'base')];
  await backup(one, base);
  await fill(one, 1);
  await sql(one, "select pg_create_restore_point('before')");
  await fill(one, 3, 2);
  await stop(one, 'fast');
  writeFileSync(join(one.data, 'standby.signal'), '');
  await start(one);
  await promote(one);
  await backup(one, join(site.root, 'abandoned'));
  await stop(one, 'fast');
  const two = await recover(site, base, 'recovery_target_name = before');
  await fill(two, 3, 10);
  await untilArchived(two);
  const { timeline, backups, cutOff } = await expectStatus(site, two, 0);
  expect([timeline, backups.length, cutOff.length].join() === '3,1,1', JSON.stringify({ timeline, backups, cutOff }));
  // The abandoned part of timeline 1 has a segment at this position too.
  rmSync(join(site.archive, segmentsIn(site.archive).filter((name) => name.startsWith('00000003'))[1] ?? ''));
  const cut = await expectStatus(site, two, 3);
  expect(cut.gaps.length === 1 && cut.backups.length === 0, JSON.stringify(cut));
}

async function setArchiveCommand(one: Instance, command: string): Promise<void> {
  await sql(one, `alter system set archive_command = '${command}'`);
  await stop(one, 'fast');
  await start(one);
}

async function listWarningsOfHealthRole(one: Instance): Promise<string> {
  const target = { host: one.folder, port, user: healthRole, database: 'postgres', as: one.rig.owner };
  const checker = createServerChecker({
    target,
    gate: () => Promise.resolve(true),
    limitMs: 60_000,
    freshMs: 0,
    testWriteValidMs: 0,
  });
  const { state } = await checker.find().finally(checker.end);
  return state === undefined
    ? 'no answer'
    : findServerWarnings(state, 'db1')
        .map(({ code }) => code)
        .join();
}

async function stallArchiver(site: Site): Promise<void> {
  const one = await primary(site);
  await sql(one, healthRoleSql);
  await setArchiveCommand(one, 'no-such-program');
  await expectStatus(site, one, 0);
  await fill(one, 1);
  backdate(join(one.data, 'pg_wal/archive_status'), 600_000);
  expect(/has waited \d+ s/.test((await expectStatus(site, one, 3)).todo.join()), 'the wait is not named');
  expect((await listWarningsOfHealthRole(one)) === 'ARCHIVE_FAILING', 'cfha serve has no warning');
  await sql(one, `revoke execute on function pg_ls_archive_statusdir() from ${healthRole}`);
  expect((await listWarningsOfHealthRole(one)) === '', 'the role of an earlier version cannot read the state');
  await setArchiveCommand(one, 'true');
  await untilArchived(one);
  const isNamed = async () => (await wal(site, ['status', '--data', one.data])).out.includes('lacks that segment');
  await waitUntil('the lost segment is named', isNamed, 20);
}

async function promoteByAgent({ rig, root, archive }: Site): Promise<void> {
  mkdirSync(join(root, 'pair'));
  const pair = await makeCluster(rig, join(root, 'pair'), {});
  try {
    await pair.does(configure('n1', 'archive_mode = on'), configure('n1', `archive_command = 'cp %p ${archive}/%f'`));
    await pair.replicates();
    await pair.must(0, ...transition('demote', 'n1'), ...transition('stop', 'n1'), ...transition('promote', 'n2'));
    await waitUntil(
      'a segment of timeline 2 is archived',
      () => segmentsIn(archive).some((name) => name.startsWith('00000002')),
      20,
    );
    expect(existsSync(join(archive, '00000002.history')), 'the history is not archived');
  } finally {
    await endCluster(pair);
  }
}

export const reachCases: readonly Case<Site>[] = [
  {
    level: 'release',
    name: 'prune keeps the WAL of a backup that clones with and without a label follow',
    play: pruneBesideClones,
  },
  {
    level: 'release',
    name: 'after a recovery to before a failover, archiving continues, and status follows the new history',
    play: recoverToBeforeFailover,
  },
  { level: 'release', name: 'an archive_command that is missing, or stores nothing, is reported', play: stallArchiver },
  {
    level: 'release',
    name: 'the agent’s promotion gets the first segment of its timeline archived without a write',
    play: promoteByAgent,
  },
];
