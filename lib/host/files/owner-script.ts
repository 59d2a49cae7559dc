// Applies the rules of as-owner.ts in shell scripts. In a directory that another user can change, a script of root
// writes with only that user's rights. docs/decisions/0019. Values are passed as arguments and are never part of a
// script's text.
import type { Argv } from '../processes/exec.ts';

/**
 * Shell functions for a program that runs as root. If the program runs as another user, each function has that user's
 * rights.
 *
 * - `roots_alone PATH`: exits with 0 if only root can change which file the path leads to, by the rule of
 *   `isRootControlledPath`.
 * - `as_user USER PROGRAM …`: runs the program as the user, without a terminal and with empty standard input. The input
 *   is withheld because the rest of a script that `sh -s` reads may contain passwords.
 * - `feed_user USER PROGRAM …`: like `as_user`, but the program gets the caller's standard input.
 * - `as_owner PATH USER PROGRAM …`: runs the program as root if only root can change the path, else as the user. The
 *   function fails if USER is root and another user can change the path. The program gets the caller's standard input.
 * - `make_directory PATH USER MODE`: makes a missing directory for the user. Root runs chown only on a directory that
 *   root has just created, and only if no other user can change the path.
 */
export const ownerShellFunctions = `roots_alone() (
  rest=\${1%/*}; at=; links=0
  case $1 in /*) ;; *) exit 1 ;; esac
  set -- /
  [ -O / ] || exit 1
  while [ -n "$rest" ]; do
    name=\${rest%%/*}
    case $rest in */*) rest=\${rest#*/} ;; *) rest= ;; esac
    case $name in '' | .) continue ;; ..) at=\${at%/*}; continue ;; esac
    if [ -L "$at/$name" ]; then
      links=$((links + 1)); [ "$links" -le 40 ] || exit 1
      target=$(readlink -- "$at/$name") || exit 1
      case $target in /*) at= ;; esac
      rest=$target/$rest
      continue
    fi
    [ -e "$at/$name" ] || break
    [ -d "$at/$name" ] && [ -O "$at/$name" ] || exit 1
    at=$at/$name
    set -- "$@" "$at"
  done
  modes=$(stat -c %a -- "$@") || exit 1
  for mode in $modes; do [ $((0$mode & 022)) = 0 ] || exit 1; done
)
feed_user() (
  user=$1; shift
  cd /
  if [ "$(id -u)" != 0 ] || [ "$(id -u -- "$user")" = 0 ]; then exec "$@"; else exec runuser -u "$user" -- "$@"; fi
)
as_user() { feed_user "$@" </dev/null; }
as_owner() (
  path=$1; user=$2; shift 2
  cd /
  if [ "$(id -u)" != 0 ] || roots_alone "$path"; then exec "$@"; fi
  if [ "$(id -u -- "$user")" = 0 ]; then
    echo "$path is in a directory that other users than root can change, so cfha does not write there as root" >&2
    exit 1
  fi
  feed_user "$user" "$@"
)
make_directory() {
  [ ! -d "$1" ] || return 0
  if [ "$(id -u)" = 0 ] && roots_alone "$1"; then
    (umask 022; mkdir -p -- "\${1%/*}/")
    mkdir -m "$3" -- "$1"
    chown -h -- "$2:" "$1"
  else
    (umask 022; as_owner "$1" "$2" mkdir -p -m "$3" -- "$1") || {
      echo "the user $2 cannot create $1. Root does not create it, because another user can change that path. Make $2 the owner of the parent directory" >&2
      return 1
    }
  fi
}
`;

/** Returns the command line of a shell script that runs as root and can use `ownerShellFunctions`. */
export function rootScriptArgv(program: string, words: readonly [string, ...string[]]): Argv {
  return ['sh', '-euc', `${ownerShellFunctions}${program}`, ...words];
}
