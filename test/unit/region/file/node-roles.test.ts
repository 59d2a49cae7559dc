import { expect, it } from '@jest/globals';
import { findNodeRoleDifferences } from '../../../../bootstrap/cluster/cib/role-differences.ts';
import { parseCibConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import { findNodeRoleProblems } from '../../../../region/file/consistency/placement.ts';
import { aFile, aSpec } from '../../bootstrap/pretend-hosts.ts';

const reader = { role: 'reader' };
const delayed = { role: 'reader', replay_delay: '1h' };

it.each([
  [[{}, reader], {}, 'a failover needs 2 nodes'],
  [[{}, {}, reader], { replication: { synchronous_standbys: 2 } }, 'needs 3 nodes'],
  [[{}, { replay_delay: 5 }], {}, 'role: reader as well'],
  [[{}, {}, delayed], {}, 'postgres.archive as well'],
  [[{}, {}, delayed], { archive: {}, replication: { logical_slots: 'synchronised' } }, 'the slot'],
])('refuses the nodes %j with %j', (nodes, postgres, text) => {
  expect(findNodeRoleProblems({ nodes, postgres })).toMatchObject([{ expected: expect.stringContaining(text) }]);
});

it('lets a delayed reader continue from the repository', () => {
  expect(findNodeRoleProblems({ nodes: [{}, {}, delayed], backup: { repository: {} } })).toEqual([]);
});

const { postgresql, clone } = aSpec().cluster.resources;
const stale = [`db3 is a reader, not a standby`, `the constraint ${clone}-reader-db3 belongs to no reader`];

it.each([
  ['stays', [reader], 'DB3', []],
  ['has not joined yet', [reader], 'db1', []],
  ['gets a delay', [delayed], 'DB3', ['db3 is a reader, not a reader with a replay delay of 3600 s']],
  ['becomes a standby', [{}], 'DB3', stale],
  ['is about to leave', [], 'DB3', []],
  ['has left', [], 'db1', stale],
])('compares a reader that %s', (_, more, member, wanted) => {
  const found = parseCibConfiguration(`<cib><configuration><nodes><node id="1" uname="${member}"/></nodes><resources>
    <primitive id="${postgresql}"><meta_attributes><nvpair name="cfha-readers" value="db3"/></meta_attributes></primitive></resources>
    <constraints><rsc_location id="${clone}-reader-db3"/></constraints></configuration></cib>`);
  const spec = aSpec({
    nodes: [...aFile.nodes, ...more.map((keys) => ({ name: 'DB3', address: '10.77.0.13', ...keys }))],
  });
  expect(findNodeRoleDifferences(spec, found).flatMap(({ descriptions }) => descriptions)).toEqual(wanted);
});
