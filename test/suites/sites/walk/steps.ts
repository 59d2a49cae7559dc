// Each command that changes the data or the roles of a pair, on two sites and one witness. No step judges a duration.
import { passfilePath } from '../../../../sites/bootstrap/paths.ts';
import { expectPlanOnHosts } from '../../../harness/region/node-contents.ts';
import { archive, home, mirror } from '../../../harness/sites/mirror.ts';
import { clientPassfile, data, gtm, sites, trust, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { stopServer, untilBootCheckRefuses } from '../../../harness/sites/tell.ts';
import type { Step } from '../../../harness/suite/chain.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { expect, untilFits } from '../../../harness/waiting.ts';
import { editConfig } from '../bootstrap/built-pair.ts';
import { ask, expectRun, writeSitesFile } from '../bootstrap/stage.ts';
import { describeSites, replaceCfhaWithScripts, untilScriptsCheck } from '../migration/scripts.ts';
import { copyConfig, nothingLeft } from '../verified.ts';
import { addAbandonedRow, addRow, expectClosed, expectPrimary } from './rows.ts';

const slowly = { timeoutMs: 900_000 };
const passfile = passfilePath({ home });

/** Runs `cfha sites COMMAND`, which must succeed. Returns its output. */
async function run(pair: Pair, node: string, command: string): Promise<string> {
  const isPlainVerb = /^(switchover|failover|rejoin|verify)\b/.test(command);
  const line = isPlainVerb ? `cfha ${command}` : `cfha sites ${command}`;
  const printed = await pair.sh(node, `${line} 2>&1`, slowly);
  pair.say(`${node}$ ${line}\n${printed}`);
  return printed;
}

function expectPlan(pair: Pair, node: string, [command, says]: readonly [string, RegExp]): Promise<void> {
  return expectPlanOnHosts(pair, says, () => run(pair, node, `${command} --plan --yes`));
}

async function untilSucceeds(pair: Pair, node: string, script: string): Promise<string> {
  const attempt = () => pair.on(node, ['sh', '-c', script], slowly);
  return (await untilFits(`${node}: ${script}`, attempt, ({ code }) => code === 0)).stdout;
}

/** A site that finds a later primary stops its server. */
const untilStopped = (pair: Pair, node: SiteNode) => untilSucceeds(pair, node, `test ! -e ${data}/postmaster.pid`);

async function rewind(pair: Pair, node: SiteNode): Promise<void> {
  const kept = /Rewinding to .* is preserved in (\S+)/.exec(
    await run(pair, node, `rejoin ${node} --accept-loss --yes`),
  )?.[1];
  expect(kept !== undefined, `${node} was not rewound`);
  await pair.sh(node, `ls ${kept}/0*`);
}

/** Completes a WAL segment on db1. Returns its path in the archive, as soon as it is there. */
async function archiveSegment(pair: Pair): Promise<string> {
  await addRow(pair, 'db1');
  const path = `${archive}/${await ask(pair, 'db1', 'select pg_walfile_name(pg_switch_wal())')}`;
  await untilSucceeds(pair, 'db1', `test -e ${path}`);
  return path;
}

const bootstrap: Step<Pair> = {
  name: 'bootstrap makes a pair of bare hosts',
  covers: ['sites bootstrap', 'sites bootstrap --plan'],
  play: async (pair) => {
    for (const node of sites) await pair.sh(node, `install -d -o postgres -g postgres -m 700 ${mirror}`);
    writeSitesFile(pair, {
      witnesses: { secret: { file: 'witness.secret' }, hosts: [addressOf(gtm)] },
      // On a slow machine, the steps without a watch can outlast the default.
      failover: { failures: 3, interval: pair.options.interval, max_loss: '1h' },
      site_login: 'create',
      archive: { write: archive, read: mirror },
    });
    await expectPlanOnHosts(pair, /db1: initdb/, () =>
      expectRun(pair, { code: 0, says: 'db1' }, '--plan', '--verbose'),
    );
    await expectRun(pair, { code: 0, says: 'db1 is the primary, db2 streams from it' });
    await expectPrimary(pair, 'db1');
  },
};

const checkPromote: Step<Pair> = {
  name: 'check-promote promotes the second site without the watch',
  covers: ['sites check-promote'],
  play: async (pair) => {
    await pair.sh('db2', 'systemctl stop cfha-global-watch');
    await stopServer(pair, 'db1');
    await untilSucceeds(pair, 'db2', `cfha sites check-promote && test ! -e ${data}/standby.signal`);
    await pair.sh('db2', 'systemctl start cfha-global-watch');
    await addRow(pair, 'db2');
  },
};

const failback: Step<Pair> = {
  name: 'standby-release, primary-initialize and standby-initialize bring every row back to the first site',
  covers: ['sites standby-release', 'sites primary-initialize', 'sites standby-initialize'],
  play: async (pair) => {
    await expectPlan(pair, 'db2', ['standby-release', /send its data to db1/]);
    await run(pair, 'db2', 'standby-release');
    await expectClosed(pair, 'db2');
    await expectPlan(pair, 'db1', ['primary-initialize', /that db2 has sent/]);
    await run(pair, 'db1', 'primary-initialize');
    await addRow(pair, 'db1');
    await expectPlan(pair, 'db2', ['standby-initialize', /base backup of db1/]);
    await run(pair, 'db2', 'standby-initialize');
    await expectPrimary(pair, 'db1');
  },
};

const verify: Step<Pair> = {
  name: 'verify plays a switchover and its way back, and leaves nothing behind',
  covers: ['pair verify --yes', 'pair verify --plan'],
  play: async (pair) => {
    await trust(pair, [gtm]);
    await pair.sh(gtm, `umask 077; cat >${clientPassfile}`, { input: await pair.sh('db1', `cat ${passfile}`) });
    const command = `verify ${await copyConfig(pair)}`;
    await untilSucceeds(pair, gtm, `cfha ${command} --static`);
    await expectPlan(pair, gtm, [`${command} --only switchover`, /switchover: breaks/]);
    await run(pair, gtm, `${command} --yes --only switchover --max-gap 600s`);
    await nothingLeft(pair);
    await expectPrimary(pair, 'db1');
  },
};

const prune: Step<Pair> = {
  name: 'prune removes the archived WAL of last month, and keeps that of today',
  covers: ['sites prune'],
  play: async (pair) => {
    await archiveSegment(pair);
    const old = (await pair.sh('db1', `ls ${archive}/${'?'.repeat(24)} | head -1`)).trim();
    await pair.sh('db1', `touch -d '-30 days' ${archive}/0*`);
    const recent = await archiveSegment(pair);
    await ask(pair, 'db1', 'checkpoint');
    await expectPlan(pair, 'db1', ['prune', /remove [1-9]/]);
    await pair.sh('db1', `test -e ${old}`);
    await run(pair, 'db1', 'prune');
    await pair.sh('db1', `test ! -e ${old}; test -e ${recent}`);
    await expectPrimary(pair, 'db1');
  },
};

const reinstall: Step<Pair> = {
  name: 'remove and install leave the second site a standby',
  covers: ['sites remove', 'sites remove --plan', 'sites install', 'sites install --plan'],
  play: async (pair) => {
    await expectPlan(pair, 'db2', ['remove', /remove .*cfha-global-watch/]);
    await run(pair, 'db2', 'remove --yes');
    await pair.sh('db2', '! systemctl is-active cfha-global-watch');
    await expectPlan(pair, 'db2', ['install', /write .*cfha-global-watch/]);
    await run(pair, 'db2', 'install');
    await expectPrimary(pair, 'db1');
  },
};

const takeover: Step<Pair> = {
  name: 'the second site replaces an isolated primary, which check-start leaves stopped and rejoin rewinds',
  covers: ['sites check-start', 'pair rejoin', 'pair rejoin --plan'],
  play: async (pair) => {
    await pair.testbed.net('cut', 'db1');
    await addAbandonedRow(pair, 'db1');
    await addRow(pair, 'db2');
    await pair.testbed.net('heal', 'db1');
    await expectClosed(pair, 'db1');
    await untilStopped(pair, 'db1');
    await run(pair, 'db1', 'check-start');
    await pair.sh('db1', `test ! -e ${data}/postmaster.pid`);
    await expectPlan(pair, 'db1', ['rejoin db1 --json', /^{"event":"plan".*\d bytes of WAL after/]);
    await rewind(pair, 'db1');
    await expectPrimary(pair, 'db2');
  },
};

const failover: Step<Pair> = {
  name: 'failover promotes the first site, and check-access stops the second when it returns as a primary',
  covers: ['pair failover', 'pair failover --plan', 'sites check-access'],
  play: async (pair) => {
    await pair.sh('db2', `systemctl stop cfha-global-watch ${pair.service}`);
    await expectPlan(pair, 'db1', ['failover --to db1', /The WAL of db1 ends at \w+\//]);
    await run(pair, 'db1', 'failover --to db1 --yes');
    await addRow(pair, 'db1');
    await pair.sh('db2', `systemctl start ${pair.service}`);
    await pair.sh('db2', 'nft flush ruleset');
    await expectClosed(pair, 'db2');
    await addAbandonedRow(pair, 'db2');
    await untilSucceeds(pair, 'db2', `cfha sites check-access && test ! -e ${data}/postmaster.pid`);
    await pair.sh('db2', 'systemctl start cfha-global-watch');
  },
};

const clone: Step<Pair> = {
  name: 'rejoin --clone replaces the diverged data of the second site',
  covers: ['pair rejoin --clone'],
  play: async (pair) => {
    const printed = await run(pair, 'db2', 'rejoin db2 --clone --accept-loss --yes');
    expect(printed.includes('Taking a base backup'), 'db2 was not cloned');
    const [, kept = '/none'] = /is preserved in (\S+)/.exec(printed) ?? [];
    await pair.sh('db2', `ls ${kept}/0000*`);
    await pair.sh('db2', `test ! -e ${data}.cfpgsql-old; test ! -e ${data}.cfpgsql-copying`);
    await expectPrimary(pair, 'db1');
  },
};

const switchover: Step<Pair> = {
  name: 'switchover promotes the clone, and check-start starts the first site as its standby',
  covers: ['pair switchover', 'pair switchover --plan', 'sites check-start'],
  play: async (pair) => {
    await expectPlan(pair, 'db2', ['switchover', /\d bytes behind/]);
    await run(pair, 'db2', 'switchover --yes');
    await expectPrimary(pair, 'db2');
    await stopServer(pair, 'db1');
    await run(pair, 'db1', 'check-start');
    await expectPrimary(pair, 'db2');
  },
};

const confirmOff: Step<Pair> = {
  name: 'confirm-off promotes the first site after the second has lost its power',
  covers: ['pair confirm-off', 'pair confirm-off --plan'],
  play: async (pair) => {
    await pair.testbed.power('off', 'db2');
    // The command refuses until the lease of db2 has ended.
    await expectPlanOnHosts(pair, /^1\. /m, () => untilSucceeds(pair, 'db1', 'cfha confirm-off db2 --plan --yes'));
    await pair.sh('db1', `test -e ${data}/standby.signal`);
    await untilSucceeds(pair, 'db1', 'cfha confirm-off db2 --yes');
    await addRow(pair, 'db1');
    await pair.testbed.power('on', 'db2');
    await untilBootCheckRefuses(pair, 'db2');
    await run(pair, 'db2', 'rejoin db2 --accept-loss --yes');
    await expectPrimary(pair, 'db1');
  },
};

/**
 * Leaves a pair that runs the reference's scripts, with a witness that has never voted, and with the settings that
 * `migrate` needs.
 */
async function prepareMigration(pair: Pair): Promise<void> {
  await pair.sh('db2', `cp -p ${passfile} ${home}/.pgpass`);
  await replaceCfhaWithScripts(pair);
  await expectPlan(pair, gtm, ['witness remove', /stop the voter/]);
  await run(pair, gtm, 'witness remove --yes');
  await pair.sh(gtm, 'rm /var/lib/cfha/global*');
  const input = await pair.sh('db1', `cfha sites witness file ${addressOf(gtm)}`);
  await expectPlanOnHosts(pair, /^1\. /m, () =>
    pair.sh(gtm, 'cfha sites witness install --plan', { ...slowly, input }),
  );
  await pair.sh(gtm, 'cfha sites witness install', { ...slowly, input });
  for (const node of sites) {
    await pair.sh(node, 'iptables -I INPUT -p tcp --dport 5480 -j ACCEPT');
    await editConfig(pair, node, { gate: { firewall: 'iptables' } });
  }
}

const migrate: Step<Pair> = {
  name: 'migrate replaces the reference’s scripts with the vote of a new witness, and --release restores them',
  covers: [
    'sites witness remove',
    'sites witness remove --plan',
    'sites witness install',
    'sites witness install --plan',
    'sites migrate',
    'sites migrate --plan',
    'sites migrate --release',
  ],
  play: async (pair) => {
    await prepareMigration(pair);
    const before = await describeSites(pair);
    await expectPlan(pair, 'db2', ['migrate --json', /"steps":\[[^\]]/]);
    await run(pair, 'db2', 'migrate --yes');
    for (const node of sites)
      await pair.sh(node, 'systemctl is-active cfha-global-watch; test -L /usr/sbin/pgsql-standby-check-promote');
    await expectPrimary(pair, 'db1');
    await run(pair, 'db2', 'migrate --release --yes');
    const after = await describeSites(pair);
    expect(after === before, `before the migration:\n${before}\nafter the release:\n${after}`);
    await untilScriptsCheck(pair);
    await expectPrimary(pair, 'db1');
  },
};

/** The failback comes early, because it compresses and copies all WAL of the steps before it. */
export const walk = [
  bootstrap,
  checkPromote,
  failback,
  verify,
  prune,
  reinstall,
  takeover,
  failover,
  clone,
  switchover,
  confirmOff,
  migrate,
];
