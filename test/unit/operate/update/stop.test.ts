// cfha stop refuses where it could not prove how PostgreSQL has ended, or would abort other work.
import { expect, it } from '@jest/globals';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { parseCib } from '../../../../lib/pacemaker/cib/sections.ts';
import { planShutdown } from '../../../../operate/update/lifecycle/stop.ts';
import { aSpec } from '../../bootstrap/pretend-hosts.ts';
import { aView, primary, standby } from '../roles/pretend-view.ts';

/** `backup`: the state of the backup's unit on db2. */
type Facts = Partial<View> & { isLive?: boolean; isSilent?: boolean; backup?: string };

async function planSteps({ isLive = true, isSilent = false, backup = 'inactive', ...changes }: Facts) {
  const run: Hosts['run'] = (node, { argv }) => {
    const state = node === 'db2' ? backup : 'inactive';
    return Promise.resolve({ code: 0, stdout: argv.includes('cfha-backup.service') ? state : '', stderr: '' });
  };
  const region = {
    spec: aSpec(),
    hosts: { names: ['db1', 'db2'], run },
    report: () => undefined,
    present: isSilent ? ['db1'] : ['db1', 'db2'],
    silent: new Map(isSilent ? [['db2', 'No route to host']] : []),
  };
  const survey = { on: 'db1', cib: parseCib('<cib><configuration/></cib>'), isLive, view: aView(changes) };
  return (await planShutdown(region, survey)).steps.map(({ says }) => says.split(/[,:]/)[0]);
}

const withDb2 = (changes: Parameters<typeof standby>[1]) => ({ nodes: [primary('db1'), standby('db2', changes)] });
const rejoining = { attributes: { 'pg-rejoin': 'clone' } };
const stopped = (record: string) => ({ meta: { 'target-role': 'Stopped', 'cfha-stop': record } });
const all = ['stop PostgreSQL', 'check that the shutdown was clean', 'stop the cluster on db1'];

it.each<[string, Facts]>([
  ['db2 does not answer over ssh', { isSilent: true }],
  ['the cluster does not run', { isLive: false }],
  ['adding or removing db2', { bans: [{ id: 'cfha-node-change-db2', node: 'db2', avoids: true, bans: true }] }],
  ['paused or unmanaged', { maintenance: true }],
  ['paused or unmanaged', { meta: { 'is-managed': 'false' } }],
  ['paused or unmanaged', withDb2({ attributes: { maintenance: 'on' } })],
  ['a node is missing and may still run', { quorate: false }],
  ['a node is missing and may still run', withDb2({ online: false, lost: true })],
  ['no working primary', { nodes: [standby('db1'), standby('db2')] }],
  ['db2 is rejoining', withDb2(rejoining)],
  ['a backup is running on db2', { backup: 'activating' }],
  ['exactly one node as the last primary', withDb2({ attributes: { 'pg-data-status': 'LATEST' } })],
])('refuses: %s (%j)', async (says, facts) => {
  await expect(planSteps(facts)).rejects.toThrow(says);
});

it.each<[string, Facts]>([
  ['is healthy', {}],
  ['has a failed backup', { backup: 'failed' }],
  ['has lost a node during its rejoin', { ...withDb2({ ...rejoining, online: false }), isSilent: true }],
  ['has a stop that was interrupted before its check', { ...stopped('-,-'), backup: 'activating' }],
])('stops a region that %s', async (_, facts) => {
  expect(await planSteps(facts)).toEqual(all);
});

it.each<[string, Facts]>([
  ['has its record', stopped('-,- db1 db2')],
  ['has lost the quorum', { ...stopped('-,-'), quorate: false }],
])('stops only the cluster if an interrupted stop %s', async (_, facts) => {
  expect(await planSteps(facts)).toEqual(all.slice(-1));
});
