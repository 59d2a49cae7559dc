// The part of the host inspection (look-script.ts) that reads files of the service user (postgres) and queries
// PostgreSQL. This part runs as the service user. Root filters the output, because the service user could otherwise
// forge lines, such as the hash of a file that belongs to root.
import { limits } from '../../lib/limits.ts';
import { hiddenOptionsFolder } from '../../lib/pacemaker/fencing/agent-call.ts';
import { regionNameFilter, removedLinePrefix } from '../files/data-directory.ts';

/**
 * The maximum number of bytes that the script reads from a file or from the result of its SQL query. The files that
 * cfha writes have only a few kilobytes.
 */
const maxFileBytes = 1_048_576;
/** The maximum number of bytes that the script reads from pg_hba.conf: enough for a few thousand lines. */
const maxAccessFileBytes = limits.accessFile.max;
const ownerProgramTimeoutSeconds = 20;

/** Prints a line `no-extension NAME` for each extension in the shell variable `extensions` that is not installed. */
export const findMissingExtensionsScript = `# Debian, PGDG and EL have them in different directories.
for extension in $extensions; do
  installed=''
  for folder in "/usr/share/postgresql/$version/extension" "$bindir/../share/extension" /usr/share/pgsql/extension; do
    [ ! -e "$folder/$extension.control" ] || installed=yes
  done
  [ -n "$installed" ] || echo "no-extension $extension"
done
`;

const hashFilesProgram = `for path; do
  [ -f "$path" ] || continue
  hash=$(head -c ${maxFileBytes} <"$path" | sha256sum)
  printf "file %s %s %s\\n" "\${hash%% *}" "$(stat -c "0%a %U" -- "$path")" "$path"
done`;

/**
 * Prints a line `file SHA256 MODE OWNER PATH` for each line of the shell variable `files`. Needs the functions of
 * owner-script.ts.
 */
export const fileFactsScript = `
(
  set -f; IFS='
'
  ours='' theirs='' hidden='' trusted=$IFS
  # The answer depends only on the directory, and costs two processes.
  is_ours() {
    case $trusted in *"$IFS\${1%/*}/$IFS"*) return 0 ;; esac
    roots_alone "$1" && trusted=$trusted\${1%/*}/$IFS
  }
  hash_as() {
    # shellcheck disable=SC2086
    [ -z "$2" ] || as_user "$1" timeout ${ownerProgramTimeoutSeconds} sh -c "$hashing" hashing $2 2>/dev/null |
      asked=$2$IFS awk 'match($0, /^file [0-9a-f]+ 0[0-7]+ [^ ]+ /) && index(ENVIRON["asked"], RS substr($0, RLENGTH + 1) RS)'
  }
  for path in $files; do
    case $path in
    ${hiddenOptionsFolder}/*) hidden=$hidden$IFS$path ;;
    *) if is_ours "$path"; then ours=$ours$IFS$path; else theirs=$theirs$IFS$path; fi ;;
    esac
  done
  # shellcheck disable=SC2086
  sh -c "$hashing" hashing $ours
  hash_as hacluster "$hidden"
  hash_as "$user" "$theirs"
)
`;

// Prints the state of the data directory. The program runs as the service user. The program reads only regular files,
// because a read from a pipe would block.
const printDataStateProgram = `first() { [ -f "$1/$2" ] && head -c 4096 <"$1/$2" | head -n 1; }
control() { LC_ALL=C "$2/pg_controldata" -D "$1" 2>/dev/null | sed -n "s/^Database $3: *//p" | head -n 1; }
version=$(first "$1" PG_VERSION)
entries=$(ls -A "$1") || entries=unreadable
if [ -z "$entries" ]; then echo "data empty"
elif [ -n "$version" ] && [ -f "$1/cfha.conf" ] && ! first "$1" cfha.conf | grep -q "^${removedLinePrefix}"; then
  echo "data ours $version $(control "$1" "$2" "system identifier") $(first "$1" cfha.conf | ${regionNameFilter})"
else
  was=$(control "$1" "$2" "cluster state")
  [ ! -e "$1/postmaster.pid" ] || was=running
  echo "data foreign $version $was"
fi
echo "pid $(first "$1" postmaster.pid)"
[ ! -f "$1/pg_hba.conf" ] || echo "access $(head -c ${maxAccessFileBytes} <"$1/pg_hba.conf" | base64 -w0)"`;

/**
 * Shell programs that look-script.ts runs as the service user, by the name of the shell variable that contains each
 * program.
 */
export const serviceUserFactsPrograms = { hashing: hashFilesProgram, indata: printDataStateProgram } as const;

/**
 * Prints the state of the data directory, PostgreSQL's answer to the query from `formatServerFactsSql`, and whether
 * PostgreSQL answers at the virtual IP.
 */
export const dataAndServerFactsScript = `
pid=
if mountpoint -q "$data"; then echo 'data mount'
elif [ ! -e "$data" ]; then echo 'data absent'
else
  answer=$(as_user "$user" timeout ${ownerProgramTimeoutSeconds} sh -c "$indata" data "$data" "$bindir" 2>/dev/null | head -c ${2 * maxAccessFileBytes})
  printf '%s\\n' "$answer" | grep -E '^data (ours|foreign|empty)' | head -n 1 | grep . || echo 'data foreign'
  printf '%s\\n' "$answer" | grep -E '^access [A-Za-z0-9+/=]*$' | head -n 1
  pid=$(printf '%s\\n' "$answer" | sed -n 's/^pid \\([1-9][0-9]*\\)$/\\1/p' | head -n 1)
fi

if [ -n "$pid" ] && [ "$(readlink "/proc/$pid/exe")" = "$(readlink -f "$bindir/postgres")" ]; then
  echo "server $(printf '%s' "$question" |
    feed_user "$user" timeout ${ownerProgramTimeoutSeconds} env "$options" "$bindir/psql" -XAtq -v ON_ERROR_STOP=1 \${socket:+-h "$socket"} -p "$port" -d postgres -f - 2>/dev/null |
    head -c ${maxFileBytes} | base64 -w0)"
  for database in $extended; do
    echo "extensions $database $(as_user "$user" timeout ${ownerProgramTimeoutSeconds} env "$options" "$bindir/psql" -XAtq \${socket:+-h "$socket"} -p "$port" -d "$database" -c 'SELECT extname FROM pg_extension' 2>/dev/null |
      head -c 65536 | tr '\\n' ' ')"
  done
fi
${findMissingExtensionsScript}# By default libpq would repeat a refused connection in clear text.
if [ -e "$certificate" ]; then sslmode=require; else sslmode=prefer; fi
# The server logs a role that pg_hba.conf refuses, but not a client that leaves when it is asked for its password.
[ -n "$vip" ] && [ -e "$bindir/pg_isready" ] && as_user "$user" env PGSSLMODE="$sslmode" PGPASSFILE=/nonexistent "$bindir/pg_isready" -q -t 3 -h "$vip" -p "$port" -U "$repuser" -d postgres && echo 'vip answers'
`;
