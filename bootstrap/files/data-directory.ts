// Shell programs that create and change a data directory on a node. The programs run as the service user (postgres),
// who owns the files, and not as root. Otherwise that user could redirect a write of root with a symbolic link
// (docs/decisions/0019).
import type { Argv } from '../../lib/host/processes/exec.ts';
import { ownerScriptArgv, rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import { configValuesFunction } from '../../lib/postgres/settings/config-scripts.ts';
import { hashText } from '../../lib/host/files/transfer.ts';

/** The user of the operating system that owns the data directory and runs PostgreSQL. */
export const serviceUser = 'postgres';

/**
 * A filter that prints the region's name from the first line of cfha.conf, also if an editor has added a byte order
 * mark or blanks.
 */
export const regionNameFilter = String.raw`sed -n '1s/^[^#]*# cfha region \([^[:space:]]*\).*/\1/p'`;

/** `cfha remove` disables a line of PostgreSQL's files with this prefix, also the first line of cfha.conf. */
export const removedLinePrefix = '# cfha remove: ';

// Stops any server that an interrupted run has left in the unfinished data directory. The service user then removes the
// files in that directory. Root may have to remove the directory itself, if only root can write to the parent
// directory.
const prepareDirectoryProgram = `building=$1 pg_ctl=$2 user=$3
if [ -d "$building" ] && [ ! -L "$building" ]; then
  as_user "$user" sh -uc '
    if [ -f "$1/postmaster.pid" ]; then timeout 90 "$2" -D "$1" -m immediate -t 60 stop; fi
    find "$1" -xdev -mindepth 1 -delete' empty "$building" "$pg_ctl" || {
    echo "$building contains files that $user cannot remove. Check them, then remove that directory" >&2
    exit 1
  }
fi
as_owner "$building" "$user" rm -rf --one-file-system -- "$building" </dev/null
make_directory "\${building%/*}" "$user" 0755
make_directory "$building" "$user" 0700`;

/**
 * Returns the command that creates an empty directory for the new data. The command first removes the files of an
 * interrupted run. `building`: the temporary name that the data directory has until it is complete.
 */
export function prepareDirectoryArgv(building: string, bindir: string, user = serviceUser): Argv {
  return rootScriptArgv(prepareDirectoryProgram, ['prepare', building, `${bindir}/pg_ctl`, user]);
}

/**
 * Returns the command that renames the complete new directory to the data directory's final name, and syncs the data to
 * the disk.
 */
export function renameCompleteDirectoryArgv(building: string, data: string, user = serviceUser): Argv {
  const program = 'cd /; sync -f "$1"; mv -T -- "$1" "$2"; sync -f "$2"';
  return ownerScriptArgv({ path: data, user }, program, ['name', building, data]);
}

// The shell function `require_settings_file PATH` exits unless the path is a regular file of at most 16 MB. Call the
// function before sed, awk or grep reads a file. These programs hold a whole line in memory, so a damaged file could
// use up the node's memory.
const requireSettingsFileFunction = `require_settings_file() {
  [ -f "$1" ] || { echo "$1 is not a regular file" >&2; exit 1; }
  [ "$(stat -Lc %s -- "$1")" -le 16777216 ] || { echo "$1 is larger than 16 MB, so cfha does not edit it. Repair that file" >&2; exit 1; }
}
`;

// Adapts a data directory that comes from another server: removes its recovery files, and keeps its settings.
const adaptImportedDataProgram = `umask 077
cd "$1" || exit 1
rm -f -- postmaster.pid standby.signal recovery.signal recovery.conf
[ ! -f PG_VERSION ] || [ "$(head -c 8 PG_VERSION)" = "$2" ] || { echo "$1 does not have the data of PostgreSQL $2" >&2; exit 1; }
[ -e postgresql.conf ] || : >postgresql.conf
# an existing log file may have the name of our log directory
[ ! -f log ] || mv -- log log.before-cfha
[ -e pg_ident.conf ] || : >pg_ident.conf
[ ! -f pg_hba.conf ] || [ -e pg_hba.conf.before-cfha ] || cp -p -- pg_hba.conf pg_hba.conf.before-cfha
for file in postgresql.conf pg_ident.conf; do
  require_settings_file "$1/$file"
  # one that an administrator wrote as root
  [ -O "$file" ] || { cp -- "$file" "$file.cfha-new"; mv -fT -- "$file.cfha-new" "$file"; }
  chmod 0600 -- "$file"
done
# a source under Pacemaker includes files of its agent, which are not copied
! grep -q '# added by pgsql RA[[:space:]]*$' postgresql.conf || sed -i '/# added by pgsql RA[[:space:]]*$/d' postgresql.conf`;

/**
 * Returns the command that prepares another server's data directory for the region: the settings stay, and files such
 * as standby.signal are removed.
 */
export function adaptImportedDataArgv(data: string, version: number, user = serviceUser): Argv {
  return runInDirectoryArgv({ data, user }, adaptImportedDataProgram, ['settle', data, String(version)]);
}

/** The shell function `include_cfha_conf FILE` makes a postgresql.conf include cfha.conf, unless it does so already. */
export const includeCfhaConfFunction = `${configValuesFunction}include_cfha_conf() {
  config_values 'include|include_if_exists' <"$1" | grep -qx '[a-z_]* cfha[.]conf' || printf "\\n%s\\n" "include_if_exists 'cfha.conf'" >>"$1"
}
`;

const includeCfhaConfProgram = `${includeCfhaConfFunction}require_settings_file "$1/postgresql.conf"
include_cfha_conf "$1/postgresql.conf"`;

export function includeCfhaConfArgv(data: string, user = serviceUser): Argv {
  return runInDirectoryArgv({ data, user }, includeCfhaConfProgram, ['include', data]);
}

// Arguments: the file, and whether to save a copy. The input `unread` means that bootstrap could not read the file when
// it collected the node's facts. The file is then missing, a broken link, a pipe, or unreadable for the service user.
// If the file exists, the program renames it to FILE.before-cfha.
const checkUnchangedProgram = `known=$(cat)
if [ "$known" = unread ]; then
  if [ -e "$1" ] || [ -L "$1" ]; then mv -T --backup=numbered -- "$1" "$1.before-cfha"; fi
  exit
fi
[ "$(sha256sum <"$1")" = "$known  -" ] || {
  echo "$1 was changed since it was read, or is larger than 256 kB" >&2
  exit 1
}
[ "$2" = no ] || cp -p --backup=numbered -- "$1" "$1.before-cfha"`;

/**
 * Returns the command that runs before a file in the data directory is replaced. The command fails if the file has
 * changed since bootstrap last read it. `known`: the text at that time, if it was readable. If `copies` is true, the
 * command saves the file as FILE.before-cfha. The hash is no argument, because other users could test guesses of a
 * password in the file against it.
 */
export function buildUnchangedCheck(
  path: string,
  { known, copies }: { known: string | undefined; copies: boolean },
  user = serviceUser,
): { readonly argv: Argv; readonly input: string } {
  const data = path.slice(0, path.lastIndexOf('/'));
  return {
    argv: runInDirectoryArgv({ data, user }, checkUnchangedProgram, ['keep', path, copies ? 'yes' : 'no']),
    input: known === undefined ? 'unread' : hashText(known),
  };
}

// Arguments: the file, then LINE:NAME for each setting. A line that no longer sets NAME stays unchanged.
const commentOutSettingsProgram = `file=$1; shift
require_settings_file "$file"
cp -p --backup=numbered -- "$file" "$file.before-cfha"
cp -p -- "$file" "$file.cfha-new"
LC_ALL=C lines=" $* " awk '{ name = tolower($1); sub(/[^a-z0-9_.$].*/, "", name) }
  index(ENVIRON["lines"], " " NR ":" name " ") { printf "# removed by cfha: " } 1' <"$file" >"$file.cfha-new"
sync -- "$file.cfha-new"
mv -fT -- "$file.cfha-new" "$file"`;

/**
 * Returns the command that turns lines of a configuration file into comments, as the service user. A copy stays as
 * FILE.before-cfha.
 */
export function commentOutSettingsArgv(
  data: string,
  file: string,
  lines: readonly { line: number; name: string }[],
): Argv {
  const words = lines.map(({ line, name }) => `${String(line)}:${name}`);
  return runInDirectoryArgv({ data, user: serviceUser }, commentOutSettingsProgram, ['disable', file, ...words]);
}

type OwnedDirectory = { readonly data: string; readonly user: string };

/**
 * Returns a command that runs as the service user in the data directory, for at most 60 s. Without the time limit, that
 * user could make bootstrap wait forever by replacing a file with a named pipe. The program can call
 * `require_settings_file`.
 */
function runInDirectoryArgv(
  { data, user }: OwnedDirectory,
  program: string,
  words: readonly [string, ...string[]],
): Argv {
  const bounded = 'program=$1; shift; exec timeout 60 sh -euc "$program" "$0" "$@"';
  const [name, ...rest] = words;
  const script = `${requireSettingsFileFunction}${program}`;
  return ownerScriptArgv({ path: `${data}/postgresql.conf`, user }, bounded, [name, script, ...rest]);
}
