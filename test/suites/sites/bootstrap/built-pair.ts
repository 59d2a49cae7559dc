// The pair on which most cases run: `cfha sites bootstrap` builds it from five bare hosts and one file.
import { isDeepStrictEqual } from 'node:util';
import { parse, stringify } from 'yaml';
import { configFile } from '../../../../sites/config/site-name.ts';
import { archive, mirror } from '../../../harness/sites/mirror.ts';
import { gtm, nodeCount, put, setUpTrafficManager, sites, trust, witnesses } from '../../../harness/sites/pair.ts';
import type { Pair, SiteNode } from '../../../harness/sites/pair.ts';
import { dataDiskOf } from '../../../harness/testbed/disks/data-disk.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import type { Testbed } from '../../../harness/testbed/testbed.ts';
import { bootBareHosts, expectRun, writeSitesFile } from './stage.ts';

const describeFailover = (interval: number) => ({ failures: 2, interval });

/**
 * Runs bootstrap with this failover.interval. On a built pair, the run restarts the services that read the interval.
 */
export async function lookEvery(pair: Pair, interval: number): Promise<void> {
  writeSitesFile(pair, {
    witnesses: { secret: { file: 'witness.secret' }, hosts: witnesses.map(addressOf) },
    failover: describeFailover(interval),
    site_login: 'create',
    archive: { write: archive, read: mirror },
  });
  await expectRun(pair, { code: 0, says: 'db1 is the primary, db2 streams from it' });
}

export const looksEvery = async (pair: Pair, interval: number): Promise<boolean> =>
  isDeepStrictEqual((await readConfig(pair, 'db1'))['failover'], describeFailover(interval));

/** Returns the pair, with its endpoints and its traffic manager. */
export async function buildPair(testbed: Testbed): Promise<Pair> {
  const pair = await bootBareHosts(testbed, { nodes: nodeCount, interval: 1 });
  await dataDiskOf(testbed, 'db1').create(20_000);
  for (const node of sites) await pair.sh(node, `install -d -o postgres -g postgres -m 700 ${mirror}`);
  await lookEvery(pair, pair.options.interval);
  for (const node of sites) await pair.sh(node, 'cfha serve --install --allow 10.0.0.0/8');
  await trust(pair, [gtm]);
  await setUpTrafficManager(pair);
  return pair;
}

type Config = Readonly<Record<string, object | undefined>>;

export const readConfig = async (pair: Pair, node: SiteNode): Promise<Config> =>
  parse(await pair.sh(node, `cat ${configFile}`)) as Config;

/** Returns global.yaml for a host that is no site, and therefore logs in with its own key. `more`: further keys. */
export const formatConfigCopy = async (pair: Pair, more?: object): Promise<string> =>
  stringify({ ...(await readConfig(pair, 'db1')), ssh: undefined, ...more });

/**
 * Replaces sections of a site's global.yaml, for a change that bootstrap does not make. `undefined` removes a section.
 */
export async function editConfig(pair: Pair, node: SiteNode, sections: Config): Promise<void> {
  await pair.sh(node, `cp -p ${configFile} ${configFile}.before`);
  put(pair, { node, path: configFile, text: stringify({ ...(await readConfig(pair, node)), ...sections }) });
}

export const restoreConfig = (pair: Pair, node: SiteNode) => pair.sh(node, `mv ${configFile}.before ${configFile}`);
