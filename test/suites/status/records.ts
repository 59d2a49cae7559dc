// What a region records of its past: the history, events, and the archive for a colleague.
import { join } from 'node:path';
import { listDashboardQueries } from '../../harness/region/kinds/dashboard.ts';
import {
  eventCommand,
  getPath,
  installReceiver,
  monitoredCase,
  startPrometheus,
  untilGreen,
  type Monitored,
} from '../../harness/region/kinds/monitored.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { waitForPrimary } from '../../harness/region/until.ts';
import { data, shell } from '../../harness/region/words.ts';
import { expect, untilFits } from '../../harness/waiting.ts';
import { isPromotionSince, parseLines } from '../../harness/endings/history-entries.ts';

const cfha = (region: Monitored, ...words: readonly string[]) => region.on('admin', [region.cfha, ...words]);

async function deliverEvents(region: Monitored): Promise<void> {
  const { primary, standby } = region;
  const since = new Date().toISOString();
  for (const node of region.nodes) await shell(region, node, `rm -f ${eventCommand} /root/events`);
  await shell(region, primary, 'pkill -KILL -x postgres');
  await waitForPrimary(region, standby);
  await region.on(standby, ['crm_resource', '--cleanup']);
  const journal = () =>
    shell(region, standby, `journalctl -o cat -t cfha-status --since @${Math.floor(Date.parse(since) / 1000)}`);
  region.say(await untilFits('the journal has the event', journal, (text) => text.includes('[FAILOVER]')));
  // The receiver was missing so far. The event and the history survive a restart, and the loss of the log.
  await shell(region, standby, ': >/var/log/pacemaker/pacemaker.log; systemctl restart cfha-status');
  for (const node of region.nodes) await shell(region, node, installReceiver);
  await untilGreen(region);
  const delivered = async () =>
    parseLines(
      (await Promise.all(region.nodes.map((node) => shell(region, node, 'cat /root/events')))).join(''),
    ).filter(isPromotionSince(since));
  const events = await untilFits('the event is delivered', delivered, (all) => all.length > 0);
  expect(events.length === 1 && events[0]?.cause.includes(`failed on ${primary}`) === true, JSON.stringify(events));
  expect(
    (await shell(region, standby, 'cfha history')).includes(`failover: ${primary} to ${standby}`),
    'the history went with the log',
  );
  await untilFits(
    '/history',
    () => getPath(region, standby, '/history'),
    (text) => /^\[\[1,\d+,"no recovery target/.test(text),
  );
  await untilFits(
    '/metrics',
    () => getPath(region, standby, '/metrics'),
    (text) => /cfha_fence_proof_timestamp[^]*phase="promoted"/.test(text),
  );
  const withoutRoot = () =>
    region.on(standby, ['runuser', '-u', 'daemon', '--', 'cfha', 'status', '--host', ...region.nodes]);
  region.say(
    (await untilFits('an unprivileged user reads a healthy status', withoutRoot, ({ code }) => code === 0)).stdout,
  );
}

async function queryDashboard(region: Monitored): Promise<void> {
  const evaluate = await startPrometheus(region);
  // A healthy region has no series of problems, feeds, failovers and sites. The suite `sites` checks the last kind.
  for (const query of listDashboardQueries())
    expect(
      (await evaluate(query)).length > 0 || /problem|feed|failover_last|slot|cfha_site_/.test(query),
      `no series: ${query}`,
    );
  expect((await evaluate('ALERTS')).length === 0, 'a healthy region has an alert');
  const { code, stdout } = await cfha(region, 'diagnose', region.region.path);
  expect(code === 0, stdout);
  expect(
    stdout.includes(`If ${region.primary} were lost now: ${region.primary} is fenced; ${region.standby} is promoted`),
    stdout,
  );
  expect((await region.bootstrap('--check')).code === 0, 'bootstrap --check finds a difference');
}

async function plantSecrets(region: Monitored): Promise<readonly string[]> {
  const known = Object.values(region.region.passwords).map(({ secret }) => secret);
  const [vcenter = '', replicator = '', owner = ''] = known;
  await shell(
    region,
    region.primary,
    `cd ${data}
echo "# primary_conninfo = 'password=canary01'" >>postgresql.conf
echo "# archive_command = 'AWS_SECRET_ACCESS_KEY=canary02 upload https://backup:canary03@store'" >>postgresql.conf
echo '# host all all all ldap ldapbindpasswd="canary04"' >>pg_hba.conf
echo '*:*:*:reports:canary05' >/root/.pgpass
crm_attribute --name backup_password --update canary06`,
  );
  const logged = [
    vcenter,
    replicator,
    `alter role cloudforms password ''${owner}''`,
    'canary05',
    'Authorization: Bearer canary07',
    'SCRAM-SHA-256$4096:canary08$a:b',
    '-----BEGIN PRIVATE KEY-----canary09-----END PRIVATE KEY-----',
  ];
  await sqlOn(
    region,
    region.primary,
    `do $do$ begin ${logged.map((text) => `raise log 'planted %', '${text}';`).join('')} end $do$; checkpoint`,
  );
  return [...known, ...Array.from({ length: 9 }, (_, n) => `canary0${n + 1}`)];
}

async function makeReports(region: Monitored): Promise<void> {
  const secrets = await plantSecrets(region);
  const report = async (name: string): Promise<string> => {
    const [path, began] = [join(region.region.folder, `${Date.now()}.tar.gz`), performance.now()];
    await region.must('admin', [region.cfha, 'report', region.region.path, '--output', path]);
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    const content = await region.must('admin', ['tar', '-xzOf', path]);
    const found = secrets.filter((secret) => content.includes(secret));
    expect(Number(seconds) < 30 || name !== 'of two nodes', `the report took ${seconds} s`);
    region.say(`     report ${name}: ${seconds} s, ${found.length} of ${secrets.length} secrets`);
    expect(found.length === 0 && content.includes('planted ***'), `secrets in the report: ${found.join()}`);
    return path;
  };
  const healthy = await report('of two nodes');
  for (const [command, text] of Object.entries({
    status: 'Writable:',
    history: 'Cause:',
    diagnose: 'were lost now',
    verify: 'checks',
  }))
    expect((await cfha(region, command, healthy)).stdout.includes(text), `cfha ${command} does not read the archive`);
  await region.testbed.net('cut', region.standby);
  const partial = await report('with a dead node').finally(() => region.testbed.net('heal', region.standby));
  expect((await cfha(region, 'status', partial)).code === 3, 'the status in the archive is not 3');
}

export const recordCases = [
  monitoredCase(
    'health: no alert, each query of the dashboard is valid, and diagnose predicts the failover',
    queryDashboard,
  ),
  monitoredCase(
    'events: a failover is sent once, also after a restart, and its history outlasts the log',
    deliverEvents,
    'full',
  ),
  monitoredCase(
    'report: no planted secret is in it, four commands read it, and a dead node does not prevent it',
    makeReports,
  ),
];
