// Gives the role postgres to data whose superuser has another name (`initdb --username`). The agent and the jobs log in
// as that role.
import { rootScriptArgv } from '../../../lib/host/files/owner-script.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { serviceUser } from '../data-directory.ts';
import { formatPrivateConnection } from '../private-socket.ts';
import { remarkFunction, type PrivateServer } from './clients.ts';

// Only a single-user server needs no login. If the login has failed for another reason, the role exists, and both
// errors are printed.
const ensureSuperuserProgram = `${remarkFunction}user=$1 bindir=$2 data=$3 here=$4; shift 4
refusal=$(as_user "$user" "$bindir/psql" -Xqw -d "$here dbname=postgres" -c '' 2>&1) && exit
as_user "$user" "$bindir/pg_ctl" -D "$data" -m fast -t 3600 stop >/dev/null
echo "CREATE ROLE $user SUPERUSER CREATEDB CREATEROLE REPLICATION BYPASSRLS LOGIN" |
  feed_user "$user" "$bindir/postgres" --single -D "$data" -c exit_on_error=on -c default_transaction_read_only=off \\
    -c synchronous_standby_names= -c shared_preload_libraries= -c log_destination=stderr postgres >/dev/null || { echo "$refusal" >&2; exit 1; }
remark 'kept added superuser' "$user"
"$@"`;

/**
 * Returns root's command for the running new instance. `start`: the command that has started it. The output is for
 * `listMoveNotes`.
 */
export function ensureSuperuserArgv(server: PrivateServer, start: Argv): Argv {
  const words = [serviceUser, server.bindir, server.data, formatPrivateConnection(server), ...start];
  return rootScriptArgv(ensureSuperuserProgram, ['ensure-superuser', ...words]);
}
