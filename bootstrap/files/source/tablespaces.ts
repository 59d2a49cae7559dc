// Chooses where a new region keeps the tablespaces of its source. The source may be on the same host, and its files are
// never touched.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { volumeFunctions } from '../../../lib/postgres/data/volumes.ts';

/** The region that receives the tablespaces. `data`: its final data directory. */
export type Destination = { readonly region: string; readonly version: number; readonly data: string };

/** Returns the first arguments of a program that starts with `tablespaceFunctions`. */
export const listDestinationWords = ({ region, version, data }: Destination): readonly string[] => [
  region,
  String(version),
  data,
];

/**
 * Shell functions for the service user, which take the words of `listDestinationWords` from the program's arguments.
 *
 * - `choose_location OID LOCATION` prints the location in the region. That is the source's, or a directory below it if
 *   the source's holds files of the same version. An unknown location, or one inside a data directory, is replaced by
 *   one beside the data directory.
 * - `can_hold_tablespace LOCATION` succeeds if the user owns the directory, or can create it.
 */
export const locationFunctions = `region=$1 major=$2 final=$3; shift 3
${volumeFunctions}choose_location() (
  case $2/ in "$final"/* | / | [!/]*) printf '%s\\n' "$final.tablespaces/$1"; exit ;; esac
  above=$2
  while [ -n "$above" ]; do
    if [ -e "$above/PG_VERSION" ]; then printf '%s\\n' "$final.tablespaces/$1"; exit; fi
    above=\${above%/*}
  done
  at=$2 n=0
  while has_files "$at"; do n=$((n + 1)); at=$2/region-$region; [ "$n" = 1 ] || at=$at-$n; done
  printf '%s\\n' "$at"
)
has_files() { set -- "$1/PG_$major"_*; [ -e "$1" ]; }
nearest_directory() (at=$1; while [ ! -d "$at" ]; do at=$(dirname -- "$at"); done; printf '%s\\n' "$at")
can_hold_tablespace() { if [ -e "$1" ]; then [ -d "$1" ] && [ -O "$1" ] && [ -w "$1" ]; else [ -w "$(nearest_directory "$1")" ]; fi; }
`;

/**
 * `locationFunctions`, and `stage_location OID LOCATION`. That function creates the empty directory of a staged copy,
 * and sets the variable `staged` to it. Needs `remark`.
 */
export const tablespaceFunctions = `${locationFunctions}stage_location() {
  chosen=$(choose_location "$1" "$2")
  [ "$chosen" = "$2" ] || remark 'kept moved tablespace' "\${2:-$1} is now $chosen"
  stage_tablespace "$chosen" cfha-next
  staged=$chosen/cfha-next
}
`;

/** Prints `OID LOCATION` for each tablespace, with the location in base64. */
export const listLocationsSql = `SELECT oid || ' ' || translate(encode(textsend(pg_tablespace_location(oid)), 'base64'), chr(10), '')
FROM pg_tablespace WHERE oid >= 16384 ORDER BY oid`;

// While the file cfha-attaching exists, the tablespaces in their final places are those of the copy. Any other link to
// a final place may lead to the source's files.
const attachProgram = `${volumeFunctions}[ -n "$(ls -A -- "$1/pg_tblspc")" ] || exit 0
for link in "$1"/pg_tblspc/[0-9]*; do sync -f -- "$link/"; done
: >"$1/cfha-attaching"; sync -- "$1"
attach "$1"`;

const discardProgram = `${volumeFunctions}[ -d "$1" ] && [ ! -L "$1" ] || exit 0
if "$2/pg_ctl" -D "$1" status >/dev/null 2>&1; then "$2/pg_ctl" -D "$1" -m immediate -t 60 stop >/dev/null; fi
if [ -e "$1/cfha-attaching" ]; then attach "$1"; detach "$1" cfha-next; rm -- "$1/cfha-attaching"; fi
discard_tablespaces "$1" /`;

/**
 * Returns the commands of the service user around the rename of a copy in `building`. `discard` removes the tablespaces
 * of an interrupted run, `attach` moves those of the complete copy into their final places, and `finish` runs after the
 * rename.
 */
export function buildTablespaceArgvs({
  building,
  data,
  bindir,
}: Readonly<Record<'building' | 'data' | 'bindir', string>>): Readonly<Record<'discard' | 'attach' | 'finish', Argv>> {
  return {
    discard: ['sh', '-euc', discardProgram, 'discard-tablespaces', building, bindir],
    attach: ['sh', '-euc', attachProgram, 'attach-tablespaces', building],
    finish: ['rm', '-f', '--', `${data}/cfha-attaching`],
  };
}
