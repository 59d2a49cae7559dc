// Runs a shell program that reads the backups of a place. The program has private mounts, among which the archive is
// read-only. So it cannot change the archive, and an archive can be read before bootstrap mounts it. The mounts end
// with the program.
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { serviceUser } from '../files/data-directory.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import type { Facts } from '../look/facts.ts';
import type { Passwords } from '../../region/file/passwords.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import type { BackupPlace } from './backup-source.ts';
import { getOwn } from '../../lib/own-property.ts';
import { formatAccess, getCredentials } from '../repository/files.ts';

const privateMountsProgram = `work=$(mktemp -d /run/cfha-view.XXXXXX)
trap 'rmdir "$work"' EXIT
trap 'exit 130' HUP INT TERM
work=$work unshare --mount --propagation=private sh -euc "$@"`;

// The shell function `open_place` sets `archive` to the path of the read-only archive, and writes the settings for
// `cfha backup` to $work/jobs.json. A device that is mounted already refuses the option ro, so that mount is made
// read-only afterwards. The configuration of a repository, `config`, exists only in memory.
const openPlaceFunction = `mount -n -t tmpfs -o mode=755 cfha "\${work:?}"
config=''
if [ "\${is_repository:?}" = yes ]; then
  config=$work/pgbackrest.conf
  for file in "$config" "$work/ca.pem"; do
    read -r encoded
    install -m 600 -o "$user" /dev/null "$file"
    printf %s "$encoded" | base64 -d >"$file"
  done
  install -d -m 700 -o "$user" "$work/locks"
  echo "lock-path=$work/locks" >>"$config"
  [ ! -s "$work/ca.pem" ] || echo "repo1-storage-ca-file=$work/ca.pem" >>"$config"
fi
open_directory() {
  opened=\${directory:?}
  if [ -n "$from" ]; then
    mkdir "$work/archive"
    case $type in nfs*) options=$options,fg,retry=0 ;; esac
    mount_with() { timeout -s KILL 60 mount -n -t "$type" -o "$1" -- "$from" "$work/archive"; }
    mount_with "$options,ro" 2>"$work/refusal" || mount_with "$options" || return
    if [ -d "$directory" ]; then mount -n --bind -- "$work/archive" "$directory" || return; else opened=$work/archive; fi
  else
    [ -d "$directory" ] || { echo "the directory does not exist" >&2; return 1; }
    mount -n --rbind -- "$directory" "$directory" || return
  fi
  mount -n -o remount,bind,ro -- "$opened"
}
open_place() {
  [ -z "$directory" ] || open_directory || return
  archive=$name place="\\"backup\\": { \\"$tool\\": \\"$name\\" }"
  if [ "$tool" = cfha ]; then
    archive=$opened
    place="\\"archive\\": { \\"directory\\": \\"$archive\\", \\"keepDays\\": 3650 }, \\"backup\\": {}"
  elif [ -n "$config" ]; then
    [ -z "$directory" ] || printf 'repo1-path=%s\\n' "$opened" >>"$config"
    place="$place, \\"pgbackrestConfig\\": \\"$config\\""
  fi
  printf '%s\\n' "{ \\"data\\": \\"$data\\", \\"programs\\": \\"$bindir\\", \\"standbys\\": 0, $place }" >"$work/jobs.json"
}
`;

export type PlaceReader = {
  readonly layout: NodeLayout;
  readonly place: BackupPlace;
  /** More shell variables for the program. */
  readonly variables: Readonly<Record<string, string>>;
  /** The program's arguments. */
  readonly words?: readonly string[];
};

/**
 * Returns the command that runs `program` as root. The program calls `open_place`, and can use `ownerShellFunctions`.
 * `title`: its $0.
 */
export function readPlaceArgv(
  { layout, place, variables, words = [] }: PlaceReader,
  title: string,
  program: string,
): Argv {
  const { tool, name, mount: { from = '', type = '', options = '' } = {} } = place;
  const all = {
    tool,
    name,
    from,
    type,
    options,
    data: layout.data,
    bindir: layout.bindir,
    user: serviceUser,
    ...listRepositoryVariables(place),
    ...variables,
  };
  const script = formatAssignments(all) + ownerShellFunctions + openPlaceFunction + program;
  return ['sh', '-euc', privateMountsProgram, title, script, title, ...words];
}

function listRepositoryVariables({ tool, name, repository }: BackupPlace): Readonly<Record<string, string>> {
  if (repository !== undefined) return { is_repository: 'yes', directory: repository.directory ?? '' };
  return { is_repository: 'no', directory: tool === 'cfha' ? name : '' };
}

/**
 * Returns how the standard input of `readPlaceArgv` must begin: with the secrets of a repository, which no argument may
 * have.
 */
export function formatPlaceInput(passwords: Passwords, { repository }: BackupPlace): string {
  if (repository === undefined) return '';
  const credentials = getCredentials(passwords, repository);
  return [formatAccess(repository, credentials), credentials.ca]
    .map((text) => `${Buffer.from(text).toString('base64')}\n`)
    .join('');
}

/** Whether a node has yet to get routes of the region file, without which it may not reach a place. */
export function lacksRoutes({ nodes }: RegionSpec, facts: Facts, node: string): boolean {
  const present = getOwn(facts.hosts, node)?.routes ?? [];
  const wanted = nodes.find(({ name }) => name === node)?.routes ?? [];
  return wanted.some(({ to }) => !present.some((route) => route.to === to));
}
