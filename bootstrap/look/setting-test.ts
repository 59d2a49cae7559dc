// Tests whether the installed PostgreSQL accepts `postgres.settings`, by running `postgres -C`. That command needs no
// data directory.
// https://www.postgresql.org/docs/current/app-postgres.html
import type { Result } from '../../lib/host/processes/exec.ts';
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import { formatAssignments, quoted } from '../../lib/host/processes/shell.ts';
import type { RegionContext } from '../context.ts';
import { serviceUser } from '../files/data-directory.ts';
import { decodeBase64, parseScriptOutput } from '../../lib/host/processes/script-output.ts';

export type SettingCheckResult = {
  /** The settings that PostgreSQL refuses, each with its error message. */
  readonly refused: readonly { readonly name: string; readonly error: string }[];
  /**
   * Names of all settings that PostgreSQL has, to suggest a correction of a misspelled name; empty if no setting is
   * refused.
   */
  readonly known: readonly string[];
  /** Libraries in `postgres.settings` that this host does not have. */
  readonly missingLibraries: readonly string[];
};

/** Settings that name libraries. If a library is missing, PostgreSQL does not start, or refuses each session. */
export const librarySettings = [
  'shared_preload_libraries',
  'session_preload_libraries',
  'local_preload_libraries',
] as const;

// Runs as the service user. Tries all settings together first, and each setting separately only if that attempt fails.
const trySettingsProgram = `postgres=$1/postgres; shift
try() { { LC_ALL=C timeout 20 "$postgres" -C port -D / --config-file=/dev/null "$@" >/dev/null; } 2>&1; }
try "$@" >/dev/null && exit
while [ $# -gt 1 ]; do
  error=$(try "$1" "$2") || echo "refused \${2%%=*} $(printf '%s' "$error" | head -c 4096 | base64 -w0)"
  shift 2
done
echo "known $("$postgres" --describe-config | cut -f 1 | tr '\\n' ' ' | head -c 65536)"`;

// Prints missing libraries. Every PostgreSQL has plpgsql.so, so the directory that contains plpgsql.so is the library
// directory.
const findMissingLibrariesProgram = `
libraries_in=$("$bindir/pg_config" --pkglibdir 2>/dev/null)
[ -e "$libraries_in/plpgsql.so" ] || libraries_in=\${bindir%/bin}/lib
for library in $libraries; do
  case $library in /*) file=$library ;; *) file=$libraries_in/$library ;; esac
  [ ! -e "$libraries_in/plpgsql.so" ] || [ -e "\${file%.so}.so" ] || echo "missing $library"
done
`;

// Tests log_directory. A reload of PostgreSQL accepts a directory that does not exist, but the next start fails.
// PostgreSQL itself creates the last component of the path.
const tryLogDirectoryProgram = `
case $log_directory in /*)
  folder=$log_directory
  [ -e "$folder" ] || folder=$(dirname "$folder")
  as_user "$user" test -w "$folder" ||
    echo "refused log_directory $(echo "the user $user cannot write to this directory on $(uname -n)" | base64 -w0)" ;;
esac
`;

// Tests the TLS files, because a reload of PostgreSQL accepts the path of a missing file. A relative path starts at the
// data directory, and is skipped if that directory does not exist yet.
const tryTlsFilesProgram = `
printf '%s\\n' "$tls_files" | while read -r name file; do
  case $file in '') continue ;; /*) ;; *) [ -d "$data" ] || continue; file=$data/$file ;; esac
  as_user "$user" test -r "$file" </dev/null ||
    echo "refused $name $(echo "the user $user cannot read this file on $(uname -n)" | base64 -w0)"
done
`;

/**
 * Commands and the settings of extensions may have secrets, which belong in no argument. `postgres -C` accepts any text
 * for them.
 */
const omitFreeText = (name: string, value: string): string => (/\.|_command$|_conninfo$/i.test(name) ? '' : value);

/** Returns the script that tests `postgres.settings` on a host. The script changes nothing. */
export function formatSettingTest({ spec, layout }: RegionContext): string {
  const { settings } = spec.postgres;
  const options = Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${omitFreeText(name, value)}`]);
  const variables = {
    bindir: layout.bindir,
    libraries: listLibraries(settings).join(' '),
    log_directory: settings['log_directory'] ?? '',
    tls_files: Object.entries(settings)
      .flatMap(([name, file]) => (/^ssl_\w+_file$/.test(name) ? [`${name} ${file}`] : []))
      .join('\n'),
    data: layout.data,
    user: serviceUser,
    trying: trySettingsProgram,
  };
  return `${formatAssignments(variables)}${ownerShellFunctions}${findMissingLibrariesProgram}${tryLogDirectoryProgram}${tryTlsFilesProgram}as_user ${serviceUser} sh -c "$trying" try "$bindir" ${options.map(quoted).join(' ')}
echo end
`;
}

/** Returns the libraries that the settings name, without quotes and $libdir. */
export function listLibraries(settings: Readonly<Record<string, string>>): readonly string[] {
  const all = librarySettings.flatMap((name) => (settings[name] ?? '').split(','));
  return all
    .map((one) =>
      one
        .trim()
        .replace(/^"(.*)"$/, '$1')
        .replace('$libdir/', ''),
    )
    .filter((one) => /^[\w./-]+$/.test(one));
}

export function parseSettingCheck(result: Result): SettingCheckResult {
  const answer = parseScriptOutput(result);
  return {
    refused: answer.all('refused').map((line) => {
      const [name = '', error] = line.split(' ');
      return { name, error: summarizeServerError(decodeBase64(error) ?? '') };
    }),
    known: (answer.one('known') ?? '').split(' ').filter((name) => name !== ''),
    missingLibraries: answer.all('missing'),
  };
}

/** Returns PostgreSQL's error message with details and hints, without time and process id. */
function summarizeServerError(output: string): string {
  const lines = output.split('\n').flatMap((line) => /\b(?:FATAL|ERROR|DETAIL|HINT): +(.*)$/.exec(line)?.[1] ?? []);
  return lines.join('. ') || output.trim() || 'no error message';
}
