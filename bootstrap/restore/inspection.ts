// Reads, for the preflight, whose archive a place is and which backups it has. The inspection changes nothing.
import * as z from 'zod';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { tryPortCommand } from '../../lib/host/network/port-script.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import type { CommandWithInputFile } from '../../lib/host/processes/local.ts';
import { parseJson } from '../../lib/json.ts';
import type { RegionContext } from '../context.ts';
import { decodeBase64, parseScriptOutput, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
import { parseArchiveIdentity } from '../look/facts-reader.ts';
import type { HostFacts } from '../look/facts.ts';
import type { BackupPlace, BackupSource } from './backup-source.ts';
import { formatPlaceInput, readPlaceArgv } from './read-only-view.ts';
import { regionNameFilter } from '../files/data-directory.ts';
import { parseStateFiles, stateFileFunctions, type StateFiles } from '../files/source/state-files.ts';

const listedBackupSchema = z.object({ ended: z.iso.datetime() });
type ListedBackup = z.infer<typeof listedBackupSchema>;

const plannedRestoreSchema = z.object({
  backup: z.string(),
  timeline: z.number(),
  bytes: z.number(),
  tablespaces: z.array(
    z.object({ oid: z.string().regex(/^\d+$/), location: z.string(), bytes: z.number().default(0) }),
  ),
});
export type PlannedRestore = z.infer<typeof plannedRestoreSchema>;

export type PlaceFacts = {
  /** Why the place, or its list of backups, cannot be read. */
  readonly problem: string | undefined;
  /** Set if the archive belongs to another user than postgres, who cannot read it. */
  readonly foreignUid: { readonly found: string; readonly wanted: string } | undefined;
  /** The content of cfha-archive.json. */
  readonly mark: HostFacts['archive'];
  /** The oldest first. */
  readonly backups: readonly ListedBackup[];
  /** What `cfha backup restore --plan` has printed, or else why that command has failed. */
  readonly plan: PlannedRestore | undefined;
  readonly refusal: string | undefined;
  /**
   * The major version and the region of the planned or else the newest backup; undefined if the tool hides that file.
   */
  readonly version: string | undefined;
  readonly region: string | undefined;
  /**
   * The addresses of that region's nodes at which PostgreSQL's port is open. Asked only for a region of the same name.
   */
  readonly answering: readonly string[];
  /** The time of `to`, and a time after which the archive has no commit. */
  readonly targetMs: number | undefined;
  readonly archivedMs: number | undefined;
  /** Those of the planned backup. */
  readonly stateFiles: StateFiles;
};

// Prints a file ($4) of a backup ($3), if the tool stores it by itself. Runs as the service user. pgBackRest stores an
// unchanged file only in the full backup, whose label is the start of the label of each later backup.
const printBackupFileProgram = `case $1 in
cfha)
  for file in "$2"/backups/\${3:-[0-9]*}/data/PG_VERSION; do newest=\${file%/*}; done
  [ ! -f "$newest/$4" ] || cat -- "$newest/$4" ;;
barman)
  base=$(barman show-servers "$2" | sed -n 's/^[[:space:]]*basebackups_directory: //p')
  [ ! -f "$base/$3/data/$4" ] || cat -- "$base/$3/data/$4" ;;
pgbackrest)
  [ -z "$5" ] || export PGBACKREST_CONFIG="$5"
  for label in "$3" "\${3%_*}"; do
    path=backup/$2/$label/pg_data/$4; folder=\${path%/*}
    file=$(pgbackrest --stanza="$2" --log-level-console=off repo-ls --filter="^\${4##*/}([.](gz|bz2|lz4|zst))?\\$" "$folder")
    case $file in '') continue ;; *.gz) unpack=gzip ;; *.bz2) unpack=bzip2 ;; *.lz4) unpack=lz4 ;; *.zst) unpack=zstd ;; *) unpack='' ;; esac
    pgbackrest --stanza="$2" --log-level-console=off repo-get "$folder/$file" | if [ -n "$unpack" ]; then "$unpack" -dc; else cat; fi
    break
  done ;;
esac`;

// Prints the paths of a backup's files, except for those of relations. Has the arguments of `printBackupFileProgram`,
// without the file. pgBackRest's manifest also has the files that only the full backup stores.
const listBackupFilesProgram = `list() { [ ! -d "$1" ] || find "$1/" -name base -prune -o -type f -printf '%P\\n'; }
case $1 in
cfha) list "$2/backups/$3/data" ;;
barman) list "$(barman show-servers "$2" | sed -n 's/^[[:space:]]*basebackups_directory: //p')/$3/data" ;;
pgbackrest)
  [ -z "$4" ] || export PGBACKREST_CONFIG="$4"
  pgbackrest --stanza="$2" --log-level-console=off repo-get "backup/$2/$3/backup.manifest" | sed -n '/^pg_data.base.[0-9]/d; s,^pg_data/\\([^=]*\\)=.*,\\1,p' ;;
esac`;

// Prints whether the place can be opened, and whose archive it is. Defines `report KEY`, which prints its input as one
// line.
const printOwnerProgram = `report() { echo "$1 $(head -c 1048576 | base64 -w0)"; }
give_up() { report problem <"$work/errors"; echo end; exit; }
open_place 2>"$work/errors" || give_up
if [ "$tool" = cfha ]; then
  owner=$(stat -Lc %u -- "$archive") uid=$(id -u "$user") mark=$archive/cfha-archive.json
  if as_user "$user" test -r "$mark"; then as_user "$user" timeout 20 head -c 4096 -- "$mark" | report mark
  elif [ -e "$mark" ]; then echo "uids $(stat -Lc %u -- "$mark") $uid"
  elif [ "$owner" != "$uid" ] && [ "$owner" != 0 ] && [ ! -r "$archive" ]; then echo "uids $owner $uid"
  fi
fi
`;

// The node may not have cfha yet, so the executable comes on standard input, and is kept in memory.
// The test of the former nodes sends no byte, because PostgreSQL would log a refused login.
const printBackupsProgram = `${stateFileFunctions}cat >"$work/cfha"; chmod 755 "$work/cfha"
ask() {
  answer=$1 failure=$2; shift 2
  if "$work/cfha" backup "$@" --json --settings "$work/jobs.json" >"$work/$answer" 2>"$work/errors" </dev/null
  then report "$answer" <"$work/$answer"
  else { grep '^cfha' "$work/errors" || cat "$work/errors"; } | report "$failure"
  fi
}
ask list problem list
[ $# != 0 ] || { echo end; exit; }
ask plan refusal restore --plan "$@"
id=$(grep -hoE '"(id|backup)":"[0-9][A-Za-z0-9_-]*"' "$work/list" "$work/plan" | tail -n 1 | cut -d '"' -f 4)
[ "$tool" = cfha ] || [ -n "$id" ] || { echo end; exit; }
backup_file() { as_user "$user" timeout 120 sh -euc "$printing" print "$tool" "$archive" "$id" "$1" "$config" | head -c 262144; }
backup_file PG_VERSION | report version
as_user "$user" timeout 120 sh -euc "$listing" list "$tool" "$archive" "$id" "$config" | print_state_files backup_file
[ "$tool" != cfha ] || backup_file ../server.json | print_state_file server.json
backup_file cfha.conf >"$work/cfha.conf"
${regionNameFilter} <"$work/cfha.conf" | report region
case $to in ????-*)
  echo "target $(date -d "$to" +%s%3N)"
  if [ "$tool" = cfha ]; then
    echo "archived $(as_user "$user" find "$archive/" -maxdepth 1 -name '????????????????????????' -printf '%Ts999\\n' | sort -n | tail -n 1)"
  else echo "archived $(date +%s%3N)"
  fi ;;
esac
if [ "$(${regionNameFilter} <"$work/cfha.conf")" = "$region" ]; then
  port=$(sed -n 's/^port = \\([0-9]*\\)[[:space:]]*$/\\1/p' "$work/cfha.conf" | head -n 1)
  for address in $(backup_file pg_hba.conf | sed -n 's|^host[sl]* replication,postgres [^ ]* \\([0-9a-f.:]*\\)/.* # cfha[[:space:]]*$|\\1|p' | head -n 16); do
    timeout 2 ${tryPortCommand} "$address" "$port" 2>/dev/null || continue
    echo "answers $address"
  done
fi
`;

/** Returns the command that prints whose archive a place is. For pgBackRest and Barman, use `inspectBackupsCommand`. */
export function inspectOwnerCommand({ layout }: RegionContext, place: BackupPlace): CommandWithInputFile {
  // shellcheck disable=SC2154 -- `readPlaceArgv` assigns the variables
  return { argv: readPlaceArgv({ layout, place, variables: {} }, 'inspect-owner', `${printOwnerProgram}echo end`) };
}

/** Returns the command that prints the owner and the backups of a place. With `options`, it also plans that restore. */
export function inspectBackupsCommand(
  { spec, layout, executable, passwords }: RegionContext,
  { place, to, options: words }: BackupSource,
): CommandWithInputFile {
  const variables = { to, region: spec.region, printing: printBackupFileProgram, listing: listBackupFilesProgram };
  // shellcheck disable=SC2154 -- `readPlaceArgv` assigns the variables
  const program = `${printOwnerProgram}${printBackupsProgram}echo end`;
  return {
    argv: readPlaceArgv({ layout, place, variables, words }, 'inspect-backups', program),
    input: formatPlaceInput(passwords, place),
    inputFile: executable.path,
  };
}

/** Parses the output of either command. A command that has failed yields a `problem`. */
export function parsePlaceFacts(result: Result): PlaceFacts {
  const failure = describeFailure(result);
  const output = parseScriptOutput(failure === undefined ? result : { code: 0, stdout: 'end\n', stderr: '' });
  return {
    problem: toLine(failure ?? decodeBase64(output.one('problem')))?.replace(/^cfha backup list: /, ''),
    foreignUid: parseUids(output),
    mark: parseArchiveIdentity(decodeBase64(output.one('mark'))),
    backups: parseBackups(decodeBase64(output.one('list'))),
    plan: parsePlan(decodeBase64(output.one('plan'))),
    refusal: toLine(decodeBase64(output.one('refusal')))?.replace(/^cfha( backup restore)?: /, ''),
    version: toLine(decodeBase64(output.one('version'))),
    region: toLine(decodeBase64(output.one('region'))),
    stateFiles: parseStateFiles(result.stdout),
    answering: output.all('answers'),
    targetMs: readNumber(output, 'target'),
    archivedMs: readNumber(output, 'archived'),
  };
}

const describeFailure = ({ code, stderr, failure }: Result): string | undefined =>
  code === 0 ? undefined : stderr || (failure ?? 'the inspection has failed');

function parseUids(output: ScriptOutput): PlaceFacts['foreignUid'] {
  const [found, wanted] = output.one('uids')?.split(' ') ?? [];
  return found === undefined || wanted === undefined ? undefined : { found, wanted };
}

const toLine = (text: string | undefined): string | undefined => text && cleanLine(text.trim().slice(-500));

const readNumber = (output: ScriptOutput, key: string): number | undefined =>
  /^\d+$/.test(output.one(key) ?? '') ? Number(output.one(key)) : undefined;

const parsePlan = (json: string | undefined): PlannedRestore | undefined =>
  json === undefined ? undefined : plannedRestoreSchema.parse(parseJson(json));

function parseBackups(json: string | undefined): readonly ListedBackup[] {
  return json === undefined ? [] : z.object({ backups: z.array(listedBackupSchema) }).parse(parseJson(json)).backups;
}
