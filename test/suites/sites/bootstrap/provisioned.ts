// A pair for which bootstrap provides everything: packages, disks for the data, both archives, and a route.
import { withDisks, type Disks } from '../../../harness/region/disks.ts';
import { strip } from '../../../harness/region/kinds/bare-servers.ts';
import { data, gtm, sites, type Pair } from '../../../harness/sites/pair.ts';
import { offerPackages } from '../../../harness/testbed/disks/packages.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { ask, bootBareHosts, expectRun, untilNoDrift, writeSitesFile } from './stage.ts';

const archive = { write: '/srv/wal', read: '/srv/mirror' };
const mounts = { write: { from: '/dev/archive' }, read: { from: '/dev/mirror' } };
const routes = [{ to: '10.19.8.0/21', via: '10.77.0.1' }];

/** The first site gets its mirror only later, as in the reference. */
function writeFile(pair: Pair, mountsOfFirst: object): void {
  writeSitesFile(pair, {
    first: { host: 'db1', address: addressOf('db1'), mounts: mountsOfFirst, routes },
    second: { host: 'db2', address: addressOf('db2'), mounts },
    witnesses: { secret: { file: 'witness.secret' }, hosts: [addressOf(gtm)] },
    archive,
    site_login: 'create',
    packages: 'install',
    storage: { device: '/dev/data' },
    postgres: { version: 15 },
  });
}

async function prepareSite(pair: Pair, site: string, { make, attach }: Disks): Promise<void> {
  await offerPackages(pair.testbed.layout, site, { suite: 'bookworm', names: ['postgresql-15'] });
  await attach(site, await make({ name: `data-${site}`, size: '3G' }), 'data');
  for (const name of ['archive', 'mirror'])
    await attach(site, await make({ name: `${name}-${site}`, size: '1G', filesystem: [] }), name);
}

async function expectProvisions(pair: Pair): Promise<void> {
  for (const site of sites) {
    const mounted = await pair.sh(
      site,
      `for at in ${data} ${archive.write} ${archive.read}; do findmnt -nro SOURCE,OPTIONS -T $at; done`,
    );
    expect(/^(\/dev\/loop\d+ rw.*\n){2}\/dev\/loop\d+ ro.*\n$/.test(mounted), `${site} has the mounts\n${mounted}`);
  }
  await pair.sh('db1', `ip route | grep '10.19.8.0/21 via 10.77.0.1'`);
  await ask(pair, 'db1', 'create table t (); select pg_switch_wal()');
  const hasWal = async () => (await pair.sh('db1', `find ${archive.write} -type f -size +1M`)) !== '';
  await waitUntil('the archive has WAL', hasWal, 120);
}

export async function provisionPair(testbed: Testbed): Promise<void> {
  const pair = await bootBareHosts(testbed, { purge: strip });
  await withDisks(testbed, async (disks) => {
    for (const site of sites) await prepareSite(pair, site, disks);
    writeFile(pair, { write: mounts.write });
    await expectRun(pair, { code: 0, says: 'db1 is the primary, db2 streams from it' });
    writeFile(pair, mounts);
    await expectRun(pair, { code: 3, says: `db1: ${archive.read} is not mounted` }, '--check');
    await expectRun(pair, { code: 0, says: `mount /dev/mirror at ${archive.read}` }, '--verbose');
    await expectProvisions(pair);
    await untilNoDrift(pair);
  });
}
