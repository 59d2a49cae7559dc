// Builds the commands that upgrade a data directory of an earlier major version with pg_upgrade, for
// `postgres.source.upgrade` and for `cfha update`. Root runs each command that starts a server through
// `confineToDataArgv`.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { formatSettings, type ServerSettings } from '../../../lib/postgres/second-server/settings.ts';
import type { InventoryDepth } from './inventory-sql.ts';
import { listOldDataWords, type UpgradeSource } from './upgrade/old-data.ts';
import { upgradePrograms } from './upgrade/programs.ts';

/**
 * The new version, and the settings that the administrator adds to those which the second servers derive from the data.
 */
type NewVersion = { readonly bindir: string; readonly settings?: ServerSettings | undefined };

type UpgradeTarget = NewVersion & {
  readonly data: string;
  /** How much of the two servers is compared; `count` if left out. */
  readonly depth?: InventoryDepth;
  /** A command that runs against the old server before the upgrade. PGHOST and PGPORT point to that server. */
  readonly inspection?: Argv;
};

/** Returns the command that runs `pg_upgrade --check`, and prints the verdict. `state`: that of the old server. */
export function checkUpgradeArgv(
  source: UpgradeSource,
  { bindir, settings = {} }: NewVersion,
  state: 'running' | 'stopped',
): Argv {
  const program = state === 'running' ? upgradePrograms.checkRunning : upgradePrograms.checkStopped;
  return ['sh', '-euc', program, 'check-upgrade', ...listOldDataWords(source, bindir), formatSettings(settings)];
}

/**
 * Returns the command that fills an empty or missing directory with the upgraded data, and compares them with the old
 * data. The command prints the lines for `listMoveNotes`. The two directories share their files, so the old data are
 * unusable afterwards.
 */
export function upgradeArgv(source: UpgradeSource, target: UpgradeTarget): Argv {
  const { bindir, settings = {}, data, depth = 'count', inspection = [] } = target;
  const words = [...listOldDataWords(source, bindir), formatSettings(settings), data, depth, ...inspection];
  return ['sh', '-euc', upgradePrograms.upgrade, 'upgrade', ...words];
}
