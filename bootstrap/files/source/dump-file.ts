// Restores a file of pg_dump into the new instance (`postgres.source.dump_file`).
import { rootScriptArgv } from '../../../lib/host/files/owner-script.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { serviceUser } from '../data-directory.ts';
import type { PrivateServer } from './clients.ts';
import { tarFunctions, tarVariables } from './tar.ts';
import { findSocketDirectory } from '../private-socket.ts';

// Restores a file of pg_dump. The database owner is a superuser during the restore. This privilege is needed because a
// dump may contain extensions that only a superuser is allowed to create or comment on. The dump's entry for the schema
// public is skipped. A dump from before version 11 would try to create that schema, which exists already.
const restoreFileProgram = `${tarFunctions}opener=$1; file=$2; user=$3; bindir=$4; data=$5; port=$6; database=$7; owner=$8; socket=$9; afterwards=\${10}
role() { as_user "$user" env PGOPTIONS='-c search_path=pg_catalog' "$bindir/psql" -XAtqw -v ON_ERROR_STOP=1 -h "$socket" -p "$port" -d postgres -c "ALTER ROLE \\"$owner\\" $1"; }
entries=$(open_tar "$file" "$user" "$bindir/pg_restore" --list)
printf '%s\\n' "$entries" | LC_ALL=C sed '/^[0-9]*; [0-9]* [0-9]* SCHEMA - public [^ ]*$/d' | feed_user "$user" tee -- "$data/cfha-entries" >/dev/null
role SUPERUSER
open_tar "$file" "$user" "$bindir/pg_restore" -w --use-list="$data/cfha-entries" --exit-on-error --no-owner --no-privileges --no-tablespaces --role="$owner" -h "$socket" -p "$port" -d "$database"
role "$afterwards"
as_user "$user" rm -- "$data/cfha-entries"`;

type DumpFileRestore = {
  readonly file: string;
  readonly database: string;
  readonly owner: string;
  readonly staysSuperuser?: boolean;
};

/**
 * Returns the command that restores a pg_dump archive into a database of the new instance. All restored objects belong
 * to `owner`.
 */
export function restoreFileArgv({ bindir, data, port }: PrivateServer, restored: DumpFileRestore): Argv {
  const { file, database, owner } = restored;
  const words = [tarVariables.opener, file, serviceUser, bindir, data, String(port), database, owner] as const;
  const afterwards = restored.staysSuperuser === true ? 'SUPERUSER' : 'NOSUPERUSER';
  return rootScriptArgv(restoreFileProgram, ['restore', ...words, findSocketDirectory({ data, port }), afterwards]);
}
