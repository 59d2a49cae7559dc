// Runs a shell program that reads the backups of a place. The program has private mounts, among which the archive is read-only. So it
// cannot change the archive, and an archive can be read before bootstrap mounts it. The mounts end with the program.
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { serviceUser } from '../files/data-directory.ts';
import type { NodeLayout } from '../inventory/node-layout.ts';
import type { BackupPlace } from './backup-source.ts';

const privateMountsProgram = `work=$(mktemp -d /run/cfha-view.XXXXXX)
trap 'rmdir "$work"' EXIT
trap 'exit 130' HUP INT TERM
work=$work unshare --mount --propagation=private sh -euc "$@"`;

// The shell function `open_place` sets `archive` to the path of the read-only archive, and writes the settings for `cfha backup` to
// $work/jobs.json. A device that is mounted already refuses the option ro, so that mount is made read-only afterwards.
const openPlaceFunction = `mount -n -t tmpfs -o mode=755 cfha "\${work:?}"
open_place() {
  archive=$name
  if [ "$tool" = cfha ]; then
    if [ -n "$from" ]; then
      mkdir "$work/archive"
      case $type in nfs*) options=$options,fg,retry=0 ;; esac
      mount_with() { timeout -s KILL 60 mount -n -t "$type" -o "$1" -- "$from" "$work/archive"; }
      mount_with "$options,ro" 2>"$work/refusal" || mount_with "$options" || return
      if [ -d "$name" ]; then mount -n --bind -- "$work/archive" "$name" || return; else archive=$work/archive; fi
    else
      [ -d "$name" ] || { echo "the directory does not exist" >&2; return 1; }
      mount -n --rbind -- "$name" "$name" || return
    fi
    mount -n -o remount,bind,ro -- "$archive" || return
    place="\\"archive\\": { \\"directory\\": \\"$archive\\", \\"keepDays\\": 3650 }, \\"backup\\": {}"
  else place="\\"backup\\": { \\"$tool\\": \\"$name\\" }"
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

/** Returns the command that runs `program` as root. The program calls `open_place`, and can use `ownerShellFunctions`. `title`: its $0. */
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
    ...variables,
  };
  const script = formatAssignments(all) + ownerShellFunctions + openPlaceFunction + program;
  return ['sh', '-euc', privateMountsProgram, title, script, title, ...words];
}
