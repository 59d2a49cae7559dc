// The procedures of the reference's chapter 5.1.3, each by the name of its script, from a healthy pair to the end of a
// failback.
import { archive } from '../../../harness/sites/mirror.ts';
import { data, untilServing, untilStandby, type Pair, type SiteNode } from '../../../harness/sites/pair.ts';
import { stopServer } from '../../../harness/sites/tell.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { ask } from './stage.ts';

/** Runs a script, which must succeed. Returns the lines that the script has logged. */
async function logScript(pair: Pair, node: SiteNode, script: string): Promise<string> {
  const log = `/var/log/${script}.log`;
  const logged = await pair.sh(node, `: >${log}; ${script} >/dev/null; cat ${log}`, { timeoutMs: 180_000 });
  pair.say(logged);
  return logged;
}

/** Runs a script, which must succeed. The script's log must then have the line. */
async function runScript(pair: Pair, [node, script]: readonly [SiteNode, string], line = ''): Promise<void> {
  const logged = await logScript(pair, node, script);
  expect(logged !== '' && logged.includes(line), `${node}: the log of ${script} lacks "${line}"`);
}

async function checkHealthyPair(pair: Pair): Promise<void> {
  await pair.sh('db1', `ps -ef | grep 'postgres: wal[s]ender'`);
  await pair.sh('db2', `ps -ef | grep 'postgres: wal[r]eceiver'`);
  await runScript(pair, ['db2', 'pgsql-standby-check-access'], 'Running as standby, not opening port 5432');
  // With an interval of 1 s a check has 800 ms, which a starting program can exceed on a busy machine. One failed check
  // promotes nothing.
  const check = () => logScript(pair, 'db2', 'pgsql-standby-check-promote');
  await waitUntil(
    'a check finds db1 up',
    async () => (await check()).includes('Primary db1 is up, nothing to do.'),
    60,
  );
  const segment = await ask(pair, 'db1', 'select pg_walfile_name(pg_switch_wal())');
  const file = `${data}/pg_wal/${segment}`;
  await pair.sh('db1', `pgsql-primary-archive-wal ${file} ${segment}; cmp ${file} ${archive}/${segment}`);
}

async function rotateLogs(pair: Pair): Promise<void> {
  const log = '/var/log/pgsql-standby-check-promote.log';
  const rotated = await pair.sh('db2', `logrotate -f /etc/logrotate.d/cfha-global; zcat ${log}.1.gz`);
  expect(rotated.includes('2 failures reached, promoting myself to primary'), `${log} lacks the takeover: ${rotated}`);
}

export async function failBackByOldNames(pair: Pair): Promise<void> {
  await checkHealthyPair(pair);
  await stopServer(pair, 'db1');
  await untilServing(pair, 'db2');
  await runScript(pair, ['db1', 'pgsql-primary-check-start'], 'not starting local database');
  await runScript(pair, ['db2', 'pgsql-standby-release']);
  await runScript(pair, ['db1', 'pgsql-primary-initialize']);
  await untilServing(pair, 'db1');
  await runScript(pair, ['db2', 'pgsql-standby-initialize'], 'Overwriting database files with backup from primary');
  await untilStandby(pair, 'db2');
  await rotateLogs(pair);
}
