// Runs pg_upgrade on the future primary: on a copy of its data for the dry run, and on its data while the region is
// stopped. Both take the same way, and every server is confined to the data that it works on (docs/decisions/0036).
import type { InventoryDepth } from '../bootstrap/files/source/inventory-sql.ts';
import { upgradeArgv } from '../bootstrap/files/source/upgrade.ts';
import { innerName } from '../bootstrap/files/source/upgrade/copy.ts';
import { confineToDataArgv, listOldDataWords } from '../bootstrap/files/source/upgrade/old-data.ts';
import { upgradePrograms } from '../bootstrap/files/source/upgrade/programs.ts';
import { baseBackupOptions, formatTablespaceMapping } from '../lib/postgres/data/base-backup.ts';
import { volumeFunctions } from '../lib/postgres/data/volumes.ts';
import { feedPrograms, savedFeedsName } from './feeds/programs.ts';
import type { Procedure } from './procedure.ts';
import {
  clientArgv,
  listNodes,
  readNodeLayout,
  runAsPostgres,
  runOn,
  scriptArgv,
  type ConnectedRegion,
} from './region.ts';
import { copyConfigurationFiles, locateNextData } from './replacement.ts';
import { expectRoom, measureData } from './room.ts';

// `discard_upgraded OLD BINDIR` removes what an upgrade has made beside the old data: the inner directory, and the new
// version's directory in each tablespace. `expectVacantTablespaces` has proved that none of these existed before.
const functions = `${volumeFunctions}umask 077; cd /
stop_any() { if [ -f "$1/postmaster.pid" ] && "$2/pg_ctl" -D "$1" status >/dev/null; then "$2/pg_ctl" -D "$1" -m fast -t 3600 stop >/dev/null; fi; }
major_of() { "$1/pg_ctl" --version | sed -E 's/^[^0-9]*([0-9]+).*/\\1/'; }
discard_upgraded() {
  stop_any "$1/${innerName}" "$2"; rm -rf --one-file-system -- "$1/${innerName}"
  wanted=$(major_of "$2"); [ "$wanted" -gt "$(version_of "$1")" ]
  for files in "$1"/pg_tblspc/*/"PG_$wanted"_*; do require_unused "$files"; rm -rf --one-file-system -- "$files"; done
}
`;

/** The shell programs get a data directory of the old version and the new version's bindir. */
export const upgradeDataScripts = {
  expectVacantTablespaces: `${functions}for files in "$1"/pg_tblspc/*/"PG_$(major_of "$2")"_*; do
  [ ! -e "$files" ] || fail "$(realpath -- "$files") exists, where pg_upgrade will write. Move it away"
done`,
  // pg_upgrade needs the data of a primary, so the script removes standby.signal. An interrupted pg_upgrade might have
  // renamed pg_control to pg_control.old, but no server has changed a linked file. So the script can safely rename the
  // file back for the next attempt.
  prepare: `${functions}stop_any "$3" "$2"; rm -rf --one-file-system -- "$3" "$1/standby.signal"; discard_upgraded "$1" "$2"
[ -e "$1/global/pg_control" ] || mv "$1/global/pg_control.old" "$1/global/pg_control"`,
  // The node may have a directory without data, if --back was interrupted.
  discard: `${functions}[ -f "$1/PG_VERSION" ] && [ "$(version_of "$1")" != "$(major_of "$2")" ] || exit 0
stop_any "$1" "$2"; stop_any "$1.cfha-next" "$2"; discard_upgraded "$1" "$2"`,
  removeTrial: `${functions}for copy in "$1.cfha-trial" "$1.cfha-trial/${innerName}" "$1.cfha-trial-next"; do stop_any "$copy" "$2"; done
rm -rf --one-file-system -- "$1"/pg_tblspc/*/cfha-trial "$1.cfha-trial" "$1.cfha-trial-next"`,
} as const;

/** Runs a script of `upgradeDataScripts` on the data of a node. */
export function runUpgradeScript(
  region: ConnectedRegion,
  { from, to, successor }: Procedure,
  script: Exclude<keyof typeof upgradeDataScripts, 'prepare'>,
): Promise<unknown> {
  return runAsPostgres(region, successor, scriptArgv(upgradeDataScripts[script], from.data, to.bindir));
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
  const [inner, settings] = [`${old}/${innerName}`, parseSettings(procedure.settings)];
  await runAsPostgres(region, successor, scriptArgv(upgradeDataScripts.prepare, old, to.bindir, next));
  const limit = scriptArgv(upgradePrograms.originLimit, ...listOldDataWords(source, to.bindir));
  const origins = await runAsPostgres(region, successor, limit);
  const savedFeeds = `${old}/${savedFeedsName}`;
  const inspection = scriptArgv(feedPrograms.save, to.bindir, savedFeeds);
  const upgrading = upgradeArgv(source, { bindir: to.bindir, data: inner, depth, settings, inspection });
  await runOn(region, successor, confineToDataArgv('write', upgrading));
  await runAsPostgres(region, successor, ['mv', '-T', '--', inner, next]);
  await copyConfigurationFiles(region, procedure, next);
  const words = listOldDataWords({ data: next, programs: to.bindir, config }, to.bindir);
  await runOn(region, successor, confineToDataArgv('write', scriptArgv(upgradePrograms.settle, ...words, origins)));
  await runAsPostgres(region, successor, ['mv', '--', savedFeeds, next]);
  await runOn(region, successor, confineToDataArgv('write', scriptArgv(feedPrograms.restore, ...words)));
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
    await runUpgradeScript(region, { ...procedure, successor: node }, 'removeTrial');
  const sizes = await measureData(region, successor, from.data);
  for (const node of listNodes(region)) await expectRoom(region, node, sizes);
  const { tablespaces } = await readNodeLayout(region, successor, procedure);
  const mappings = tablespaces.map(({ location }) => formatTablespaceMapping(location, `${location}/cfha-trial`));
  const options = [...baseBackupOptions.trial(), ...mappings];
  try {
    await runAsPostgres(region, successor, clientArgv(from, 'pg_basebackup', `--pgdata=${trial}`, ...options));
    await upgrade(region, procedure, { old: trial, next: `${trial}-next`, depth: 'count' });
  } finally {
    await runUpgradeScript(region, procedure, 'removeTrial');
  }
}
