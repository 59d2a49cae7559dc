import { describe, expect, it } from '@jest/globals';
import { listNodeSourceAddresses } from '../../../../region/inventory/virtual-ips.ts';
import {
  findAdoptionDifferences,
  findCibDifferences,
  findResourcesWithOtherAgent,
  isFixableDuringAdoption,
  listEditCommands,
} from '../../../../bootstrap/cluster/cib/configuration-differences.ts';
import { listSharedObstacles } from '../../../../bootstrap/cluster/cib/constraint-differences.ts';
import { deriveRegionFile } from '../../../../bootstrap/init/running-cluster.ts';
import { parseCibConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { listDormantConstraintIds } from '../../../../lib/pacemaker/cib/location-constraints.ts';
import { parseXmlDocument } from '../../../../lib/pacemaker/cib/xml-parser.ts';
import { selectDialect } from '../../../../lib/pacemaker/dialect.ts';
import { createCibEditor } from '../../../../lib/pacemaker/pcs.ts';
import { parseCibFacts } from '../../../../status/facts/cib-facts.ts';
import {
  aRunningCluster,
  deriveConfiguration,
  deriveSpec,
  formatCibWithSets,
  guideLayouts,
  wikiCib,
} from './guide-layouts.ts';

describe.each(guideLayouts)('a cluster with $name', ({ xml, removed, added }) => {
  it('is the same to the status and to init', () => {
    const { vip, cluster, postgres } = deriveSpec(xml);
    expect(cluster.resources).toEqual({
      postgresql: 'pgsql',
      clone: 'ms',
      vip: 'vip-master',
      replication_vip: 'vip-rep',
    });
    expect(postgres).toMatchObject({ data: '/var/lib/pgsql/data', replication: { user: 'postgres' } });
    expect(parseCibFacts(xml, undefined).view).toMatchObject({
      clone: 'ms',
      vip: { id: 'vip-master', address: vip?.address },
    });
  });

  it('keeps its addresses running, and the constraints that fit', () => {
    const [wanted, found] = [deriveConfiguration(xml), parseCibConfiguration(xml)];
    expect(findCibDifferences(wanted, found).every(isFixableDuringAdoption)).toBe(true);
    expect(findResourcesWithOtherAgent(wanted, found)).toMatchObject([{ resource: 'pgsql' }]);
    const editor = createCibEditor('/f', selectDialect({}));
    const commands = listEditCommands(findAdoptionDifferences(wanted, found), editor).map((argv) => argv.join(' '));
    expect(commands.flatMap((one) => /constraint delete (.*)/.exec(one)?.[1] ?? [])).toEqual(removed);
    expect(commands.filter((one) => /constraint (order|colocation)/.test(one))).toHaveLength(added);
    expect(commands.filter((one) => / stop .*on-fail=fence/.test(one))).toHaveLength(3);
    expect(commands.join()).not.toMatch(/resource (create|promotable)|vip-slave|stickiness/);
  });
});

it('a set with another resource is left to the administrator', () => {
  const xml = formatCibWithSets(['vip-master', 'vip-rep', 'vip-slave']);
  expect(listSharedObstacles(deriveConfiguration(xml), parseCibConfiguration(xml))).toEqual(['after']);
});

it('the standbys are admitted from a network only if their addresses in it are unknown', () => {
  const listNetworks = (xml: string) => listNodeSourceAddresses(deriveSpec(xml)).filter((one) => one.includes('/'));
  expect(listNetworks(wikiCib.replaceAll('10.77.0.101', '10.2.0.101'))).toEqual(['10.2.0.0/24']);
  expect(listNetworks(wikiCib.replaceAll('"24"', '"32"'))).toEqual([]);
});

it('init chooses passwords only for roles without one, and an owner other than postgres', () => {
  expect(deriveRegionFile(aRunningCluster(wikiCib))).toMatchObject({ unsetPasswords: ['replicator.password'] });
  expect(deriveRegionFile(aRunningCluster(wikiCib, 'postgres'))).toMatchObject({
    file: { postgres: { database: { owner: 'shop_owner' } } },
    unsetPasswords: ['replicator.password', 'shop_owner.password'],
  });
});

it('init refuses a server on shared storage', () => {
  expect(deriveRegionFile(aRunningCluster(wikiCib.replaceAll(/(<\/?)master/g, '$1group')))).toHaveProperty('problem');
});

it.each([
  ['ping', '100', ['l']],
  ['ping', '0', []],
  ['#uname', '100', []],
])('a ban by %s, with the result %s of a ping: dormant are %j', (attribute, ping, ids) => {
  const constraints =
    parseXmlDocument(`<constraints><rsc_location id="l" rsc="ms"><rule score="-INFINITY" boolean-op="or">
    <expression attribute="ping" operation="not_defined"/><expression attribute="${attribute}" operation="lt" value="100"/>
    </rule></rsc_location></constraints>`);
  const nodes = [
    { online: true, attributes: { ping } },
    { online: false, attributes: {} },
  ];
  expect(listDormantConstraintIds(constraints, 'ms', nodes)).toEqual(ids);
});
