// `cfha sites migrate` on a pair that runs the reference's scripts. Each case begins and ends with a pair that cfha
// runs.
import {
  data,
  gtm,
  service,
  sites,
  statusOf,
  untilServing,
  untilStandby,
  type Pair,
  type SiteNode,
} from '../../../harness/sites/pair.ts';
import {
  cfha,
  operate,
  cutLine,
  failBack,
  isRefused,
  mendLine,
  serves,
  stopServer,
} from '../../../harness/sites/tell.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { sleep } from '../../../harness/testbed/processes.ts';
import { expect, staysWhile, waitUntil } from '../../../harness/waiting.ts';
import type { Case } from '../cases.ts';
import {
  countScriptChecks,
  describeSites,
  layOutScripts,
  removeScripts,
  scriptLock,
  untilScriptsCheck,
} from './scripts.ts';

const migrate = (pair: Pair, options = ''): Promise<string> => cfha(pair, 'db2', `migrate --yes ${options}`);
const holds = async (pair: Pair, node: string, test: string): Promise<boolean> =>
  (await pair.on(node, ['sh', '-c', test])).code === 0;
const isReachable = (pair: Pair, node: SiteNode) => holds(pair, gtm, `nc -z -w 2 ${addressOf(node)} 5432`);

/** What an administrator does before the migration. */
async function prepare(pair: Pair): Promise<void> {
  for (const node of pair.testbed.nodes())
    await pair.sh(
      node,
      sites.some((site) => site === node)
        ? `iptables -I INPUT -p tcp --dport 5480 -j ACCEPT; echo 'gate: { firewall: iptables }' >>/etc/cfha/global.yaml`
        : 'cfha sites install',
    );
}

const writeStartConf = (pair: Pair, value: 'auto' | 'manual') =>
  pair.sh('db1', `echo ${value} >/etc/postgresql/15/main/start.conf; systemctl daemon-reload`);

async function expectRefusals(pair: Pair): Promise<void> {
  await writeStartConf(pair, 'auto');
  const before = await describeSites(pair);
  const imported = await pair.sh('db2', 'cfha sites import');
  for (const line of ['read: /var/lib/postgresql/archive-of-other', 'firewall: iptables'])
    expect(imported.includes(line), imported);
  await isRefused(pair, { node: 'db2', call: 'cfha sites install', code: 2, says: 'Run cfha sites migrate' });
  await isRefused(pair, { node: 'db1', call: 'cfha sites migrate --yes', code: 2, says: 'run the command on db2' });
  const { code, stdout } = await pair.on('db2', ['cfha', 'sites', 'migrate', '--yes'], { timeoutMs: 120_000 });
  for (const problem of [
    'too few witnesses answer',
    'blocks port 5480 of db1',
    'db2: iptables blocks port 5432',
    'db1: Debian starts',
  ])
    expect(code === 2 && stdout.includes(problem), `exit code ${code}, without "${problem}": ${stdout}`);
  expect((await describeSites(pair)) === before, 'a refusal has changed something');
  await writeStartConf(pair, 'manual');
}

/** Keeps a script running until the unit test-hold stops. A migration waits for that script in its first step. */
async function holdScript(pair: Pair): Promise<void> {
  await pair.sh('db2', `systemd-run -q --collect --unit test-hold flock ${scriptLock} sleep 600`);
  const isHeld = () =>
    holds(pair, 'db2', `pgrep -f '^flock ${scriptLock} true' && sleep 1 && pgrep -f '^flock ${scriptLock} true'`);
  await waitUntil('a script waits', isHeld, 30);
}

const untilScriptsSetAside = (pair: Pair) =>
  waitUntil('the scripts are set aside', () => holds(pair, 'db2', '! test -e /usr/libexec/pgsql-replication.sh'), 60);

/**
 * A script that has started before the migration could still promote the second site, so cfha must not start before
 * that script ends.
 */
async function migrateWhileScriptRuns(pair: Pair): Promise<void> {
  await holdScript(pair);
  const hold = async (): Promise<void> => {
    await untilScriptsSetAside(pair);
    await staysWhile(
      'cfha waits',
      () => holds(pair, 'db1', '! nft list table inet cfha_global'),
      () => sleep(6000),
    );
    await pair.sh('db2', 'systemctl stop test-hold');
  };
  const [printed] = await Promise.all([migrate(pair), hold()]);
  pair.say(printed);
}

/**
 * Kills a migration while the first site installs cfha. The next run must wait for that step, and then take only the
 * last one.
 */
async function migrateWithInterruption(pair: Pair): Promise<void> {
  // Without a majority of the witnesses, the step of the first site cannot end.
  const setVoters = (verb: string) =>
    Promise.all(['db4', 'db5'].map((node) => pair.sh(node, `systemctl ${verb} cfha-global-keeper`)));
  await holdScript(pair);
  await pair.sh('db2', 'systemd-run -q --collect --unit test-migrate cfha sites migrate --yes');
  await untilScriptsSetAside(pair);
  await setVoters('stop');
  await pair.sh('db2', 'systemctl stop test-hold');
  await waitUntil('the first site has a gate', () => holds(pair, 'db1', 'nft list table inet cfha_global'), 60);
  await pair.sh('db2', 'systemctl kill -s KILL test-migrate');
  await isRefused(pair, {
    node: 'db2',
    call: 'sleep 1; cfha sites migrate --release --yes',
    code: 1,
    says: 'is running: wait',
  });
  expect(await isReachable(pair, 'db1'), 'the interruption has closed the port of the first site');
  await setVoters('start');
  await waitUntil('the step has ended', () => holds(pair, 'db2', 'cfha sites migrate --plan'), 60);
  const printed = await migrate(pair);
  expect(printed.includes('Step 1 of 1: install on db2'), printed);
}

/** The scripts would promote the second site after two failed checks, two seconds into this cut. */
async function expectScriptsInactive(pair: Pair): Promise<void> {
  const checks = await countScriptChecks(pair);
  await cutLine(pair, { node: 'db1', to: addressOf('db2'), how: 'unreachable' });
  await staysWhile('the first site serves', serves(pair, 'db1'), () => sleep(10_000));
  await mendLine(pair, 'db1');
  expect((await statusOf(pair, 'db2'))?.here.server === 'standby', 'the second site was promoted');
  expect((await countScriptChecks(pair)) === checks, 'the old check-promote has run');
  await untilStandby(pair, 'db2');
  for (const node of sites) {
    const active = await pair.sh(
      node,
      `find /usr/sbin /usr/libexec /etc/cron.daily /etc/logrotate.d -type f -name 'pgsql-*[!~]'
       grep -H '^[^#]*pgsql-' /etc/rc.local /etc/cron.d/* || true
       rm -f /run/rc-local-ended; /etc/rc.local; test -e /run/rc-local-ended`,
    );
    expect(active === '', `${node} still has: ${active}`);
  }
}

async function expectArchiving(pair: Pair): Promise<void> {
  const name = await pair.sh('db1', `runuser -u postgres -- psql -XAtc 'select pg_walfile_name(pg_switch_wal())'`);
  await waitUntil('the WAL is archived', () => holds(pair, 'db1', `test -e /var/lib/postgresql/archive/${name}`), 90);
}

async function expectNothingToDo(pair: Pair, options = ''): Promise<void> {
  const before = await describeSites(pair);
  const printed = await migrate(pair, options);
  expect(printed === 'Nothing to do.\n' && (await describeSites(pair)) === before, `a second run: ${printed}`);
}

export const migrations: readonly Case[] = [
  {
    name: 'out of the reference’s scripts, back, and out again',
    level: 'full',
    gap: 5,
    lossless: true,
    openings: { db1: 1, db2: 0 },
    manualSteps: 'migrate, --release, migrate',
    play: async (pair) => {
      await layOutScripts(pair);
      await expectRefusals(pair);
      await prepare(pair);
      const before = await describeSites(pair);
      const { steps } = JSON.parse(await migrate(pair, '--plan --json')) as { steps: unknown[] };
      expect(steps.length === 4 && (await describeSites(pair)) === before, '--plan has four steps, and takes none');
      await migrateWhileScriptRuns(pair);
      await expectScriptsInactive(pair);
      await expectArchiving(pair);
      await expectNothingToDo(pair);
      pair.say(await migrate(pair, '--release'));
      const after = await describeSites(pair);
      expect(after === before, `before the migration:\n${before}\nafter the release:\n${after}`);
      await untilScriptsCheck(pair);
      await expectArchiving(pair);
      await expectNothingToDo(pair, '--release');
      await migrate(pair);
      await removeScripts(pair);
    },
  },
  {
    name: 'cfha fails over after a killed and continued migration, and the scripts do after a release',
    level: 'full',
    lossless: false,
    manualSteps: 'migrate, rejoin, switchover, --release',
    play: async (pair) => {
      await layOutScripts(pair);
      await prepare(pair);
      await pair.sh('db1', `systemctl --quiet enable ${service}`);
      await migrateWithInterruption(pair);
      await pair.sh('db1', `test "$(systemctl is-enabled ${service})" = disabled`);
      await stopServer(pair, 'db1');
      await untilServing(pair, 'db2');
      expect(await isReachable(pair, 'db2'), 'iptables blocks the clients of the second site');
      await isRefused(pair, {
        node: 'db2',
        call: 'cfha sites migrate --release --yes',
        code: 2,
        says: 'fail back first',
      });
      await failBack(pair);
      await migrate(pair, '--release');
      expect(!(await isReachable(pair, 'db2')), 'clients reach the standby');
      await stopServer(pair, 'db1');
      const isPromoted = async () =>
        (await holds(pair, 'db2', `! test -e ${data}/standby.signal`)) && isReachable(pair, 'db2');
      await waitUntil('the scripts promote the second site', isPromoted, 60);
      await stopServer(pair, 'db2');
      await removeScripts(pair);
      for (const node of sites) await cfha(pair, node, 'install');
      await pair.sh('db1', `systemctl start ${service}`);
      await untilServing(pair, 'db1');
      await operate(pair, 'db2', 'rejoin db2 --accept-loss --yes');
      await untilStandby(pair, 'db2');
    },
  },
];
