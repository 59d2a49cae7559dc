// CIBs in the layouts that public guides to the agent pgsql teach, and the region file that `cfha init` derives from
// each.
import { parse } from 'yaml';
import {
  buildDesiredConfiguration,
  type DesiredConfiguration,
} from '../../../../bootstrap/cluster/cib/desired-configuration.ts';
import { findConsistencyProblems } from '../../../../region/file/consistency.ts';
import type { RunningCluster } from '../../../../region/cluster-facts.ts';
import { formatCommentedFile } from '../../../../bootstrap/init/commented-file.ts';
import { deriveRegionFile } from '../../../../bootstrap/init/running-cluster.ts';
import { regionFileSchema, type RegionSpec } from '../../../../region/file/schema.ts';
import { parseCibConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { aContext, aFile } from '../../bootstrap/pretend-hosts.ts';

/** `words`: NAME=VALUE, separated by commas. */
function formatPairs(element: string, id: string, words: string): string {
  const pairs = words
    .split(',')
    .map((word, n) => word.replace(/(.*?)=(.*)/, `<nvpair id="${id}-${n}" name="$1" value="$2"/>`));
  return `<${element} id="${id}">${pairs.join('')}</${element}>`;
}

const formatVip = (id: string, ip: string, stop: string): string =>
  `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2">${formatPairs('instance_attributes', `${id}-a`, `ip=${ip},cidr_netmask=24`)}
<operations><op id="${id}-m" name="monitor" interval="10s" timeout="60s"/><op id="${id}-s" name="stop" interval="0s" timeout="60s" on-fail="${stop}"/></operations></primitive>`;

const colocate = (id: string, score = 'INFINITY'): string =>
  `<rsc_colocation id="with-${id}" rsc="${id}" with-rsc="ms" with-rsc-role="Master" score="${score}"/>`;
const startAfter = (id: string, more = 'symmetrical="false" score="INFINITY"'): string =>
  `<rsc_order id="start-${id}" first="ms" first-action="promote" then="${id}" then-action="start" ${more}/>`;
const stopAfter = (id: string): string =>
  `<rsc_order id="stop-${id}" first="ms" first-action="demote" then="${id}" then-action="stop" symmetrical="false" score="0"/>`;
const tie = (id: string): string => colocate(id) + startAfter(id) + stopAfter(id);
const formatSet = (id: string, more: string, members: readonly string[]): string =>
  `<resource_set id="${id}" ${more}>${members.map((one) => `<resource_ref id="${one}"/>`).join('')}</resource_set>`;

export const wikiCib = `<cib validate-with="pacemaker-3.2" crm_feature_set="3.2.0" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config>${formatPairs('cluster_property_set', 'cib-bootstrap-options', 'stonith-enabled=false,no-quorum-policy=ignore')}</crm_config>
<nodes><node id="1" uname="db1"/><node id="2" uname="db2"/></nodes><resources>
<master id="ms"><primitive id="pgsql" class="ocf" provider="heartbeat" type="pgsql">
${formatPairs('instance_attributes', 'pg-a', 'pgdata=/var/lib/pgsql/data/,rep_mode=sync,node_list=db1 db2,master_ip=10.77.0.101,restart_on_promote=true')}
<operations><op id="m4" name="monitor" interval="4s" timeout="60s"/><op id="m3" name="monitor" interval="3s" timeout="60s" role="Master"/>
<op id="down" name="demote" interval="0s" timeout="60s" on-fail="stop"/><op id="end" name="stop" interval="0s" timeout="60s" on-fail="block"/></operations></primitive>
${formatPairs('meta_attributes', 'ms-m', 'master-max=1,master-node-max=1,clone-max=2,clone-node-max=1,notify=true')}</master>
<group id="g">${formatVip('vip-master', '10.77.0.100', 'block')}${formatVip('vip-rep', '10.77.0.101', 'ignore')}</group>
${formatVip('vip-slave', '10.77.0.102', 'block')}</resources><constraints>${tie('g')}</constraints>
<rsc_defaults>${formatPairs('meta_attributes', 'defaults', 'resource-stickiness=INFINITY,migration-threshold=1')}</rsc_defaults>
</configuration><status/></cib>`;

const grouped = (constraints: string): string => wikiCib.replace(tie('g'), constraints);
const ungrouped = (constraints: string): string => grouped(constraints).replaceAll(/<\/?group[^>]*>/g, '');

export function formatCibWithSets(members: readonly string[]): string {
  return ungrouped(`<rsc_colocation id="with" score="INFINITY">${formatSet('a', '', members)}${formatSet('b', 'role="Master"', ['ms'])}</rsc_colocation>
<rsc_order id="after">${formatSet('c', 'action="promote"', ['ms'])}${formatSet('d', 'action="start"', members)}</rsc_order>`);
}

/** `removed`: the constraints that the adoption replaces. `added`: how many it adds. */
type GuideLayout = Readonly<{ name: string; xml: string; removed: readonly string[]; added: number }>;

const unchanged = { removed: [], added: 0 };

export const guideLayouts: readonly GuideLayout[] = [
  { name: 'the wiki', xml: wikiCib, ...unchanged },
  {
    name: 'a promotable clone',
    xml: wikiCib.replaceAll(/(<\/?)master/g, '$1clone').replace('"master-max" value="1"', '"promotable" value="true"'),
    ...unchanged,
  },
  { name: 'a master without limits', xml: wikiCib.replaceAll(/<nvpair [^>]*-max"[^>]*>/g, ''), ...unchanged },
  { name: 'no group', xml: ungrouped(tie('vip-master') + tie('vip-rep')), ...unchanged },
  { name: 'constraints on the members', xml: grouped(tie('vip-master') + tie('vip-rep')), ...unchanged },
  { name: 'the agent IPaddr', xml: wikiCib.replaceAll('IPaddr2', 'IPaddr'), ...unchanged },
  { name: 'the prefix 32', xml: wikiCib.replaceAll('"24"', '"32"'), ...unchanged },
  {
    name: 'three networks',
    xml: wikiCib.replace('10.77.0.100', '10.1.0.100').replaceAll('10.77.0.101', '10.2.0.101'),
    ...unchanged,
  },
  { name: 'no limit of failures', xml: wikiCib.replace('threshold" value="1"', 'threshold" value="0"'), ...unchanged },
  {
    name: 'an optional start',
    xml: grouped(colocate('g') + startAfter('g', 'symmetrical="false" score="0"') + stopAfter('g')),
    removed: ['start-g'],
    added: 1,
  },
  {
    name: 'a symmetrical order and a finite score',
    xml: grouped(colocate('g', '1000') + startAfter('g', '')),
    removed: ['with-g', 'start-g'],
    added: 3,
  },
  {
    name: 'the addresses first',
    xml: grouped(`${colocate('g')}<rsc_order id="o" first="g" then="ms" then-action="promote"/>`),
    removed: ['o'],
    added: 2,
  },
  {
    name: 'a chain',
    xml: ungrouped(`${tie('vip-master')}<rsc_colocation id="c" rsc="vip-rep" with-rsc="vip-master" score="INFINITY"/>`),
    removed: [],
    added: 3,
  },
  { name: 'sets', xml: formatCibWithSets(['vip-master', 'vip-rep']), removed: ['after'], added: 4 },
];

export function aRunningCluster(xml: string, owner = 'app'): RunningCluster {
  return {
    corosync: { name: 'dc1', nodes: aFile.nodes, twoNode: true, waitForAll: true },
    configuration: parseCibConfiguration(xml),
    addresses: ['10.77.0.11/24', '10.1.0.11/24', '10.2.0.11/24'],
    server: { databases: [{ name: 'shop', owner }], networks: ['10.77.0.0/24'], rolesWithPassword: ['app'] },
  };
}

/** Returns the valid region file of a cluster, with the fence device that the guides lack. */
export function deriveSpec(xml: string): RegionSpec {
  const made = deriveRegionFile(aRunningCluster(xml));
  if ('problem' in made) throw new Error(made.problem);
  const file: unknown = parse(formatCommentedFile({ ...made.file, fencing: aFile.fencing }));
  const problems = findConsistencyProblems(file);
  if (problems.length > 0) throw new Error(JSON.stringify(problems));
  return regionFileSchema.parse(file);
}

export function deriveConfiguration(xml: string): DesiredConfiguration {
  const { spec, layout } = aContext(deriveSpec(xml));
  return buildDesiredConfiguration(spec, layout);
}
