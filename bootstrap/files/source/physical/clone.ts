// Copies a running server by a base backup (`postgres.source.clone`). The programs run as the service user, and read
// the password from standard input.
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { baseBackupOptions } from '../../../../lib/postgres/data/base-backup.ts';
import { clientFunctions, roomFunctions, tryClient, type Client } from '../clients.ts';
import { listDestinationWords, listLocationsSql, tablespaceFunctions, type Destination } from '../tablespaces.ts';

/**
 * For a role that may only replicate, and so cannot list the tablespaces. Starts a base backup to standard output, which
 * pg_basebackup refuses if the server has a tablespace. Returns why the server cannot be copied then.
 */
export async function findTablespaceObstacle(source: Client): Promise<string | undefined> {
  const argv = ['pg_basebackup', '-Ft', '-D', '-', ...baseBackupOptions.probe()] as const;
  const { stderr } = await tryClient(source, '', argv, { maxOutputChars: 65_536 });
  return stderr.includes('single table')
    ? 'it has tablespaces, whose directories only a query can tell. Admit the user to the database postgres'
    : undefined;
}

/**
 * The shell function `require_no_tablespace CONNECTION`, for a role that may only replicate, and so cannot list the
 * tablespaces. The function starts a base backup to standard output, which pg_basebackup refuses if the server has a
 * tablespace. Needs `clientFunctions`.
 */
export const tablespaceTestFunction = `require_no_tablespace() (
  export LC_ALL=C
  answer=$({ connect "$1" '' pg_basebackup -Ft -D - ${baseBackupOptions.probe().map(quoted).join(' ')} | head -c 1 >/dev/null; } 2>&1)
  case $answer in *'single table'*)
    echo 'it has tablespaces, whose directories only a query can tell. Admit the user to the database postgres' >&2; exit 1 ;;
  esac
)
`;

// Only this view has settings that no loaded library defines.
const customSettingsSql = "SELECT name, setting FROM pg_file_settings WHERE name LIKE '%.%' ORDER BY seqno";

// A replication connection gets no settings of roles or databases, so SHOW ALL prints those of the server.
// settings-program.ts reads them.
const cloneProgram = `${tablespaceFunctions}${clientFunctions}${roomFunctions}${tablespaceTestFunction}umask 077
IFS= read -r password
bindir=$1 data=$2 there=$3
set --
if super=$(run_sql "$there" postgres 'SHOW is_superuser' 2>&1); then
  locations=$(run_sql "$there" postgres ${quoted(listLocationsSql)})
else require_no_tablespace "$there"; locations=; fi
escape() { printf '%s\\n' "$1" | sed 's/=/\\\\=/g'; }
for entry in $(printf '%s\\n' "$locations" | tr ' ' :); do
  decode "\${entry#*:}"; stage_location "\${entry%:*}" "$decoded"
  set -- "$@" "--tablespace-mapping=$(escape "$decoded")=$(escape "$staged")"
done
with_room "$data" become_client "$there" '' pg_basebackup -D "$data" ${baseBackupOptions.clone().map(quoted).join(' ')} "$@"
"$bindir/pg_verifybackup" --quiet --exit-on-error --no-parse-wal "$data"
rm -- "$data/backup_manifest"
field=$(printf '\\037') record=$(printf '\\036')
{
  PGPASSWORD=$password PGREQUIREAUTH='!password' PGOPTIONS='' "$bindir/psql" -XAtqw -F "$field" -R "$record" -d "$there replication=1" -c 'SHOW ALL'
  printf '%s' "$record"
  case $super in *on) run_sql "$there" postgres ${quoted(customSettingsSql)} -F "$field" -R "$record" ;; esac
} >"$data/cfha-source-settings"`;

type CloneEndpoints = Readonly<{ bindir: string; data: string; source: string; destination: Destination }>;

/**
 * Returns the command that fills the empty directory `data`, and verifies each file. `source`: the connection string of
 * the server.
 */
export function cloneArgv({ bindir, data, source, destination }: CloneEndpoints): Argv {
  return ['sh', '-euc', cloneProgram, 'clone', ...listDestinationWords(destination), bindir, data, source];
}
