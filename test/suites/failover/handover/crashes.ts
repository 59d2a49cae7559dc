// Crashes of a primary whose last commits have not left it.
import assert from 'node:assert/strict';
import { findPrimary } from '../../../harness/bootstrap/members.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { waitForPrimary } from '../../../harness/region/until.ts';
import { shell } from '../../../harness/region/words.ts';
import { expectNoLoss } from '../../../harness/region/writing.ts';
import { awaitLossLine, expectEqualData, type Scene } from './region.ts';
import { waitUntil } from '../../../harness/waiting.ts';

const marks = 'insert into marks default values;\n'.repeat(5);
const addBallast = (megabytes: number): string =>
  `insert into ballast select repeat('x', 1000) from generate_series(1, ${megabytes * 1000});`;

/** What the primary writes while it sends nothing. */
const tails: Readonly<Record<string, string>> = {
  'five commits': marks,
  'three segments': addBallast(40) + marks,
  'a switch of segments at the end': `${marks} select pg_switch_wal();`,
  'two switches, and commits after them': `${marks} select pg_switch_wal(); ${marks} select pg_switch_wal(); ${marks}`,
  'a checkpoint': `${addBallast(2)} checkpoint; ${marks}`,
};

const ends: Readonly<Record<string, string>> = {
  'the postmaster is killed': 'kill -KILL $postmaster',
  'all processes are killed': 'pkill -KILL -x postgres',
  'the postmaster quits': 'kill -QUIT $postmaster',
  'the postmaster freezes': 'kill -STOP $postmaster',
};

/** `staysPrimary`: the crashed server is to start again. */
type Crash = Readonly<{ tail: string; end: string; before?: string; staysPrimary?: boolean }>;
type Outcome = Readonly<{ lost: number; log: string; isRewound: boolean }>;

const readAgentLog = (stage: Stage, node: string, since: string): Promise<string> =>
  shell(
    stage,
    node,
    `tail -c +${since} /var/log/pacemaker/pacemaker.log | grep -E 'WAL_(NOT_)?FETCHED|REWINDING|UNLOCKED' || :`,
  );

async function crash(stage: Stage, { tail, end, before = '', staysPrimary = false }: Crash): Promise<Outcome> {
  const primary = await findPrimary(stage);
  const standby = stage.otherThan(primary);
  await awaitLossLine(stage, standby, /fetches that WAL/);
  const sizes = await Promise.all(
    stage.nodes.map((node) => shell(stage, node, 'wc -c </var/log/pacemaker/pacemaker.log')),
  );
  const script = `cd /; ask() { runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 vmdb_production "$@"; }
postmaster=$(head -n1 ${stage.paths.data}/postmaster.pid)
${before}
kill -STOP $(ask -c 'select pid from pg_stat_replication')
ask >/dev/null <<'SQL'
${tail}
SQL
ask -c 'select count(*) from marks'
${end}`;
  const acknowledged = Number(await shell(stage, primary, script));
  const next = staysPrimary ? primary : standby;
  const hasServer = async () =>
    (await stage.on(next, ['sh', '-c', `cd /; runuser -u postgres -- psql -XAtc 'select pg_is_in_recovery()'`]))
      .stdout === 'f\n';
  await waitUntil(`${next} takes writes`, hasServer, 300);
  await waitForPrimary(stage, next);
  const lost = acknowledged - Number(await sqlOn(stage, next, 'select count(*) from marks'));
  // After failures in a row, the watcher would wait ever longer.
  await shell(stage, standby, 'crm_resource --cleanup --resource=postgresql-clone');
  await untilHealthy(stage, 400);
  await expectEqualData(stage, next);
  const logs = await Promise.all(stage.nodes.map((node, n) => readAgentLog(stage, node, sizes[n]?.trim() ?? '')));
  return { lost, log: logs.join(''), isRewound: logs.join('').includes('REWINDING') };
}

/** Each of the five tails meets each of the four ends. */
export async function loseNothing({ stage }: Scene): Promise<void> {
  await expectNoLoss(stage, 'twenty crashes', async () => {
    for (const [how, end] of Object.entries(ends))
      for (const [what, tail] of Object.entries(tails)) {
        const { lost, log, isRewound } = await crash(stage, { tail, end });
        const bytes = Number(/of which (\d+) bytes had not been sent/.exec(log)?.[1]);
        stage.say(`     ${how} after ${what}: ${bytes} bytes fetched, ${lost} commits lost`);
        // A finished segment may have reached the standby through the archive.
        assert((tail.endsWith('pg_switch_wal();') ? bytes >= 0 : bytes > 0) && lost === 0 && !isRewound, log);
      }
  });
}

const drop = (match: string): string =>
  `nft 'add table inet tail; add chain inet tail out { type filter hook output priority -300; }; add rule inet tail out ${match}'`;
const reopen = 'nft delete table inet tail';

/** For each step of the handover, how it is cut off on the primary, and how that is undone. */
const cuts: Readonly<Record<string, readonly [string, string]>> = {
  'the connection is refused': ['systemctl stop cfha-watcher', 'systemctl start cfha-watcher'],
  'the connection gets no answer': [drop('tcp sport 5404 drop'), reopen],
  'the handshake gets no answer': [drop('tcp sport 5404 tcp flags & syn == 0 drop'), reopen],
  'the transfer stalls': [drop('tcp sport 5404 quota over 4 mbytes drop'), reopen],
  'the transfer is reset': [drop('tcp sport 5404 quota over 4 mbytes reject with tcp reset'), reopen],
};

export async function cutHandover({ stage, folder }: Scene): Promise<void> {
  folder.set({ 'cluster.wal_fetch_timeout': 3 });
  await folder.expectExit(0, 'apply region.yaml --yes');
  for (const [what, [before, undo]] of Object.entries(cuts)) {
    const primary = await findPrimary(stage);
    const { lost, log, isRewound } = await crash(stage, {
      // Finished segments may arrive through the archive, so the last one alone exceeds the quota.
      tail: `${addBallast(24)} select pg_switch_wal(); ${addBallast(8)} ${marks}`,
      end: 'kill -KILL $postmaster',
      before,
      staysPrimary: true,
    });
    stage.say(`     ${what}: ${/without the WAL of \w+: (.*?)(?: \]|$)/m.exec(log)?.[1] ?? log}`);
    assert(log.includes('WAL_NOT_FETCHED') && lost === 0 && !isRewound, log);
    await shell(stage, primary, undo);
  }
  const primary = await findPrimary(stage);
  await shell(stage, primary, drop('tcp sport 5404 drop'));
  await awaitLossLine(stage, primary, new RegExp(`cannot fetch WAL from ${primary} at 5404/tcp \\(no answer\\)`));
  await shell(stage, primary, reopen);
  await awaitLossLine(stage, primary, /fetches that WAL/);
}

/** The transfer takes four times `cluster.wal_fetch_timeout`. */
export async function fetchSlowly({ stage, folder }: Scene): Promise<void> {
  folder.set({ 'cluster.wal_fetch_timeout': 3 });
  await folder.expectExit(0, 'apply region.yaml --yes');
  const primary = await findPrimary(stage);
  const before = drop('tcp sport 5404 limit rate over 1 mbytes/second drop');
  const { lost, log, isRewound } = await crash(stage, {
    tail: addBallast(12) + marks,
    end: 'kill -KILL $postmaster',
    before,
  });
  await shell(stage, primary, reopen);
  assert(log.includes('WAL_FETCHED') && lost === 0 && !isRewound, log);
}
