import { expect, it } from '@jest/globals';
import { buildRegionHealthyGoal } from '../../../../bootstrap/cluster/health-goals.ts';
import { reachGoals } from '../../../../bootstrap/engine/goal-loop.ts';
import { getHostFacts } from '../../../../bootstrap/look/facts.ts';
import { buildDatabasesPresentGoal } from '../../../../bootstrap/database/databases-goal.ts';
import { listGoals } from '../../../../bootstrap/plan.ts';
import { aContext, PretendHosts } from '../pretend-hosts.ts';

it.each([
  [['login', 'replication', 'expires'], "VALID UNTIL 'infinity'"],
  [['login', 'replication', 'connections 0'], 'CONNECTION LIMIT -1'],
  [['connections -1'], 'LOGIN REPLICATION'],
  [['login', 'replication', 'connections 20'], undefined],
])('a replication role with %j gets %s before bootstrap waits for the standbys', async (replicator, clauses) => {
  const context = aContext();
  const hosts = new PretendHosts(context);
  await reachGoals(listGoals(context), hosts.facts, hosts);
  const host = getHostFacts(hosts.facts, 'db1');
  if (host.server.state !== 'primary') throw new Error('no primary');
  const server = { ...host.server, attributes: { ...host.server.attributes, replicator } };
  const facts = { hosts: { ...hosts.facts.hosts, db1: { ...host, server } } };
  const repair = clauses && `SET synchronous_commit = local;\nALTER ROLE "replicator" ${clauses};\n`;
  expect(buildRegionHealthyGoal(context).commands(facts)[0]?.input).toBe(repair);
  expect(buildDatabasesPresentGoal(context).lacks(facts)).toHaveLength(clauses === undefined ? 0 : 1);
});
