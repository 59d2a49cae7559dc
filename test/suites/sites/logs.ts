// The logs that monitoring of the reference reads, in the default installation: with the watch, and without cron.
import { sites, untilServing, type Pair, type SiteNode } from '../../harness/sites/pair.ts';
import { failBack, stopServer } from '../../harness/sites/tell.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import type { Case } from './cases.ts';

const log = '/var/log/pgsql-standby-check-promote.log';
const accessLog = '/var/log/pgsql-standby-check-access.log';

/** Waits until a user without rights finds the line, after the reference's date. */
async function untilLogged(pair: Pair, [node, file]: readonly [SiteNode, string], line: string): Promise<void> {
  const pattern = `^[A-Z][a-z]{2} [0-9]{2} [0-9:]{8} ${line}$`;
  const argv = ['runuser', '-u', 'nobody', '--', 'zgrep', '-qE', pattern, file];
  await waitUntil(`${file} on ${node} has: ${line}`, async () => (await pair.on(node, argv)).code === 0, 70);
}

export const referenceLogs: Case = {
  name: 'the reference’s logs, and their rotation (5.1.3.4, 5.1.3.7)',
  level: 'full',
  lossless: true,
  manualSteps: 'rejoin, switchover',
  play: async (pair) => {
    for (const node of sites)
      await pair.sh(node, `runuser -u nobody -- cat ${log} ${accessLog} /var/log/pgsql-primary-check-start.log`);
    const healthy = 'DEBUG: Primary db1 is up, nothing to do.';
    await untilLogged(pair, ['db1', log], 'INFO: Not on db2, exiting');
    await untilLogged(pair, ['db2', log], healthy);
    await pair.sh('db2', 'systemctl restart cfha-global-check-access');
    await untilLogged(pair, ['db2', accessLog], 'INFO: Running as standby, not opening port 5432');
    await pair.sh('db2', 'logrotate -f /etc/logrotate.d/cfha-global');
    await untilLogged(pair, ['db2', `${log}.1.gz`], healthy);
    expect(!(await pair.sh('db2', `cat ${accessLog}`)).includes('standby'), 'the rotated log is empty');
    await stopServer(pair, 'db1');
    await untilServing(pair, 'db2');
    for (const line of [
      'INFO: db1 is down: .*',
      'INFO: Current failure count 1 less than threshold 2, waiting',
      'INFO: 2 failures reached, promoting myself to primary',
      'INFO: server promoting',
      "INFO: I'm already the primary, nothing to do.",
    ])
      await untilLogged(pair, ['db2', log], line);
    pair.say(await pair.sh('db2', `cat ${log}`));
    await failBack(pair);
  },
};
