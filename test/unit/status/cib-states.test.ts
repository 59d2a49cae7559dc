// States that the CIB alone shows. The suite health proves the alert of each code, and daytwo the way from a node to
// Prometheus.
import { expect, it } from '@jest/globals';
import { requireTicketArgv } from '../../../lib/pacemaker/cib/site-role.ts';
import { isTemporaryConstraint } from '../../../status/judge/configuration/constraints.ts';
import { judgeInspection } from '../../../status/judge/inspection-judgement.ts';
import { services } from '../../../status/present/check/services.ts';
import { buildRegionState } from '../../../status/report/region-state.ts';
import { diagnoseRegion } from '../../../verify/diagnose/diagnosis.ts';
import { facts, recorded } from '../verify/pretend-nodes.ts';

const add = (name: string, value: string): string => `$&<nvpair id="added" name="${name}" value="${value}"/>`;
const ban = '$&<rsc_location id="cli-ban-db2" rsc="postgresql-clone" node="db2" score="-INFINITY"/>';
const standbyHistory = /<lrm_resource id="postgresql"(?!.*<lrm_resource id="postgresql").*?<\/lrm_resource>/s;

it.each([
  ['MAINTENANCE', 3, 'failover', /<cluster_property_set .*?>/, add('maintenance-mode', 'true')],
  ['NODE_IN_STANDBY', 3, 'failover', 'id="nodes-2">', add('standby', 'on')],
  ['CONSTRAINTS_LEFT', 3, 'failover', '<constraints>', ban],
  ['SERVER_STOPPED', 3, 'failover', standbyHistory, ''],
  ['AGENT_LOCKED_OUT', 3, 'failover', 'value="HS:async"/>', add('postgresql-obstacle', 'FULL: no room')],
  ['FENCING_OFF', 3, 'fencing', /(?<="stonith-enabled" value=")true/, 'false'],
  ['VIP_ELSEWHERE', 4, 'writable', /<lrm_resource id="pgvip".*?<\/lrm_resource>/gs, ''],
] as const)('%s has the exit code %d, fails the check %s, and is diagnosed', (...[code, exit, service, from, to]) => {
  const [found, now] = [facts({}, recorded.replace(from, to)), new Date(1000)];
  const state = buildRegionState(found.cib.view, { local: undefined, fencing: [], now });
  expect(state.status.code).toBe(exit);
  expect([state.status.not_writable, ...state.status.problems.map((one) => one.code)]).toContain(code);
  expect(services[service].measure(state).state).toBe(service === 'failover' ? 'warning' : 'critical');
  expect(JSON.stringify(diagnoseRegion(judgeInspection(found), { file: undefined, isInspected: true }))).toContain(
    `"${code}"`,
  );
});

it('takes the ticket constraint of a site for no leftover', () => {
  const ticket = `$&${requireTicketArgv('postgresql-clone', 'Promoted').at(-1)?.replace('--xml-text=', '') ?? ''}`;
  const { cib } = facts({}, recorded.replace('<constraints>', ticket));
  expect(cib.constraints.map(({ id }) => id)).toContain('cfha-site-ticket');
  expect(cib.constraints.filter(isTemporaryConstraint)).toEqual([]);
});
