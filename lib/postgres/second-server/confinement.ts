// Confines a second server: one that runs beside a node's own, for a restore, a pg_upgrade or a crash recovery. WAL and catalogs hold
// absolute paths, such as those of tablespaces, and a second server would write there. So such a server gets a private root directory
// without a network. Only the system's programs (read-only) and its own directories exist there. See docs/decisions/0036.
import { dirname } from 'node:path';
import type { Argv } from '../../host/processes/exec.ts';
import { confinementName } from '../../host/processes/server-programs.ts';

/** A directory of the host (`source`) that the confined program sees under another path (`target`). */
export type MovedDirectory = { readonly source: string; readonly target: string };

/** What a confined program sees. All paths are absolute, and the user must be able to enter each directory. */
export type ConfinedView = {
  /**
   * The only directories that the program can change, with the mounts below them. Name the target of each symbolic link that leads out of
   * them. Each directory is a mount of its own, so hard links and renames work only within one.
   */
  readonly writable: readonly (string | MovedDirectory)[];
  /** The bindirs of the PostgreSQL installations that the program uses. */
  readonly programs: readonly string[];
  /** Directories, small files and sockets to use, besides /etc, /usr and /opt. A missing one is left out. */
  readonly readable?: readonly string[];
};

/**
 * The shell program that root runs in new mount and network namespaces. Arguments: the user; any number of `write SOURCE TARGET` and
 * `read PATH`; `--` and the command. The user may have chosen all but the first argument. So a process of the user enters each source,
 * and root mounts the working directory of that process. Each target is a new directory in root's own tmpfs, never below another mount.
 */
export const confinementScript = `user=$1 root=/sys targets='' sockets=/ newline='
'; shift
fail() { echo "cannot confine the server: $*" >&2; exit 125; }
uid=$(id -u "$user") gid=$(id -g "$user") groups=$(id -G "$user" | sed 's/^/+/; s/ /,+/g')
as_user() { exec setpriv --reuid="$uid" --regid="$gid" --init-groups -- "$@"; }
has_target_below() { case $targets in *"$newline$1/"*) return 0 ;; esac; return 1; }
is_covered() (while [ -n "$1" ]; do case $targets$newline in *"$newline$1$newline"*) exit 0 ;; esac; set -- "\${1%/*}"; done; exit 1)
expect_plain() { case $1/ in [!/]* | *//* | */./* | */../* | *"$newline"*) fail "$1 is not a plain absolute path" ;; esac; }
attach() {
  mkdir -p "$root$2"
  as_user sh -c 'cd "$1" && echo && exec cat /dev/zero 2>&-' sh "$1" >"$root/.entered" </dev/null &
  { read -r _ && mount -nc -o "$3" "/proc/$!/cwd" "$root$2"; } <"$root/.entered" || fail "the user $user cannot use $1"
  wait
  targets=$targets$newline$2
}
write() {
  expect_plain "$2"
  case $2/ in /etc/* | /lib/* | /lib64/* | /usr/ | /usr/lib/* | /usr/lib64/* | /proc/*) fail "$2 is a directory of the system" ;; esac
  if is_covered "$2" || has_target_below "$2"; then fail "$2 overlaps another of its directories"; fi
  attach "$1" "$2" rbind
}
show() {
  expect_plain "$1"
  if is_covered "$1" || ! (as_user test -d "$1" -a -x "$1"); then return; fi
  if has_target_below "$1"; then for entry in "$1"/*; do show "$entry"; done; else attach "$1" "$1" bind,ro; fi
}
# A file is copied and is no target, so a later mount above it shows the original.
show_file() {
  expect_plain "$1"
  if is_covered "$1" || [ -e "$root$1" ]; then return; fi
  mkdir -p "$root\${1%/*}"; (as_user timeout 60 head -c 16777216 -- "$1") >"$root$1" </dev/null || fail "the user $user cannot read $1"
}
# Root mounts only directories that the user has entered. So a socket is a link into its directory, which is attached elsewhere.
show_socket() {
  expect_plain "$1"
  if is_covered "$1" || [ -L "$root$1" ]; then return; fi
  sockets=$sockets.socket; attach "\${1%/*}/" "$sockets" bind,ro
  mkdir -p "$root\${1%/*}"; ln -sT "$sockets/\${1##*/}" "$root$1"
}
# A read-only view hides the mounts below it. So a directory on another file system than /usr or /opt is attached by itself.
is_in_system() { case $1/ in /usr/* | /opt/*) [ "$(stat -Lc %d "$1")" = "$(stat -Lc %d "$(echo "$1" | cut -d/ -f-2)")" ] ;; *) false ;; esac; }
# A directory in /usr or /opt may be a link to another place.
show_with_target() { for path in "$1" "$(as_user realpath -m -- "$1")"; do [ "$path" = / ] || is_in_system "$path" || show "$path"; done; }
mask=$(umask); umask 022
mount -n -t tmpfs -o mode=755,nosuid confined "$root" || fail 'root may not mount here'
mkfifo -m 600 "$root/.entered"; mkdir "$root/dev"; mkdir -m 1777 "$root/tmp" "$root/dev/shm"
for device in /dev/null /dev/zero /dev/random /dev/urandom; do touch "$root$device"; mount -n --bind "$device" "$root$device"; done
while [ "$1" != -- ]; do
  if [ "$1" = write ]; then write "$2" "$3"; shift 3
  elif (as_user test -f "$2"); then show_file "$2"; shift 2
  elif (as_user test -S "$2"); then show_socket "$2"; shift 2
  else [ ! -e "$2" ] || show_with_target "$2"; shift 2; fi
done; shift
for directory in /usr /opt /etc /bin /sbin /lib /lib64 /proc /var/lib/sss; do [ ! -e "$directory" ] || show "$directory"; done
rm "$root/.entered"; umask "$mask"
# The sign + keeps chroot from looking up names in the new root.
exec setpriv --no-new-privs chroot --userspec="+$uid:+$gid" --groups="$groups" "$root" "$@"`;

/** Returns the start of the command that confines a program of `user`. The words of `listConfinementWords` follow. */
export function confinementArgv(user: string): Argv {
  return [
    'unshare',
    '--mount',
    '--net',
    '--propagation=private',
    'sh',
    '-euc',
    confinementScript,
    confinementName,
    user,
  ];
}

/** Returns the arguments of `confinementScript` after the user. */
export function listConfinementWords(
  { writable, programs, readable = [] }: ConfinedView,
  argv: Argv,
): readonly string[] {
  const directories = writable.map((one) => (typeof one === 'string' ? { source: one, target: one } : one));
  const outermost = directories.filter((one, n) => !directories.some((other, m) => isShownBy(one, other, m < n)));
  const prefixes = programs.map((bindir) => dirname(bindir)).filter((prefix) => prefix !== '/');
  return [
    ...outermost.flatMap(({ source, target }) => ['write', source, target]),
    ...[...prefixes, ...readable].flatMap((directory) => ['read', directory]),
    '--',
    ...argv,
  ];
}

/** Returns true if the mount of `other` already shows `one` at its target. Of two equal directories, the earlier one counts. */
function isShownBy(one: MovedDirectory, other: MovedDirectory, isEarlier: boolean): boolean {
  const rest = one.target.slice(other.target.length);
  const isSamePlace = one.target === other.target + rest && one.source === other.source + rest;
  return isSamePlace && (rest === '' ? isEarlier : rest.startsWith('/'));
}

/**
 * Returns the command with which root runs a program as `user`, confined to a view. The program keeps the process ID, the environment and
 * the standard streams, and starts in `/`. Exit code 125: the confinement has failed, and the program has not run.
 */
export function confineArgv({ user, ...view }: ConfinedView & { readonly user: string }, argv: Argv): Argv {
  return [...confinementArgv(user), ...listConfinementWords(view, argv)];
}
