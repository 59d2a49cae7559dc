// What Pacemaker's scheduler makes of the rules for the readers' virtual IP.
import assert from 'node:assert/strict';
import { deriveReadersKey } from '../../../bootstrap/init/running-addresses.ts';
import { derivePreferenceKey } from '../../../bootstrap/init/running-cluster.ts';
import { parseCibConfiguration } from '../../../lib/pacemaker/cib/configuration.ts';
import { buildRegionView, findPrimaryNode } from '../../../lib/pacemaker/cib/region-view.ts';
import { parseCib } from '../../../lib/pacemaker/cib/sections.ts';
import { cibPath } from '../../harness/platforms/cib-file.ts';
import { inEachRelease, type Release } from '../../harness/platforms/in-release.ts';
import { aFile, aSpec } from '../../unit/bootstrap/pretend-hosts.ts';
import { loadRegion } from './fencing/pcs-commands.ts';

const readers = { address: '10.77.0.101', prefix: 24, max_lag: 10 };
const window = { days: ['sat', 'sun'], hours: '22:00-04:00', time_zone: '+01:00' };
const cluster = { preferred_primary: { node: 'db1', healthy_for: 60, window } };

/** `values`: the status, the promotion score and the readers' mark. */
function formatNode(id: number, values: string): string {
  const names = ['postgresql-status', 'master-postgresql', 'cfha-serves-readers'];
  const pairs = values
    .split(' ')
    .map((value, n) => `<nvpair id="a${id}-${n}" name="${names[n] ?? ''}" value="${value}"/>`);
  return `<node id="${id}" uname="db${id}"><instance_attributes id="a${id}">${pairs.join('')}</instance_attributes></node>`;
}

const steps = [
  {
    db1: 'STOP -INFINITY',
    db2: 'STOP -INFINITY',
    event: '--quorum=true -u db1 -u db2',
    primary: undefined,
    on: undefined,
  },
  { db1: 'PRI 1000', db2: 'HS:sync 100', primary: 'db1', on: 'db1' },
  { db1: 'PRI 1000', db2: 'HS:sync 100 yes', primary: 'db1', on: 'db2' },
  { db1: 'PRI 1000', db2: 'STOP -INFINITY yes', primary: 'db1', on: 'db1' },
  // The address does not move until the promotion has happened.
  { db1: 'STOP -INFINITY', db2: 'HS:alone 1000', primary: 'db2', on: 'db1' },
  { db1: 'HS:sync 100', db2: 'PRI 1000', primary: 'db2', on: 'db2' },
  // A failed stop fences no primary.
  { db1: 'HS:sync 100 yes', db2: 'PRI 1000', event: '-i pgvip-readers_stop_0@db2=1', primary: 'db2', on: undefined },
  { db1: 'HS:alone 1000', db2: 'PRI 1000', event: '--node-fail=db2', primary: 'db1', on: undefined },
  { db1: 'PRI 1000', db2: 'STOP -INFINITY', primary: 'db1', on: 'db1' },
];

async function placeAddress(release: Release): Promise<void> {
  const cib = await loadRegion(release);
  await cib.configure(aSpec({ vip: { ...aFile.vip, readers }, cluster }));
  const configuration = parseCibConfiguration(cib.read());
  assert.deepEqual(deriveReadersKey(configuration), { readers });
  assert.deepEqual(derivePreferenceKey(configuration, 'postgresql-clone'), cluster);
  await cib.configure(aSpec({ vip: { ...aFile.vip, readers: { address: '10.77.0.102' } } }));
  for (const { db1, db2, event = '', primary, on } of steps) {
    cib.write(cib.read().replace(/<nodes>.*<\/nodes>/s, `<nodes>${formatNode(1, db1)}${formatNode(2, db2)}</nodes>`));
    const said = await release.shell(
      `crm_simulate -x ${cibPath} ${event} -S -O /run/next.xml; mv /run/next.xml ${cibPath}`,
    );
    const view = buildRegionView(parseCib(cib.read()), undefined);
    assert.deepEqual(
      [findPrimaryNode(view)?.name, view.vip?.on, view.readersVip?.on],
      [primary, primary, on],
      `${db1}, ${db2}: ${said}`,
    );
  }
}

export const readersVipCases = inEachRelease(
  'the virtual IP for readers follows its mark, and stays out of a promotion',
  'full',
  placeAddress,
);
