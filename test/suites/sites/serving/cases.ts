// A healthy primary keeps its clients, a site that cannot serve is replaced, and a standby returns by the cheapest way.
import { setTimeout as sleep } from 'node:timers/promises';
import { data, sites, untilServing, untilStandby, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { backToFirst, cfha, operate, serverStopped, stopServer } from '../../../harness/sites/tell.ts';
import { dataDiskOf } from '../../../harness/testbed/disks/data-disk.ts';
import { expect } from '../../../harness/waiting.ts';
import { ask } from '../bootstrap/stage.ts';
import type { Case } from '../cases.ts';
import { log, openSession, untilSucceeds, withConfig } from './words.ts';
import { dyingSwitchover } from './deaths.ts';

const unattended = { level: 'full', lossless: true, manualSteps: '' } as const;
/** The lease of 8 s is for a busy machine. */
const failover = { failures: 8, interval: 1 };
const selfHealing = withConfig({ failover: { ...failover, rejoin: true, storage_timeout: 15 } });

const untilLogged = (pair: Pair, node: SiteNode, pattern: string) =>
  untilSucceeds(pair, node, `grep '${pattern}' ${log}`);
const clearLogs = (pair: Pair) => Promise.all(sites.map((node) => pair.sh(node, `: >${log}`)));
const crash = (pair: Pair, node: SiteNode) => pair.sh(node, `kill -KILL $(head -1 ${data}/postmaster.pid)`);

const slowNft = `cp -a /usr/sbin/nft /usr/sbin/nft.real
printf '#!/bin/sh\\n[ $# != 1 ] || sleep 1.2\\nexec nft.real "$@"\\n' >/usr/sbin/nft.new; chmod 755 /usr/sbin/nft.new
mv /usr/sbin/nft.new /usr/sbin/nft; sleep 6; cp -a /usr/sbin/nft.real /usr/sbin/nft.new; mv /usr/sbin/nft.new /usr/sbin/nft`;

const keptSessions: Case = {
  ...unattended,
  name: 'a session survives a slow nft, an installation, an absent watch and a long command',
  setting: withConfig({ failover }),
  play: async (pair) => {
    const absence = 'systemctl stop cfha-global-watch; sleep 9; systemctl start cfha-global-watch';
    for (const script of [slowNft, 'cfha sites install', absence, 'flock /run/cfha-global/lock sleep 30']) {
      const commits = await openSession(pair);
      await pair.sh('db1', script, { timeoutMs: 300_000 });
      expect(await commits(), `the session has ended after ${script}:\n${await pair.sh('db1', `tail ${log}`)}`);
    }
  },
};

const restarts: Case = {
  ...unattended,
  name: 'a crashed standby and a crashed primary restart, and a stopped standby does not',
  play: async (pair) => {
    await clearLogs(pair);
    await crash(pair, 'db2');
    await untilLogged(pair, 'db2', 'starting it again as a standby');
    await untilStandby(pair, 'db2');
    await stopServer(pair, 'db2');
    await crash(pair, 'db1');
    await untilLogged(pair, 'db1', 'starting it again as a primary');
    await untilLogged(pair, 'db1', 'The gate is closed: .*stopped');
    await untilServing(pair, 'db1');
    await serverStopped(pair, 'db2');
    const said = await operate(pair, 'db2', 'rejoin db2 --accept-loss --yes');
    expect(!/Rewinding|Taking a base backup/.test(said), `a start was not enough:\n${said}`);
  },
};

const removedWal: Case = {
  ...unattended,
  name: 'rejoin clones a standby whose WAL the primary has removed',
  manualSteps: 'rejoin',
  play: async (pair) => {
    const limits = ['wal_keep_size', 'max_slot_wal_keep_size'];
    await stopServer(pair, 'db2');
    const needed = await ask(pair, 'db1', 'select pg_walfile_name(pg_current_wal_lsn())');
    for (const name of limits) await ask(pair, 'db1', `alter system set ${name} = '16MB'`);
    const recycle = "runuser -u postgres -- psql -Xc 'select pg_reload_conf(), pg_switch_wal()' -c checkpoint";
    await untilSucceeds(pair, 'db1', `${recycle}; test ! -e ${data}/pg_wal/${needed}`);
    for (const name of limits) await ask(pair, 'db1', `alter system reset ${name}`);
    await ask(pair, 'db1', 'select pg_reload_conf()');
    const said = await operate(pair, 'db2', 'rejoin db2 --accept-loss --yes');
    expect(said.includes('Taking a base backup'), said);
  },
};

const blockVotes = `nft add table ip votes; nft add chain ip votes out '{ type filter hook output priority -50; }'
nft add rule ip votes out tcp dport 5480 drop`;

const noLease: Case = {
  ...unattended,
  name: 'a primary without a lease is replaced, in both directions, and rejoins by itself',
  level: 'release',
  setting: selfHealing,
  play: async (pair) => {
    await clearLogs(pair);
    await pair.sh('db1', blockVotes);
    await untilServing(pair, 'db2');
    await untilLogged(pair, 'db1', 'The gate is closed: .*has renewed it');
    await pair.sh('db1', 'nft delete table ip votes');
    await untilLogged(pair, 'db1', 'Streaming from the other site');
    await pair.sh('db2', 'systemctl stop cfha-global-watch');
    await untilServing(pair, 'db1');
    await untilLogged(pair, 'db2', 'The gate is closed: .*cfha-global-watch');
    await pair.sh('db2', 'systemctl start cfha-global-watch');
    await untilLogged(pair, 'db2', 'Streaming from the other site');
    for (const node of sites) await pair.sh(node, `! grep 'Taking a base backup' ${log}`);
  },
};

const removedFromPrimary: Case = {
  ...unattended,
  name: 'a primary that serves without cfha is not replaced',
  manualSteps: 'install',
  play: async (pair) => {
    await cfha(pair, 'db1', 'remove --yes');
    await sleep(20_000);
    expect((await ask(pair, 'db2', 'select pg_is_in_recovery()')) === 't', 'db2 has taken over');
    await pair.sh('db2', 'systemctl stop cfha-global-watch');
    await cfha(pair, 'db1', 'install');
    await untilServing(pair, 'db1');
    await pair.sh('db2', 'systemctl start cfha-global-watch');
  },
};

const hungStorage: Case = {
  ...unattended,
  name: 'a primary whose disk is frozen is replaced, and rejoins after the thaw',
  lossless: false,
  manualSteps: 'switchover',
  setting: selfHealing,
  play: async (pair) => {
    const disk = dataDiskOf(pair.testbed, 'db1');
    await clearLogs(pair);
    await disk.freeze();
    await untilServing(pair, 'db2').finally(disk.thaw);
    await untilLogged(pair, 'db1', 'Streaming from the other site');
    await backToFirst(pair);
  },
};

export const servingCases: readonly Case[] = [
  keptSessions,
  restarts,
  removedWal,
  noLease,
  removedFromPrimary,
  hungStorage,
  dyingSwitchover,
];
