// Chooses where a new region keeps the tablespaces of its source. The source may be on the same host, and its files are
// never touched.
import { dirname } from 'node:path';
import { z } from 'zod';
import { readOrUndefined } from '../../../lib/host/files/bounded-read.ts';
import {
  createMark,
  findEntry,
  findNearestDirectory,
  isOwned,
  isPresent,
  isWritable,
  leadsToDirectory,
  listMatching,
  removeFile,
} from '../../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { volumeFunctions } from '../../../lib/postgres/data/volumes.ts';
import { listVersionDirectories, requireNoMount } from '../../../node/data/places.ts';
import { attach, detach, discardTablespaces, stageTablespace } from '../../../node/data/volumes.ts';
import { decodeName, runSql, splitLines, type Client } from './clients.ts';
import { runProgram, tryProgram } from './programs.ts';
import type { Remark } from './remarks.ts';

/** The region that receives the tablespaces. `data`: its final data directory. */
export const destinationSchema = z.object({ region: z.string(), version: z.number(), data: z.string() }).readonly();

export type Destination = z.infer<typeof destinationSchema>;

/** `location` is that at the source; empty if it is unknown. */
export type SourceTablespace = Readonly<{ oid: string; location: string }>;

/** A directory of another user may be closed to the service user. */
const isVisible = (path: string): boolean => readOrUndefined(() => isPresent(path)) === true;

const isInDataDirectory = (path: string): boolean =>
  path !== '/' && (isVisible(`${path}/PG_VERSION`) || isInDataDirectory(dirname(path)));

/**
 * Returns the location in the region. That is the source's, or a directory below it if the source's holds files of the
 * same version. An unknown location, or one inside a data directory, is replaced by one beside the data directory.
 */
export function chooseLocation({ region, version, data }: Destination, { oid, location }: SourceTablespace): string {
  if (!location.startsWith('/') || `${location}/`.startsWith(`${data}/`) || isInDataDirectory(location))
    return `${data}.tablespaces/${oid}`;
  const hasFiles = (place: string): boolean =>
    readOrUndefined(() => listVersionDirectories(place, String(version)))?.some(isVisible) === true;
  let chosen = location;
  for (let n = 1; hasFiles(chosen); n++) chosen = `${location}/region-${region}${n === 1 ? '' : `-${n}`}`;
  return chosen;
}

/** Returns true if this user owns the directory, or can create it. */
export function canHoldTablespace(location: string): boolean {
  if (!isVisible(location)) return isWritable(findNearestDirectory(location));
  return leadsToDirectory(location) && isOwned(location) && isWritable(location);
}

/** Creates the empty directory of a staged copy, and returns it. Adds to `remarks` if the tablespace moves. */
export function stageLocation(destination: Destination, tablespace: SourceTablespace, remarks: Remark[]): string {
  const { oid, location } = tablespace;
  const chosen = chooseLocation(destination, tablespace);
  if (chosen !== location) remarks.push({ kind: 'kept moved tablespace', name: `${location || oid} is now ${chosen}` });
  return stageTablespace(chosen, 'cfha-next');
}

/** Parses lines `OID LOCATION`, with the location in base64. */
export function parseTablespaces(text: string): readonly SourceTablespace[] {
  return splitLines(text).map((line) => {
    const [, oid, location = ''] = /^(\d+) (\S*)$/.exec(line) ?? [];
    if (oid === undefined) throw new OperationalError('the list of the tablespaces is invalid');
    return { oid, location: decodeName(location) };
  });
}

export async function listSourceTablespaces(source: Client): Promise<readonly SourceTablespace[]> {
  return parseTablespaces(await runSql(source, 'postgres', listLocationsSql));
}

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

/**
 * While this file exists, the tablespaces in their final places are those of the copy. Any other link to a final place
 * may lead to the source's files.
 */
export const attachingMark = 'cfha-attaching';

/** The service user's call that moves the tablespaces of the complete copy into their final places. */
export const attachTablespacesCall = defineNodeCall({
  name: 'attach-tablespaces',
  request: z.object({ building: z.string() }),
  answer: z.null(),
  run: async ({ building }, { say }) => {
    if (listMatching(`${building}/pg_tblspc`).length === 0) return null;
    for (const link of listMatching(`${building}/pg_tblspc`, /^\d/)) await runProgram(['sync', '-f', '--', `${link}/`]);
    createMark(`${building}/${attachingMark}`);
    attach(building, say);
    return null;
  },
});

/** The service user's call that stops the server of an interrupted run, and removes its tablespaces. */
export const discardTablespacesCall = defineNodeCall({
  name: 'discard-tablespaces',
  request: z.object({ building: z.string(), bindir: z.string() }),
  answer: z.null(),
  run: async ({ building, bindir }, { say }) => {
    if (readOrUndefined(() => findEntry(building))?.isDirectory() !== true) return null;
    const control = [`${bindir}/pg_ctl`, '-D', building] as const;
    if ((await tryProgram([...control, 'status'])).code === 0)
      await runProgram([...control, '-m', 'immediate', '-t', '60', 'stop']);
    if (isVisible(`${building}/${attachingMark}`)) {
      attach(building, say);
      detach(building, 'cfha-next', say);
      removeFile(`${building}/${attachingMark}`);
    }
    // An interruption can leave a directory that root has yet to give to this user.
    if (isVisible(`${building}/.`)) discardTablespaces(building);
    else requireNoMount(building);
    return null;
  },
});
