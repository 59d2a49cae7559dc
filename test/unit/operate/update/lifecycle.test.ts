import { describe, expect, it } from '@jest/globals';
import type { Removal } from '../../../../lib/node/procedure/removal-record.ts';
import type { Hosts } from '../../../../lib/host/hosts.ts';
import type { View } from '../../../../lib/pacemaker/cib/region-view.ts';
import { isStoppedByCommand, writeStopRecordArgv } from '../../../../lib/pacemaker/stop-record.ts';
import { choosePrimary } from '../../../../operate/update/lifecycle/choice.ts';
import { planRemoval } from '../../../../operate/update/lifecycle/removal/plan.ts';
import { callsCfha } from '../../../../operate/update/lifecycle/removal/settings.ts';
import { listUnitFiles } from '../../../../operate/update/lifecycle/removal/units.ts';
import { findSilentNodes } from '../../../../operate/update/lifecycle/survey.ts';
import { aSpec } from '../../bootstrap/pretend-hosts.ts';
import { aNodeView, aView } from '../roles/pretend-view.ts';

/** db1 was the primary, and the standbys db2, db3, … had these states. */
function afterPowerLoss(...states: readonly string[]): View {
  const nodes = ['LATEST', ...states].map((state, n) =>
    aNodeView(`db${n + 1}`, { role: undefined, attributes: { 'pg-data-status': state } }),
  );
  const parameters = { rep_mode: 'sync', synchronous_standbys: states.length > 1 ? '1' : '0' };
  return aView({ nodes, parameters, quorate: false });
}

function afterStop(view: View, ...complete: readonly string[]): View {
  const record = writeStopRecordArgv(view, complete).at(-1)?.replace('--parameter-value=', '') ?? '';
  return { ...view, meta: { 'target-role': 'Stopped', 'cfha-stop': record } };
}

const choose = (view: View, ...promotable: readonly string[]) =>
  choosePrimary(view, {
    promotable,
    absent: view.nodes.map(({ name }) => name).filter((name) => !promotable.includes(name)),
  });

const two = afterPowerLoss('STREAMING|SYNC');
const three = afterPowerLoss('STREAMING|QUORUM', 'STREAMING|QUORUM');

it('names the nodes that do not answer, each with the last line of its error', async () => {
  const refusal = { code: 255, stdout: '', stderr: 'Warning: a banner\nssh: No route to host\n' };
  const run = (node: string) => Promise.resolve(node === 'db2' ? refusal : { code: 0, stdout: '', stderr: '' });
  expect(await findSilentNodes({ names: ['db1', 'db2'], run })).toEqual(new Map([['db2', 'ssh: No route to host']]));
});

describe('cfha start', () => {
  it('promotes the former primary, or else a standby that had all WAL', () => {
    expect(choose(afterStop(two, 'db1', 'db2'), 'db2', 'db1')).toEqual({ proven: 'db1', forced: [] });
    expect(choose(afterStop(two, 'db1', 'db2'), 'db2')).toEqual({ proven: 'db2', forced: [] });
    expect(choose(afterStop(three, 'db1', 'db3'), 'db2', 'db3')).toEqual({ proven: 'db3', forced: [] });
    expect(choose(afterStop(three, 'db1', 'db3'), 'db3')).toEqual({ proven: 'db3', forced: ['db3'] });
  });

  it.each([
    ['db1', 'If db2 was promoted', two],
    ['db2', 'If the primary continued without it', two],
    ['db2', 'their number is unknown', three],
    ['db2', 'their number is unknown', afterStop(afterPowerLoss('DISCONNECT'), 'db1')],
  ])('warns if %s returns alone without a proof: %s', (node, text, view) => {
    expect(choose(view, node).loss).toContain(text);
  });

  it('leaves the election to the agents if a majority returns with the primary', () => {
    expect([choose(two, 'db1', 'db2'), choose(three, 'db1', 'db3')]).toEqual([{ forced: [] }, { forced: [] }]);
  });

  it('forces no former primary, and no node while all answer', () => {
    expect(choose(afterStop(three, 'db1', 'db2', 'db3'), 'db1')).toEqual({ proven: 'db1', forced: [] });
    expect(choosePrimary(two, { promotable: ['db2'], absent: [] })).toEqual({ forced: [] });
  });

  it('forces a standby that its agent would not promote', () => {
    const view = afterPowerLoss('DISCONNECT');
    expect(choose(view, 'db2').forced).toEqual(['db2']);
    expect(choose(afterStop(view, 'db1', 'db2'), 'db2')).toEqual({ proven: 'db2', forced: ['db2'] });
  });

  it.each([
    ['serves', {}, false],
    ['has no quorum', { quorate: false }, true],
    ['has no primary', { nodes: two.nodes }, true],
  ])('asks for consent to a loss without db2 unless the region serves: it %s', (_, changes, isAsked) => {
    expect(choose(aView(changes), 'db1').loss !== undefined).toBe(isAsked);
  });

  it('trusts no record of a stop after a later promotion', () => {
    const view = afterStop(two, 'db1', 'db2');
    const nodes = view.nodes.map((node) => ({
      ...node,
      attributes: { ...node.attributes, 'pg-timeline': '00000002-7' },
    }));
    expect([isStoppedByCommand(view), isStoppedByCommand({ ...view, nodes })]).toEqual([true, false]);
    expect(choose({ ...view, nodes }, 'db2').loss).toBeDefined();
  });
});

describe('cfha remove', () => {
  it('refuses while a node follows the old server, which would keep its slot', async () => {
    const present = ['db1', 'db2'];
    const run: Hosts['run'] = (node, { argv }) =>
      Promise.resolve({ code: argv[0] === 'test' && node === 'db1' ? 1 : 0, stdout: '', stderr: '' });
    const region = { spec: aSpec(), hosts: { names: present, run }, report: () => undefined, present };
    await expect(planRemoval({ ...region, silent: new Map() }, 'dc1')).rejects.toThrow(
      'cfha cutover REGION.yaml --abort',
    );
  });

  it.each([
    ['/usr/sbin/cfha wal archive %p %f', true],
    ['cfha wal archive %p %f', true],
    ['pgbackrest --config=/etc/cfha/pgbackrest.conf --stanza=cfha archive-push %p', false],
  ])('knows whether %s calls cfha', (command, expected) => {
    expect(callsCfha(command)).toBe(expected);
  });

  it.each([
    ['/usr/bin', 'postgresql.service'],
    ['/usr/pgsql-16/bin', 'postgresql-16.service'],
  ])('gives the data directory to the unit of %s', (bindir, unit) => {
    const data = "/srv/it's 1%";
    const addresses = [{ address: 'fd00::100', prefix: '64', device: 'eth0' }];
    const removal: Removal = {
      format: 1,
      region: 'dc1',
      primary: 'db1',
      version: 16,
      port: 5432,
      data,
      bindir,
      config: `${data}/postgresql.conf`,
      agentFolder: '/tmp',
      slots: [],
      addresses,
    };
    const [address, dropIn] = listUnitFiles(removal, {
      wal: { kind: 'link', path: '/wal/pg_wal' },
      tablespaces: [{ oid: '16400', location: '/fast' }],
    });
    expect(dropIn?.content).toMatch(/^RequiresMountsFor=.* \/wal\/pg_wal \/fast$/m);
    expect(address?.content).toContain('ip address replace fd00::100/64 dev eth0 nodad');
    expect(dropIn?.path).toBe(`/etc/systemd/system/${unit}.d/data.conf`);
    expect(dropIn?.content).toContain(String.raw`Environment='PGDATA=/srv/it\'s 1%%'`);
  });
});
