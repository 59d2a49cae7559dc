// Confines a second server: one that runs beside a node's own, for a restore, a pg_upgrade or a crash recovery. WAL and
// catalogs hold absolute paths, such as those of tablespaces, and a second server would write there. So such a server
// gets a private root directory without a network. Only the system's programs (read-only) and its own directories exist
// there. See docs/decisions/0036.
import { dirname } from 'node:path';
import type { Argv } from '../../host/processes/exec.ts';
import { confinementName } from '../../host/processes/server-programs.ts';
import { quoted } from '../../host/processes/shell.ts';
import { listLinkedPathsProgram } from './installation.ts';

/** A directory of the host (`source`) that the confined program sees under another path (`target`). */
export type MovedDirectory = { readonly source: string; readonly target: string };

/** What a confined program sees. All paths are absolute, and the user must be able to enter each directory. */
export type ConfinedView = {
  /**
   * The only directories that the program can change, with the mounts below them. Name the target of each symbolic link
   * that leads out of them. Each directory is a mount of its own, so hard links and renames work only within one.
   */
  readonly writable: readonly (string | MovedDirectory)[];
  /** The bindirs of the PostgreSQL installations that the program uses. */
  readonly programs: readonly string[];
  /** Further directories with libraries or extensions, whose links are followed like those of the installations. */
  readonly libraries?: readonly string[];
  /** Directories, small files and sockets to use, besides /etc, /usr and /opt. A missing one is left out. */
  readonly readable?: readonly string[];
};

/**
 * The shell program that root runs in new mount and network namespaces. Arguments: the user; any number of
 * `write SOURCE TARGET`, `read PATH` and `programs DIRECTORY`, which also shows what that directory links to; `--` and
 * the command.
 *
 * The user may have chosen all but the first argument. So a process of the user enters each source, and root mounts the
 * working directory of that process. Each target is a new directory in root's own tmpfs, never below another mount.
 */
export const confinementScript = `user=$1 root=/sys targets='' installations='' asides=0 aside='' newline='
'; shift
fail() { echo "cannot confine the server: $*" >&2; exit 125; }
uid=$(id -u "$user") gid=$(id -g "$user") groups=$(id -G "$user" | sed 's/^/+/; s/ /,+/g')
as_user() { exec setpriv --reuid="$uid" --regid="$gid" --init-groups -- "$@"; }
has_target_below() { case $targets in *"$newline$1/"*) return 0 ;; esac; return 1; }
is_covered() (while [ -n "$1" ]; do case $targets$newline in *"$newline$1$newline"*) exit 0 ;; esac; set -- "\${1%/*}"; done; exit 1)
expect_plain() { case $1/ in [!/]* | /.aside* | *//* | */./* | */../* | *"$newline"*) fail "$1 is not a plain absolute path" ;; esac; }
attach() {
  mkdir -p "$root$2" || fail "$2 cannot be created"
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
# The option ro applies only to the top of a recursive mount. mountinfo has octal escapes.
protect_mounts_below() {
  mounts=$(awk '$6 ~ /^rw/ { print $6, $5 }' /proc/self/mountinfo) || return
  printf '%s\\n' "$mounts" | sed 's/[\\]/&0/g' | while read -r options point; do
    case $point in *\\\\*) point=$(printf '%b/' "$point") ;; esac
    case $point in "$root$1"/?*) timeout -s KILL 60 mount -nci -o "remount,bind,ro\${options#rw},nosuid,nodev" none "\${point%/}" 2>&- || exit ;; esac
  done
}
show_whole() {
  attach "$1" "$1" rbind,ro
  if protect_mounts_below "$1"; then return; fi
  umount -ncil "$root$1" || fail "a mount below $1 stays writable"
  targets=\${targets%"$newline"*}; return 1
}
show() {
  expect_plain "$1"
  if is_covered "$1" || ! (as_user timeout -s KILL 60 test -d "$1" -a -x "$1"); then return; fi
  if has_target_below "$1" || ! show_whole "$1"; then for entry in "$1"/*; do show_entry "$entry"; done; fi
}
show_entry() { if (as_user timeout -s KILL 60 test -f "$1"); then link_file "$1"; else show "$1"; fi; }
# A file is copied and is no target, so a later mount above it shows the original.
show_file() {
  expect_plain "$1"
  if is_covered "$1" || [ -e "$root$1" ]; then return; fi
  mkdir -p "$root\${1%/*}"; (as_user timeout 60 head -c 16777216 -- "$1") >"$root$1" </dev/null || fail "the user $user cannot read $1"
}
# Root mounts only directories that the user has entered. So a socket or a large file is a link into its directory, which is attached aside.
link_file() {
  expect_plain "$1"
  if is_covered "$1" || [ -L "$root$1" ] || [ -e "$root$1" ]; then return; fi
  real=$(as_user realpath -m -- "$1")
  [ "$aside" = "\${real%/*}/" ] || { aside=\${real%/*}/ asides=$((asides + 1)); attach "$aside" "/.aside$asides" bind,ro; }
  mkdir -p "$root\${1%/*}"; ln -sT "/.aside$asides/\${real##*/}" "$root$1"
}
# What the user cannot find or follow is of no use to the live server either.
list_linked_paths() {
  printf '%s' "$installations" | (cd /; as_user xargs -r -d '\\n' sh -c ${quoted(listLinkedPathsProgram)} links 2>/dev/null) | LC_ALL=C sort -u |
    shown=$targets awk 'BEGIN { n = split(ENVIRON["shown"], tops, "\\n") }
      { for (i = 2; i <= n; i++) if (index($0 "/", tops[i] "/") == 1) next } $0 ~ "^/." && $0 !~ "^/(tmp|dev|dev/shm|sys)$"'
}
is_in_system() { case $1/ in /usr/* | /opt/*) ;; *) false ;; esac; }
# A directory in /usr or /opt may be a link to another place.
show_with_target() { for path in "$1" "$(as_user realpath -m -- "$1")"; do [ "$path" = / ] || is_in_system "$path" || show "$path"; done; }
mask=$(umask); umask 022
mount -n -t tmpfs -o mode=755,nosuid confined "$root" || fail 'root may not mount here'
mkfifo -m 600 "$root/.entered"; mkdir "$root/dev"; mkdir -m 1777 "$root/tmp" "$root/dev/shm"
for device in /dev/null /dev/zero /dev/random /dev/urandom; do
  { touch "$root$device" && mount -n --bind "$device" "$root$device"; } || fail "$device cannot be mounted"
done
while [ "$1" != -- ]; do
  [ "$1" != programs ] || installations=$installations$2$newline
  if [ "$1" = write ]; then write "$2" "$3"; shift 3
  elif (as_user test -f "$2"); then show_file "$2"; shift 2
  elif (as_user test -S "$2"); then link_file "$2"; shift 2
  else [ ! -e "$2" ] || show_with_target "$2"; shift 2; fi
done; shift
for directory in /usr /opt /etc /bin /sbin /lib /lib64 /var/lib/sss; do [ ! -e "$directory" ] || show "$directory"; done
is_covered /proc || attach /proc /proc bind,ro
list_linked_paths | while IFS= read -r linked; do show_entry "$linked"; done
rm "$root/.entered"; umask "$mask"
# The sign + keeps chroot from looking up names in the new root.
exec chroot --userspec="+$uid:+$gid" --groups="$groups" "$root" "$@"`;

/**
 * Returns the start of the command that confines a program of `user`. The words of `listConfinementWords` follow.
 *
 * `--no-new-privs` disarms the setuid programs in the view. It also keeps mount in the SELinux domain of the caller,
 * because mount's own domain may not mount on the files of a tmpfs.
 */
export function confinementArgv(user: string): Argv {
  return [
    'unshare',
    '--mount',
    '--net',
    '--propagation=private',
    'setpriv',
    '--no-new-privs',
    'sh',
    '-euc',
    confinementScript,
    confinementName,
    user,
  ];
}

/** Returns the arguments of `confinementScript` after the user. */
export function listConfinementWords(
  { writable, programs, libraries = [], readable = [] }: ConfinedView,
  argv: Argv,
): readonly string[] {
  const directories = writable.map((one) => (typeof one === 'string' ? { source: one, target: one } : one));
  const outermost = directories.filter((one, n) => !directories.some((other, m) => isShownBy(one, other, m < n)));
  const prefixes = programs.map((bindir) => dirname(bindir)).filter((prefix) => prefix !== '/');
  return [
    ...outermost.flatMap(({ source, target }) => ['write', source, target]),
    ...[...prefixes, ...libraries].flatMap((directory) => ['programs', directory]),
    ...readable.flatMap((directory) => ['read', directory]),
    '--',
    ...argv,
  ];
}

/**
 * Returns true if the mount of `other` already shows `one` at its target. Of two equal directories, the earlier one
 * counts.
 */
function isShownBy(one: MovedDirectory, other: MovedDirectory, isEarlier: boolean): boolean {
  const rest = one.target.slice(other.target.length);
  const isSamePlace = one.target === other.target + rest && one.source === other.source + rest;
  return isSamePlace && (rest === '' ? isEarlier : rest.startsWith('/'));
}

/**
 * Returns the command with which root runs a program as `user`, confined to a view. The program keeps the process ID,
 * the environment and the standard streams, and starts in `/`. Exit code 125: the confinement has failed, and the
 * program has not run.
 */
export function confineArgv({ user, ...view }: ConfinedView & { readonly user: string }, argv: Argv): Argv {
  return [...confinementArgv(user), ...listConfinementWords(view, argv)];
}
