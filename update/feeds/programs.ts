// The shell programs that run the scripts of sql.ts in all databases, as the service user.
import { clientFunctions } from '../../bootstrap/files/source/clients.ts';
import { oldDataScript } from '../../bootstrap/files/source/upgrade/old-data.ts';
import { serverFunctions } from '../../bootstrap/files/source/upgrade/servers.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { restoreFeedsSql, saveFeedsSql } from './sql.ts';

/**
 * A folder in the data directory, with one script for each database that has a feed. `node-files.ts` leaves such a name
 * alone.
 */
export const savedFeedsName = 'pg_cfha_feeds';

const locateFunction = `locate() { printf '%s/%s' "$saved" "$(printf '%s' "$1" | sha256sum | cut -c 1-64)"; }\n`;

export const feedPrograms = {
  /** Fills the folder $2 from the server at PGHOST. $1: a bindir. */
  save: `${clientFunctions}${locateFunction}bindir=$1 saved=$2
save() { file=$(locate "$1"); run_sql '' "$1" ${quoted(saveFeedsSql)} >"$file"; [ -s "$file" ] || rm -- "$file"; }
rm -rf -- "$saved"; mkdir -- "$saved"; each_database '' save`,

  /**
   * Runs the saved scripts in upgraded data, with a server that receives no changes. Has the arguments of
   * `oldDataScript`.
   */
  restore: `${oldDataScript}${clientFunctions}${serverFunctions}${locateFunction}saved=$old/${savedFeedsName}
restore() { SAVED_FILE=$(locate "$1"); export SAVED_FILE; [ ! -e "$SAVED_FILE" ] || run_sql "$here" "$1" ${quoted(restoreFeedsSql)} >/dev/null; }
if [ -n "$(ls -A -- "$saved")" ]; then
  begin_work; watch_servers "$old"; echo 'local all all peer' >"$work/hba.conf"
  start_server "$at" "$old" "$(locating_options) -c hba_file=$work/hba.conf$(isolation "$major")"
  each_database "$here" restore; stop_server "$at" "$old"
fi
rm -r -- "$saved"`,

  /** Runs the script $2 in all databases of the server at PGHOST, if that server has a subscription. $1: a bindir. */
  runInSubscriber: `${clientFunctions}bindir=$1 script=$2
run_in() { run_sql '' "$1" "$script"; }
count=$(run_sql '' postgres 'SELECT count(*) FROM pg_subscription')
[ "$count" = 0 ] || each_database '' run_in`,
} as const;
