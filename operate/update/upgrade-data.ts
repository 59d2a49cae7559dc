// Runs pg_upgrade on the future primary: on a copy of its data for the dry run, and on its data while the region is
// stopped. Both take the same way, and every server is confined to the data that it works on (docs/decisions/0036).
import type { InventoryDepth } from '../../bootstrap/source/copy/inventory-sql.ts';
import { baseBackupOptions, formatTablespaceMapping } from '../../lib/postgres/data/base-backup.ts';
import type { Procedure } from './procedure.ts';
import {
  callAsPostgres,
  callOn,
  clientArgv,
  listNodes,
  readNodeLayout,
  runAsPostgres,
  type ConnectedRegion,
} from './region.ts';
import { copyConfigurationFiles, locateNextData } from './replacement.ts';
import { expectRoom, measureData } from './room.ts';
import { settleUpgradeCall, upgradeNodeCall } from './upgrade-calls.ts';
import { upgradeFilesCall, type UpgradeFilesStep } from './upgrade-files.ts';

/** Runs a step of upgrade-files.ts on the data of the future primary. */
export function runUpgradeFilesStep(
  region: ConnectedRegion,
  { from, to, successor }: Procedure,
  step: Exclude<UpgradeFilesStep, 'prepare'>,
): Promise<void> {
  const request = { step, old: from.data, next: `${from.data}.cfha-next`, bindir: to.bindir };
  return callAsPostgres(region, successor, upgradeFilesCall, request);
}

function parseSettings(settings: readonly string[]): Readonly<Record<string, string>> {
  const split = (one: string): [string, string] => [one.slice(0, one.indexOf('=')), one.slice(one.indexOf('=') + 1)];
  return Object.fromEntries(settings.map(split));
}

type UpgradeRun = { readonly old: string; readonly next: string; readonly depth: InventoryDepth };

/**
 * Upgrades the directory `old` and its feeds into the new directory `next`, and starts the result with the node's
 * configuration files.
 */
async function upgrade(region: ConnectedRegion, procedure: Procedure, { old, next, depth }: UpgradeRun): Promise<void> {
  const { successor, from, to, config } = procedure;
  const source = { data: old, programs: from.bindir, config: config ?? from.data };
  const { bindir } = to;
  const settings = parseSettings(procedure.settings);
  await callAsPostgres(region, successor, upgradeFilesCall, { step: 'prepare', old, next, bindir });
  const carried = await callOn(region, successor, upgradeNodeCall, { source, bindir, settings, depth, next });
  await copyConfigurationFiles(region, procedure, next);
  await callOn(region, successor, settleUpgradeCall, {
    source: { data: next, programs: bindir, config },
    bindir,
    carried,
  });
}

/**
 * Upgrades the future primary's data. Clients wait meanwhile, so only the catalogs are compared: the rows stay in the
 * same files.
 */
export function upgradeData(region: ConnectedRegion, procedure: Procedure): Promise<void> {
  return upgrade(region, procedure, { old: procedure.from.data, next: locateNextData(procedure), depth: 'catalog' });
}

/**
 * Upgrades a copy of the running future primary's data, and removes it. Throws if the new version rejects the data or a
 * setting.
 */
export async function upgradeTrialCopy(region: ConnectedRegion, procedure: Procedure): Promise<void> {
  const { successor, from } = procedure;
  const trial = `${from.data}.cfha-trial`;
  // An interrupted attempt may have chosen another standby.
  for (const node of listNodes(region))
    await runUpgradeFilesStep(region, { ...procedure, successor: node }, 'removeTrial');
  const sizes = await measureData(region, successor, from.data);
  for (const node of listNodes(region)) await expectRoom(region, node, sizes);
  const { tablespaces } = await readNodeLayout(region, successor, procedure);
  const mappings = tablespaces.map(({ location }) => formatTablespaceMapping(location, `${location}/cfha-trial`));
  const options = [...baseBackupOptions.trial(), ...mappings];
  try {
    await runAsPostgres(region, successor, clientArgv(from, 'pg_basebackup', `--pgdata=${trial}`, ...options));
    await upgrade(region, procedure, { old: trial, next: `${trial}-next`, depth: 'count' });
  } finally {
    await runUpgradeFilesStep(region, procedure, 'removeTrial');
  }
}
