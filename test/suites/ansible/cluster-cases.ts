// The variables of cfha export for the role ha_cluster, and what that role removes without them.
import { parse } from 'yaml';
import { selectDialect } from '../../../lib/pacemaker/dialect.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { pcs, shell, sql } from '../../harness/region/words.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { cibCommands, corosyncCommand, type RoleVariables } from './role-commands.ts';

/** What the role removes from a CIB before it applies its variables: all but what Pacemaker itself writes. */
const removed = `/cib/configuration/resources/* | /cib/configuration/constraints/* | /cib/configuration/nodes/*/*
 | /cib/configuration/rsc_defaults | /cib/configuration/fencing-topology
 | //crm_config//nvpair[not(starts-with(@name, "cluster-") or @name="dc-version" or @name="have-watchdog" or @name="last-lrm-refresh")]`;

async function exportVariables(stage: Stage): Promise<RoleVariables> {
  const text = await stage.must('admin', [stage.cfha, 'export', '--ha-cluster', stage.region.path]);
  const secrets = Object.values(stage.region.passwords).map(({ secret }) => secret);
  expect(!secrets.some((secret) => text.includes(secret)), 'the export has a password');
  return parse(text, { version: '1.1' }) as RoleVariables;
}

/**
 * The order of the cluster's properties has no effect. Bootstrap sets dc-deadtime before Pacemaker adds its own
 * properties, and the role sets it afterwards.
 */
function onlyReordersProperties(diff: string): boolean {
  const changes = diff.match(/<change .*/g) ?? [];
  const propertyMove = /^<change operation="move" path="\/cib\/configuration\/crm_config\/[^/"]+\/nvpair\[/;
  return changes.length > 0 && changes.every((change) => propertyMove.test(change));
}

async function describesCluster(stage: Stage): Promise<void> {
  const [node] = stage.nodes;
  const given = await exportVariables(stage);
  const role = selectDialect({ pcs: (await stage.must(node, ['pcs', '--version'])).trim() }).role('Promoted');
  await shell(stage, node, 'cibadmin --query >/root/now.xml; cp /root/now.xml /root/new.xml');
  await stage.must(node, ['env', 'CIB_file=/root/new.xml', 'cibadmin', '--force', '--delete-all', '--xpath', removed]);
  for (const words of cibCommands(given, role)) await stage.must(node, ['pcs', '-f', '/root/new.xml', ...words]);
  // The role also removes the node attributes: see recordsAgain.
  await stage.must(node, [
    'env',
    'CIB_file=/root/now.xml',
    'cibadmin',
    '--force',
    '--delete-all',
    '--xpath',
    '/cib/configuration/nodes/*/*',
  ]);
  const { code, stdout } = await stage.on(node, [
    'crm_diff',
    '--no-version',
    '-o',
    '/root/now.xml',
    '-n',
    '/root/new.xml',
  ]);
  expect(code === 0 || onlyReordersProperties(stdout), `the role would change the CIB:\n${stdout}`);
  await stage.must(node, corosyncCommand(given, '/root/corosync.conf'));
  const { stdout: difference } = await stage.on(node, ['diff', '/etc/corosync/corosync.conf', '/root/corosync.conf']);
  const others = difference.split('\n').filter((line) => /^[<>]/.test(line) && !/^< *cluster_uuid: /.test(line));
  expect(others.length === 0, `the role would change corosync.conf:\n${difference}`);
}

/** The role removes the node attributes in every run. The agent records them again, and the primary stays. */
async function recordsAgain(stage: Stage): Promise<void> {
  const [node] = stage.nodes;
  const before = await untilHealthy(stage, 60);
  const readPid = () => shell(stage, primaryOf(before) ?? '', 'head -n 1 /var/lib/postgresql/15/main/postmaster.pid');
  const pid = await readPid();
  await stage.must(node, ['cibadmin', '--force', '--delete-all', '--xpath', '/cib/configuration/nodes/*/*']);
  const records = async () =>
    (await stage.must(node, ['cibadmin', '--query', '--scope=nodes'])).match(/name="postgresql-data-status"/g);
  await waitUntil('both nodes have a record again', async () => (await records())?.length === 2, 60);
  const after = await untilHealthy(stage, 60);
  expect(primaryOf(after) === primaryOf(before) && (await readPid()) === pid, 'the primary was restarted or moved');
}

/** Removes everything that an administrator or cfha has configured, in one change, as the role does. */
const purge = `cd /root; cibadmin --query >now.xml; cp now.xml new.xml
CIB_file=new.xml cibadmin --force --delete-all --xpath "$1"
crm_diff --no-version -o now.xml -n new.xml >patch.xml || [ $? = 1 ]
cibadmin --patch --xml-file patch.xml`;

const gone = [
  'no resource fencing',
  'no resource pgvip',
  'no resource postgresql',
  'no clone postgresql-clone',
  'no constraint colocation',
  'no constraint order',
  'priority-fencing-delay is not set',
  'resource-stickiness is not set',
];

async function repairsCluster(stage: Stage): Promise<void> {
  const primary = primaryOf(await untilHealthy(stage, 60)) ?? '';
  await sql(stage, primary, 'CREATE TABLE survives AS SELECT 42 AS n');
  await stage.must(primary, ['sh', '-euc', purge, 'purge', removed]);
  const drift = await expectBootstrap(stage, 3, '--check');
  for (const what of gone) expect(drift.includes(what), `--check does not name: ${what}`);
  await restores(stage);
}

/** The role renames the cluster, too, which restarts it. */
async function renamed(stage: Stage): Promise<void> {
  const rename = `sed -i 's/cluster_name: .*/cluster_name: my-cluster/' /etc/corosync/corosync.conf`;
  await pcs(stage, stage.nodes[0], 'cluster', 'stop', '--all');
  for (const node of stage.nodes) await shell(stage, node, rename);
  await pcs(stage, stage.nodes[0], 'cluster', 'start', '--all', '--wait=60');
  const refused = await expectBootstrap(stage, 2);
  expect(refused.includes('FOREIGN_CLUSTER') && refused.includes('pcs cluster destroy'), 'the message has no remedy');
  for (const node of stage.nodes) await pcs(stage, node, 'cluster', 'destroy');
  await restores(stage);
}

/** bootstrap makes the region healthy again, with its data. */
async function restores(stage: Stage): Promise<void> {
  await expectBootstrap(stage, 0);
  const primary = primaryOf(await untilHealthy(stage, 60)) ?? '';
  expect((await sql(stage, primary, 'SELECT n FROM survives')).trim() === '42', 'the data are not those of before');
  await expectBootstrap(stage, 0, '--check');
}

export const clusterCases: readonly RegionCase[] = [
  {
    name: 'the role ha_cluster changes nothing in the cluster with the variables of cfha export',
    from: 'bootstrapped',
    ends: 'as it began',
    level: 'full',
    play: describesCluster,
  },
  {
    name: 'the role ha_cluster removes the records of the data, and the agent writes them again',
    from: 'bootstrapped',
    ends: 'as it began',
    level: 'full',
    play: recordsAgain,
  },
  {
    name: 'what the role ha_cluster removes without these variables is named by --check, and repaired by bootstrap',
    from: 'bootstrapped',
    level: 'full',
    play: async (stage) => {
      await repairsCluster(stage);
      await renamed(stage);
    },
  },
];
