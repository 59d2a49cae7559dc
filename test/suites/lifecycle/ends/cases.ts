// cfha stop, cfha start and cfha remove.
import { awkwardName } from '../../../harness/bootstrap/awkward-paths.ts';
import { locateCa } from '../../../harness/region/kinds/tls.ts';
import { runKilledAtEveryStep, untilPrimary, withArchive } from '../../../harness/region/kinds/jobs.ts';
import { expectPlanOnHosts } from '../../../harness/region/node-contents.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { untilMoreRows } from '../../../harness/region/survived.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { withClient } from '../../../harness/testbed/client-process.ts';
import { expect, untilFits, waitUntil } from '../../../harness/waiting.ts';
import { cfha, countFencings, expectPlainServer, powerOn } from './checks.ts';

const stopped = /the region is stopped.*cfha start/s;

/**
 * `work` gets the first primary, and returns the last. The client must write there, and lose no row. No node may be
 * fenced.
 */
async function underClient(stage: Stage, work: (primary: string) => Promise<string>): Promise<void> {
  const primary = await untilPrimary(stage);
  const fencings = countFencings(stage);
  const tls = stage.region.text.includes('\ntls: { issue') ? { ca: locateCa(stage) } : {};
  const { missing } = await withClient(stage.client(3000, tls), async () => {
    await untilMoreRows(stage, primary, 10);
    await untilMoreRows(stage, await work(primary), 10);
  });
  expect(missing === 0, `${missing} acknowledged rows are lost`);
  expect(countFencings(stage) === fencings, 'a node was fenced');
}

async function powerAllOff({ nodes, testbed }: Stage): Promise<void> {
  await Promise.all(nodes.map((node) => testbed.power('off', node)));
}

async function expectRejoin(stage: Stage, primary: string): Promise<void> {
  await Promise.all(stage.nodes.filter((node) => node !== primary).map((node) => powerOn(stage, node)));
  expect((await untilPrimary(stage)) === primary, `a node that returned has replaced ${primary}`);
}

const plain: RegionCase = {
  name: 'a region stops, starts with the same primary, and is removed',
  level: 'release',
  labels: ['data-safety'],
  from: 'bootstrapped',
  covers: ['stop', 'start', 'remove'].flatMap((command) => [command, `${command} --plan`]),
  play: (stage) =>
    underClient(stage, async (primary) => {
      await expectPlanOnHosts(stage, /stop PostgreSQL/, () => cfha(stage, 'stop --plan'));
      await cfha(stage, 'stop --yes', { says: /shut down cleanly.\ndb\d has all WAL/ });
      await untilFits(
        'the status',
        () => stage.on(primary, ['cfha', 'status']),
        ({ stderr }) => stopped.test(stderr),
      );
      await expectPlanOnHosts(stage, /as the primary/, () => cfha(stage, 'start --plan'));
      await cfha(stage, 'start --yes --json', { says: new RegExp(`${primary} is the primary`) });
      await expectPlanOnHosts(stage, /no way back/, () => cfha(stage, 'remove --plan'));
      await cfha(stage, 'remove --yes', { code: 2, says: /--confirm/ });
      await cfha(stage, 'remove --yes --confirm dc2', { code: 2, says: /"dc1"/ });
      await cfha(stage, 'remove --yes --confirm dc1');
      await expectPlainServer(stage, primary);
      return primary;
    }),
};

const oneReturns: RegionCase = {
  name: 'only the standby returns, after a stop and after a loss of power',
  level: 'full',
  labels: ['data-safety'],
  from: 'bootstrapped',
  play: (stage) =>
    underClient(stage, async (first) => {
      const second = stage.otherThan(first);
      await cfha(stage, 'stop --yes');
      await cfha(stage, 'stop --yes', { says: /stopped already/ });
      await cfha(stage, 'bootstrap', { code: 2, says: /REGION_STOPPED/ });
      await cfha(stage, `start --yes --confirm-off ${first}`, { code: 2, says: /is not off/ });
      await powerAllOff(stage);
      await powerOn(stage, second);
      await untilFits(
        'the status',
        () => stage.on(second, ['cfha', 'status']),
        ({ code, stdout }) => code === 4 && stopped.test(stdout),
      );
      await cfha(stage, 'start --yes', { code: 2, says: /--confirm-off/ });
      await cfha(stage, `start --yes --confirm-off ${first}`, { says: /No commit is lost/ });
      await expectRejoin(stage, second);
      const isSaved = async () =>
        (await shell(stage, first, 'cat /var/lib/pacemaker/cib/cib.xml')).includes('"STREAMING|SYNC"');
      await waitUntil(`${first} is recorded as synchronous`, isSaved, 300);
      await powerAllOff(stage);
      await powerOn(stage, first);
      await cfha(stage, `start --yes --confirm-off ${second}`, { code: 2, says: /may lose data.*synchronous standby/ });
      await cfha(stage, `start --yes --confirm-off ${second} --accept-loss all`);
      await expectRejoin(stage, first);
      return first;
    }),
};

const awkwardData = `/var/lib/postgresql/${awkwardName}/data`;

const addFeatures = (text: string): string =>
  text.replace(
    '\npostgres:\n',
    `\ntls: { issue: internal }\nfirewall: { program: nftables }\npostgres:\n  data: "${awkwardData}"\n  settings: { work_mem: 7MB }\n`,
  );

async function playInterrupted(stage: Stage, first: string): Promise<string> {
  const second = stage.otherThan(first);
  const { path } = stage.region;
  for (const node of stage.nodes) await shell(stage, node, 'install -d -o postgres -m 700 /srv/fast');
  await sql(stage, first, "create tablespace fast location '/srv/fast'");
  await sql(stage, first, 'create table placed tablespace fast as select 7 as n');
  await runKilledAtEveryStep(stage, ['stop', path]);
  await powerAllOff(stage);
  await powerOn(stage, second);
  await runKilledAtEveryStep(stage, [
    'start',
    path,
    ...stage.nodes.filter((node) => node !== second).map((node) => `--confirm-off=${node}`),
  ]);
  await expectRejoin(stage, second);
  expect(/^Quorum: +2/m.test(await shell(stage, second, 'corosync-quorumtool -s')), 'the quorum is still lowered');
  await runKilledAtEveryStep(stage, ['remove', path, '--confirm=dc1']);
  expect(!(await shell(stage, second, 'nft list ruleset')).includes('cfha'), 'firewall rules are left');
  expect((await shell(stage, second, "find /srv/wal -name '0000*'")) !== '', 'the archive is gone');
  await expectPlainServer({ ...stage, paths: { ...stage.paths, data: awkwardData } }, second);
  const kept = await sql(stage, second, "select n, current_setting('ssl'), current_setting('work_mem') from placed");
  expect(kept.trim() === '7|on|7MB', `the tablespace, TLS or a setting is lost: ${kept}`);
  await cfha(stage, 'remove --yes --confirm dc1', { says: /nothing was done/ });
  await cfha(stage, 'bootstrap', { code: 2, says: /HOST_FOREIGN_DATA/ });
  return second;
}

const interrupted: RegionCase = {
  name: 'three nodes with TLS, slots and an archive: stop, a start of one node, and remove are killed at every step',
  level: 'full',
  labels: ['data-safety'],
  from: 'bare',
  nodes: 3,
  mode: 'quorum',
  parameters: { replication_slot_name: 'node' },
  play: (bare) =>
    withArchive(bare, addFeatures(bare.region.text), (stage) =>
      underClient(stage, (first) => playInterrupted(stage, first)),
    ),
};

export const endCases: readonly RegionCase[] = [plain, oneReturns, interrupted];
