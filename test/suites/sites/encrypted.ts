// A pair whose sites admit each other only with TLS.
import { home } from '../../harness/sites/mirror.ts';
import { data, put, sites, statusOf, untilStandby, type Pair } from '../../harness/sites/pair.ts';
import { cfha, operate, thereAndBack } from '../../harness/sites/tell.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { editConfig, readConfig, restoreConfig } from './bootstrap/built-pair.ts';
import { ask } from './bootstrap/stage.ts';
import type { Case } from './cases.ts';

const ca = `${home}/pair.pem`;
const settings = Object.entries({ ssl_cert_file: ca, ssl_key_file: ca, ssl: 'on' });

/** Gives both servers one self-signed certificate, and refuses the other site in clear text. */
async function demandTls(pair: Pair): Promise<void> {
  const names = sites.map((node) => `IP:${addressOf(node)}`).join(',');
  const text = await pair.sh(
    'db1',
    `openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pair -addext subjectAltName=${names} -keyout -`,
  );
  for (const node of sites) {
    put(pair, { node, path: ca, text, mode: 0o600 });
    await pair.sh(node, `chown postgres ${ca}`);
    for (const [name, value] of settings) await ask(pair, node, `alter system set ${name} = '${value}'`);
    await pair.sh(node, `systemctl reload ${pair.service}`);
  }
  for (const node of sites) {
    await editConfig(pair, node, { database: { ...(await readConfig(pair, node))['database'], ca } });
    await cfha(pair, node, 'install');
  }
  const refusals = sites.map((node) => `-e '1i hostnossl all,replication all ${addressOf(node)}/32 reject'`).join(' ');
  for (const node of sites)
    await pair.sh(node, `sed -i ${refusals} ${data}/pg_hba.conf; systemctl reload ${pair.service}`);
}

/** After the switchovers, the standby demands no certificate. Only then can the servers give up TLS. */
async function giveUpTls(pair: Pair): Promise<void> {
  for (const node of sites)
    await pair.sh(node, `sed -i /^hostnossl/d ${data}/pg_hba.conf; systemctl reload ${pair.service}`);
  for (const node of sites) {
    await restoreConfig(pair, node);
    await cfha(pair, node, 'install');
  }
  for (const node of sites)
    await waitUntil(`the voters answer ${node}`, async () => (await statusOf(pair, node))?.code === 0, 180);
  await thereAndBack(pair);
  for (const node of sites) {
    for (const [name] of settings) await ask(pair, node, `alter system reset ${name}`);
    await pair.sh(node, `systemctl reload ${pair.service}`);
  }
}

export const encrypted: Case = {
  name: 'with database.ca: a copy, and a switchover there and back, over TLS alone',
  level: 'full',
  lossless: true,
  manualSteps: 'rejoin, switchover twice',
  play: async (pair) => {
    await demandTls(pair);
    pair.say(await operate(pair, 'db2', 'rejoin db2 --clone --accept-loss --yes'));
    await untilStandby(pair, 'db2');
    await thereAndBack(pair);
    const conninfo = await pair.sh(
      'db2',
      `runuser -u postgres -- psql -XAtqc 'select conninfo from pg_stat_wal_receiver'`,
    );
    expect(conninfo.includes('sslmode=verify-full'), `the standby does not verify its primary: ${conninfo}`);
    await giveUpTls(pair);
  },
};
