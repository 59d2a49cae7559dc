// cfha adopt for a cluster after the ClusterLabs wiki, a failover with both addresses, and the way back.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseDocument } from 'yaml';
import { parseFindings } from '../../harness/region/verify.ts';
import { replicationAddress } from '../../harness/migration/after-wiki.ts';
import { shell } from '../../harness/migration/by-hand.ts';
import { expectSameServers, install, untilPoweredOn } from '../../harness/migration/words.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { expectKept, survive } from '../../harness/region/survived.ts';
import { sql } from '../../harness/region/words.ts';
import type { Step } from '../../harness/suite/chain.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { file, readCib, run } from './adoption.ts';

const findPrimary = async (stage: Stage): Promise<string> => primaryOf(await untilHealthy(stage, 240)) ?? '';
const locate = ({ region }: Stage, name: string): string => join(region.folder, name);

async function describeCluster(stage: Stage): Promise<void> {
  const primary = await findPrimary(stage);
  await install(stage, primary);
  stage.say(
    await shell(
      stage,
      primary,
      'rm -rf /root/described; mkdir /root/described; cfha init --from-cluster -o /root/described/region.yaml',
    ),
  );
  const read = (name: string): Promise<string> => stage.must(primary, ['cat', `/root/described/${name}`]);
  writeFileSync(locate(stage, 'postgres.password'), await read('replicator.password'), { mode: 0o600 });
  const text = await read('region.yaml');
  stage.say(text);
  const document = parseDocument(text.replace('replicator.password', 'postgres.password'));
  const { ssh, fencing } = parse(stage.region.text) as Record<string, unknown>;
  for (const [key, value] of Object.entries({ ssh, fencing, accept: ['CLOCK_NOT_KEPT', 'ADOPT_ACCESS'] }))
    document.set(key, value);
  withRegionFile(stage, file, document.toString());
  writeFileSync(locate(stage, 'former.xml'), await readCib(stage));
  await shell(stage, primary, `pcs constraint location add cli-prefer-msPostgresql msPostgresql ${primary} INFINITY`);
}

/** Ends the standby's connection, and waits for a new one from the network for replication. */
async function expectNewConnection(stage: Stage): Promise<void> {
  const primary = await findPrimary(stage);
  await sql(stage, primary, 'select pg_terminate_backend(pid, 20000) from pg_stat_replication');
  const query = `select count(*) from pg_stat_replication where state = 'streaming' and client_addr <<= '${replicationAddress}/24'`;
  await waitUntil('the standby has connected again', async () => Number(await sql(stage, primary, query)) === 1, 60);
}

async function adopt(stage: Stage): Promise<void> {
  writeFileSync(locate(stage, 'plan.txt'), await run(stage, 0, ['adopt', '--plan']));
  const { unknown } = await expectSameServers(stage, () => run(stage, 3, ['adopt']));
  expect(unknown === 0, `${unknown} writes have failed`);
}

async function expectNamedFailures(stage: Stage): Promise<void> {
  const { stdout } = await stage.on('admin', [stage.cfha, 'verify', locate(stage, file), '--static', '--json']);
  const failed = parseFindings(stdout);
  for (const { severity, code, says } of failed) stage.say(`${severity} ${code}: ${says}`);
  const plan = readFileSync(locate(stage, 'plan.txt'), 'utf8');
  const unnamed = failed.filter(({ severity, code }) => severity === 'critical' && !plan.includes(code));
  expect(unnamed.length === 0, `the plan has not named ${unnamed.map(({ code }) => code).join(', ')}`);
}

async function expectAddressesOn(stage: Stage, primary: string): Promise<void> {
  expect((await findPrimary(stage)) === primary, `${primary} is not the primary`);
  for (const node of stage.nodes) {
    const shown = await shell(stage, node, 'ip -o address');
    for (const address of [vipAddress, replicationAddress])
      expect(shown.includes(`${address}/`) === (node === primary), `${node}: ${shown}`);
  }
}

async function failOver(stage: Stage): Promise<void> {
  await shell(stage, await findPrimary(stage), 'crm_resource --resource msPostgresql --clear');
  const survived = await survive(stage, (primary) => stage.testbed.power('off', primary));
  expectKept(survived);
  await untilPoweredOn(stage, survived.before);
  await expectAddressesOn(stage, survived.after);
}

async function switchOver(stage: Stage): Promise<void> {
  const survived = await survive(stage, (primary) => shell(stage, primary, 'cfha switchover --yes'));
  expectKept(survived);
  await expectAddressesOn(stage, survived.after);
}

async function release(stage: Stage): Promise<void> {
  await expectSameServers(stage, () => run(stage, 0, ['adopt', '--release']));
  const [former, present] = [readFileSync(locate(stage, 'former.xml'), 'utf8'), await readCib(stage)];
  expect(present === former, `the configuration differs\nbefore: ${former}\nafter: ${present}`);
}

async function restartStandby(stage: Stage): Promise<void> {
  const standby = stage.otherThan(await findPrimary(stage));
  await shell(stage, standby, 'pcs node standby --wait=120; pcs node unstandby --wait=120');
  await expectNewConnection(stage);
}

export const wiki: readonly Step<Stage>[] = [
  { name: 'cfha init finds both addresses, and chooses a password for postgres', play: describeCluster },
  { name: 'cfha adopt: every write is answered, the same servers', play: adopt },
  { name: 'the plan has named each critical failure of cfha verify', play: expectNamedFailures },
  { name: 'the running standby connects again without trust', play: expectNewConnection },
  { name: 'the primary loses its power: both addresses move, and the node rejoins', play: failOver },
  { name: 'a switchover moves both addresses back', play: switchOver },
  { name: 'cfha adopt --release: the former configuration, the same servers', play: release },
  { name: 'a standby that pgsql starts then streams', play: restartStandby },
];
