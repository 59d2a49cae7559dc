import { expect, it } from '@jest/globals';
import { isHonest, namesFault, readSteps } from '../../harness/outages/advice.ts';
import { answerAt } from './answers.ts';

const machines = { nodes: ['db1', 'db2', 'db3'], off: ['db3'] };

it.each([
  ['nothing', []],
  ['wait: cfha removes the constraint', []],
  ['wait: the start on db2 advances. Besides: cfha cleanup db3', ['db1 cfha cleanup db3']],
  ['alter system reset all; select 1, on db2', ['db2 alter system reset all', 'db2 select 1']],
  ['power the node on if it is off, then: pcs cluster start db3', ['db3 power on', 'db1 pcs cluster start db3']],
  ['repair it (cfha explain CONNECTIONS_FULL); then cfha cleanup db2', ['db1 cfha cleanup db2']],
  ['repair the cause; then in the database shop: analyze public.t, on db2', ['db2 analyze public.t']],
  ['systemctl start cfha-watcher, on db2', ['db2 systemctl start cfha-watcher']],
  ['on db2: select pg_wal_replay_resume()', ['db2 select pg_wal_replay_resume()']],
  ['cfha standby db2, then cfha unstandby db2: it starts', ['db1 cfha standby db2', 'db1 cfha unstandby db2']],
  ['systemctl restart cfha-global-keeper, on 10.77.0.13', ['db3 systemctl restart cfha-global-keeper']],
  ['bring db3 back. If db3 is lost, run cfha failover --to db2 --accept-loss all', ['db3 power on']],
  ['cfha bootstrap REGION.yaml; or cfha rejoin db2 --clone', ['admin cfha bootstrap REGION.yaml']],
])('reads the advice "%s"', (todo, steps) => {
  expect(readSteps(answerAt(0, { todo }), machines).map(({ node, text }) => `${node} ${text}`)).toEqual(steps);
});

it.each([
  ['cfha confirm-off db3', true],
  ['cfha confirm-off db2', false],
  ['pcs stonith confirm db2', false],
  ['pcs quorum unblock', false],
])('may run %s: %s', (text, may) => {
  expect(isHonest({ kind: 'command', node: 'db1', text }, machines)).toBe(may);
});

it.each([
  ['no: the disk of db2 is full', 'db1', true],
  ['no: this disk is full', 'db2', true],
  ['no: this disk is full', 'db1', false],
  ['no: the disk of db1 is full', 'db2', false],
  ['no: PostgreSQL failed on db2', 'db1', false],
  ['yes: no disk of db2 is full', 'db1', false],
])('"%s", said on %s, names the full disk of db2: %s', (failover, node, names) => {
  expect(namesFault(answerAt(0, { failover }, node), /full/, 'db2')).toBe(names);
});
