// A former primary that an administrator has made a standby by hand, without a rewind. The WAL receiver connects, and receives nothing.
import { expect, waitUntil } from '../scenarios/waiting.ts';
import { addressOf } from '../testbed/layout.ts';
import { ask } from './bootstrap/stage.ts';
import { data, statusOf, untilServing, type Pair } from './pair.ts';
import { failBack, isRefused, serverStopped } from './tell.ts';

/** Starts db1 as a standby of db2, with the connection that db2 has used for db1. Returns when its WAL receiver idles. */
async function startWithoutRewind(pair: Pair): Promise<void> {
  const settings = `${data}/postgresql.auto.conf`;
  const conninfo = (await pair.sh('db2', `grep ^primary_conninfo ${settings}`))
    .replace(addressOf('db1'), addressOf('db2'))
    .replace('application_name=db2', 'application_name=db1');
  await pair.sh(
    'db1',
    `cat >>${settings} <<'E'\n${conninfo.trim()}\nrestore_command = ''\nE
     runuser -u postgres -- touch ${data}/standby.signal
     systemctl start ${pair.service}`,
  );
  const isIdle = async () => (await ask(pair, 'db2', 'select state from pg_stat_replication')) === 'startup';
  await waitUntil('the WAL receiver of db1 idles', isIdle, 60);
}

export async function rejoinDivergedStandby(pair: Pair): Promise<void> {
  await pair.testbed.net('cut', 'db1');
  await untilServing(pair, 'db2');
  await pair.testbed.net('heal', 'db1');
  await serverStopped(pair, 'db1');
  await startWithoutRewind(pair);
  for (const node of ['db2', 'db1']) {
    const status = await statusOf(pair, node);
    pair.say(`${node}: ${status?.todo ?? ''}`);
    expect(
      status?.code === 3 && status.todo.includes('cfha sites rejoin on db1'),
      `${node}: ${JSON.stringify(status)}`,
    );
  }
  await isRefused(pair, { node: 'db1', call: 'cfha sites switchover --yes', code: 2, says: 'run cfha sites rejoin' });
  await failBack(pair);
}
