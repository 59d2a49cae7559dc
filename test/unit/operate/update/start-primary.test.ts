import { expect, it } from '@jest/globals';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import { watchElection } from '../../../../operate/update/lifecycle/choice.ts';
import { startPrimary } from '../../../../operate/update/lifecycle/start-primary.ts';
import { aSpec } from '../../bootstrap/pretend-hosts.ts';
import { aNodeView, aView } from '../roles/pretend-view.ts';

type Attributes = Readonly<Record<string, string>>;

function formatNodeState(name: string, attributes: Attributes): string {
  const pairs = Object.entries(attributes).map(([key, value]) => `<nvpair name="${key}" value="${value}"/>`);
  const operation = attributes['postgresql-status'] === 'PRI' ? 'promote' : 'start';
  return `<node_state id="${name}" uname="${name}" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes><instance_attributes>${pairs.join('')}</instance_attributes></transient_attributes>
<lrm><lrm_resources><lrm_resource id="postgresql"><lrm_rsc_op operation="${operation}" call-id="1" rc-code="0"/></lrm_resource></lrm_resources></lrm>
</node_state>`;
}

const formatCib = (db1: Attributes, db2: Attributes): string => `<cib have-quorum="1"><configuration>
<nodes><node id="db1" uname="db1"/><node id="db2" uname="db2"/></nodes>
<resources><primitive id="postgresql" class="ocf" provider="heartbeat" type="pgsql"/></resources>
</configuration><status>${formatNodeState('db1', db1)}${formatNodeState('db2', db2)}</status></cib>`;

/** db1 is chosen, and gets these attributes. db2 is promoted once the ban is gone. Ctrl-C arrives during the ban. */
async function start(db1: Attributes): Promise<readonly string[]> {
  let ban: 'none' | 'set' | 'lifted' = 'none';
  const cibs = {
    none: formatCib({}, {}),
    set: formatCib(db1, {}),
    lifted: formatCib(db1, { 'postgresql-status': 'PRI' }),
  };
  const run: Hosts['run'] = (_, { argv }) => {
    if (argv.join().includes('id="cfha-start"')) ban = argv.includes('--delete') ? 'lifted' : 'set';
    return Promise.resolve({ code: 0, stderr: '', stdout: argv.includes('--query') ? cibs[ban] : '' });
  };
  const present = ['db1', 'db2'];
  const said: string[] = [];
  const report = (line: unknown) => void said.push(String(line));
  const region = {
    spec: aSpec(),
    hosts: { names: present, run },
    report,
    present,
    silent: new Map<string, string>(),
    stopping: () => ban === 'set',
  };
  await startPrimary(region, { proven: 'db1', forced: [] }).catch(report);
  return [ban, said.join()];
}

it.each([
  [{ 'postgresql-data-status': 'DISCONNECT' }, /db1 is outvoted.*has a primary again/],
  [{ 'fail-count-postgresql#promote_0': '1' }, /PostgreSQL failed on db1/],
  [{}, /interrupted while waiting/],
])('cfha start lifts its ban if the chosen node has %j: %s', async (db1, says) => {
  expect(await start(db1)).toEqual(['lifted', expect.stringMatching(says)]);
});

it.each([
  ['is behind', { 'pg-xlog-loc': '04' }, 'db2', [true, true]],
  ['is equal, and elected later', { 'pg-xlog-loc': '05' }, 'db2', [false, false]],
  ['is behind, but elected too', { 'pg-xlog-loc': '04', 'master-pg': '1000' }, 'db2', [false, false]],
  ['takes no part', {}, 'db2', [false, true]],
  ['takes no part, but the winner lacked WAL at the stop', {}, '', [false, false]],
  ['still recovers', { 'pg-recovery': 'start' }, 'db2', [false, false]],
])('whether the chosen node has lost, at once and after a minute, if it %s', (_, attributes, complete, expected) => {
  const winner = aNodeView('db2', { attributes: { 'master-pg': '1000', 'pg-xlog-loc': '05' } });
  const view = aView({
    nodes: [aNodeView('db1', { attributes }), winner],
    meta: { 'cfha-stop': `-,- db1 ${complete}` },
  });
  const hasLost = watchElection(view, 'db1');
  expect([hasLost(view, 0), hasLost(view, 60_000)]).toEqual(expected);
});

it('the chosen node has not lost while no node is elected', () => {
  const view = aView({ nodes: [aNodeView('db1'), aNodeView('db2')], meta: { 'cfha-stop': '-,- db1 db2' } });
  const hasLost = watchElection(view, 'db1');
  expect([hasLost(view, 0), hasLost(view, 60_000)]).toEqual([false, false]);
});
