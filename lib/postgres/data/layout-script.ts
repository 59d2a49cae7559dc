// Reads the layout of a database (layout.ts) with a shell script, which runs as the service user on any host.
import { OperationalError, type Argv, type Result } from '../../host/processes/exec.ts';
import { expectSuccess } from '../client/libpq/stderr.ts';
import { describeStorage, type Layout } from './layout.ts';
import { configValuesFunction, includeNames } from '../settings/config-scripts.ts';

/**
 * Shell functions about the layout.
 *
 * - `link_target LINK`: prints the absolute target of a link, without resolving further links.
 * - `require_no_mount DIRECTORY`: exits if a mount point is at or below the directory.
 * - `require_replaceable DATA`: exits in the cases of `findSwapObstacle`.
 */
export const layoutFunctions = `fail() { printf '%s\\n' "$*" >&2; exit 1; }
link_target() (
  target=$(readlink -- "$1")
  case $target in /*) ;; *) target=$(realpath -- "\${1%/*}")/$target ;; esac
  realpath -ms -- "$target"
)
require_no_mount() (
  top=$(realpath -m -- "$1")
  while read -r _ _ _ _ point _; do
    case $point in *\\\\*) point=$(printf '%b' "$(printf '%s' "$point" | sed 's/\\\\/&0/g')") ;; esac
    case $point in
      "$top") fail "$top is a file system of its own, so a rename cannot replace it. Move the data into a directory below the mount point" ;;
      "$top"/*) fail "$point is a mount point, which would move away with the former data. Mount the volume elsewhere, and link to a directory on it" ;;
    esac
  done </proc/self/mountinfo
)
require_replaceable() (
  data=$(realpath -m -- "$1")
  require_no_mount "$data"
  if [ -L "$data/pg_wal" ]; then
    wal=$(link_target "$data/pg_wal")
    [ -e "$wal" ] || fail "$data/pg_wal is a link to $wal, which is missing. Mount or create it"
    case $wal/ in "$data"/*) fail "$data/pg_wal is a link to $wal, inside the data directory. Move that directory out, and correct the link" ;; esac
  fi
  for link in "$data"/pg_tblspc/[0-9]*; do
    if [ -L "$link" ]; then location=$(link_target "$link"); elif [ -d "$link" ]; then location=$link; else continue; fi
    case $location/ in "$data"/*) fail "the tablespace \${link##*/} is in $location, inside the data directory. Move its tables to a tablespace outside, and drop it" ;; esac
    for files in "$location"/PG_*; do [ ! -d "$files" ] || require_no_mount "$files"; done
  done
)
`;

// Prints records of three fields, each of which ends with a zero byte. Without $2, the configuration file is the one in
// the data directory. If there is none, postmaster.opts has the path that the last start has used.
export const layoutScript = `${layoutFunctions}${configValuesFunction}
say() { printf '%s\\0' "$1" "$2" "\${3:-}"; }
say_config() (
  [ -f "$1" ] || exit 0
  [ "$2" -le 10 ] || fail "$1 is included more than 10 levels deep"
  say config "$1"
  includes=$(config_values '${includeNames}' <"$1")
  printf '%s\\n' "$includes" | while read -r directive path; do
    [ -n "$path" ] || continue
    case $path in /*) ;; *) path=$(realpath -ms -- "\${1%/*}/$path") ;; esac
    if [ "$directive" = include_dir ]; then
      for file in "$path"/*.conf; do say_config "$file" $(($2 + 1)); done
    else say_config "$path" $(($2 + 1)); fi
  done
)
data=$(realpath -m -- "$1") config=\${2:-}
[ ! -e "$data" ] || [ -x "$data" ] || fail "the user $(id -un) cannot read $data"
say data "$data"
say mounts "$(cat /proc/self/mountinfo)"
if [ -L "$data/pg_wal" ]; then say wal "$(link_target "$data/pg_wal")" "$([ -e "$data/pg_wal" ] || echo lost)"; fi
for link in "$data"/pg_tblspc/[0-9]*; do
  if [ -L "$link" ]; then say tablespace "\${link##*/}" "$(link_target "$link")"
  elif [ -d "$link" ]; then say tablespace "\${link##*/}" "$link"; fi
done
if [ -z "$config" ] && [ ! -e "$data/postgresql.conf" ] && [ -f "$data/postmaster.opts" ]; then
  config=$(sed -nE 's/.*"(--|-c)?config[_-]file=([^"]*)".*/\\2/p' "$data/postmaster.opts")
fi
say_config "\${config:-$data/postgresql.conf}" 0`;

/** Returns the command that prints the layout of a database. `config`: the path of postgresql.conf, if it is known. */
export function layoutArgv(data: string, config = ''): Argv {
  return ['sh', '-euc', layoutScript, 'layout', data, config];
}

/** Returns the layout from the output of `layoutArgv`. Throws `OperationalError`. */
export function parseLayout(result: Result): Layout {
  expectSuccess('reading the layout of the database', result);
  const records = [...result.stdout.matchAll(/([^\0]*)\0([^\0]*)\0([^\0]*)\0/g)];
  const list = (key: string): readonly (readonly [string, string])[] =>
    records.filter((record) => record[1] === key).map(([, , first = '', second = '']) => [first, second]);
  const [[data], [mounts], [wal]] = [list('data'), list('mounts'), list('wal')];
  if (data === undefined || mounts === undefined)
    throw new OperationalError('the layout of the database was printed in an unknown form');
  const storage = describeStorage({
    data: data[0],
    mountTable: mounts[0],
    walLink: wal === undefined ? undefined : { target: wal[0], exists: wal[1] === '' },
    tablespaces: list('tablespace').map(([oid, location]) => ({ oid, location })),
  });
  return { ...storage, configFiles: list('config').map(([file]) => file) };
}
