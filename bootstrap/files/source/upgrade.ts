// Builds the commands that upgrade a data directory of an earlier major version with pg_upgrade, for `postgres.source.upgrade` and for
// `cfha update`. Root runs each command that starts a server through `confineToDataArgv`.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { formatSettings, type ServerSettings } from '../../../lib/postgres/second-server/settings.ts';
import type { PrivateServer } from './clients.ts';
import type { InventoryDepth } from './inventory-sql.ts';
import { listOldDataWords, type UpgradeSource } from './upgrade/old-data.ts';
import { upgradePrograms } from './upgrade/programs.ts';

/** The new version, and the settings that the administrator adds to those which the second servers derive from the data. */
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
 * Returns the command that fills an empty or missing directory with the upgraded data, and compares them with the old data. The command prints the
 * lines for `listMoveNotes`. The two directories share their files, so the old data are unusable afterwards.
 */
export function upgradeArgv(source: UpgradeSource, target: UpgradeTarget): Argv {
  const { bindir, settings = {}, data, depth = 'count', inspection = [] } = target;
  const words = [...listOldDataWords(source, bindir), formatSettings(settings), data, depth, ...inspection];
  return ['sh', '-euc', upgradePrograms.upgrade, 'upgrade', ...words];
}

// pg_upgrade marks the hash indexes of a version before 10 as invalid, and writes the script that rebuilds them.
const rebuildHashIndexesProgram = `script=$2/reindex_hash.sql
[ -e "$script" ] || exit 0
PGOPTIONS='-c statement_timeout=0 -c search_path=pg_catalog' "$1/psql" -XAtqw -v ON_ERROR_STOP=1 -h "$2" -p "$3" -d postgres -f "$script"
rm -- "$script"`;

/** Returns the command that rebuilds the hash indexes that pg_upgrade has invalidated. The new instance must run. */
export function rebuildHashIndexesArgv({ bindir, data, port }: PrivateServer): Argv {
  return ['sh', '-euc', rebuildHashIndexesProgram, 'rebuild-hash', bindir, data, String(port)];
}
