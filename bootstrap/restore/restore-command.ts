// Runs `cfha backup restore` on the first node of a region that has no data yet.
import * as z from 'zod';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import type { Argv, Result } from '../../lib/host/processes/exec.ts';
import { parseJson } from '../../lib/json.ts';
import { volumeFunctions } from '../../lib/postgres/data/volumes.ts';
import type { RegionContext } from '../context.ts';
import { serviceUser } from '../files/data-directory.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import type { BackupSource } from './backup-source.ts';
import { readPlaceArgv } from './read-only-view.ts';

/** The restore locks this file, and writes its process ID into it. */
const lockFile = '/run/cfha-jobs/region-restore.lock';

// The restore needs a new directory, which the service user may be unable to create beside the data directory. So it
// restores into a directory below the prepared one, and the files move up. former-settings.ts reads the copy of
// server.json.
const moveUpProgram = `cd "$1/cfha-restored" || exit
[ ! -f "$2" ] || cp -- "$2" cfha-server.json
find . -mindepth 1 -maxdepth 1 -exec mv -t .. -- {} +
cd ..; rmdir cfha-restored`;

// shellcheck disable=SC2154 -- `readPlaceArgv` assigns the variables
const restoreProgram = `open_place
install -d -m 755 /run/cfha-jobs
(umask 077; exec 9>${lockFile}; flock 9; exec sh -c 'echo $$ >&9; exec "$@"' restore "$executable" backup restore --json \\
  --settings "$work/jobs.json" --stage-free-tablespaces --into "$building/cfha-restored" "$@") >"$work/result" || {
  echo 'In the region file, --to, --timeline and --from are the keys to, timeline and from of postgres.source.backup' >&2
  exit 1
}
id=$(grep -oE '"backup":"[A-Za-z0-9_-]*"' "$work/result" | cut -d '"' -f 4)
as_user "$user" sh -euc "$moving" move "$building" "$archive/backups/$id/server.json"
cat "$work/result"`;

/** Returns the command that fills the prepared directory `layout.building`. */
export function restoreBackupArgv({ spec, layout }: RegionContext, { place, options }: BackupSource): Argv {
  // The WAL may need a library that the region has got after the backup.
  const libraries = spec.postgres.settings['shared_preload_libraries'];
  const words = [...options, ...(libraries === undefined ? [] : ['--set', `shared_preload_libraries=${libraries}`])];
  const variables = { executable: executablePath, building: layout.building, moving: moveUpProgram };
  return readPlaceArgv({ layout, place, variables, words }, 'restore-backup', restoreProgram);
}

// A restore outlives the connection of a bootstrap that was killed.
const stopProgram = `if [ -e ${lockFile} ] && ! flock -n ${lockFile} true; then
  kill -TERM "$(cat ${lockFile})" || flock -n ${lockFile} true
  flock ${lockFile} true
fi
[ ! -d "$2" ] || as_user "$1" sh -euc "$3" discard "$2"`;

const discardProgram = `${volumeFunctions}for data in "$1"/cfha-restored "$1"/cfha-restored.cfha-incomplete; do
  [ ! -d "$data" ] || discard_tablespaces "$data" /
done`;

/** Returns the command that ends the restore of an interrupted run, and removes the tablespaces that it has staged. */
export function stopRestoreArgv({ layout }: RegionContext): Argv {
  return rootScriptArgv(stopProgram, ['stop-restore', serviceUser, layout.building, discardProgram]);
}

const restoreResultSchema = z.object({ backup: z.string(), lsn: z.string(), last_commit: z.string().nullable() });

/**
 * Returns the backup that the restore has started from, the LSN that it has reached, and the time of the last commit.
 */
export function parseRestoreResult({ stdout }: Result): { backup: string; lsn: string; commit: string } {
  const { backup, lsn, last_commit: commit } = restoreResultSchema.parse(parseJson(stdout));
  return { backup: cleanLine(backup), lsn: cleanLine(lsn), commit: cleanLine(commit ?? '') };
}
