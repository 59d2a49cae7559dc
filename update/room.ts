// Checks that the nodes have room for a copy of the new data beside the former data, on each file system.
import { sizeFunctions } from '../bootstrap/files/source/upgrade/room.ts';
import { volumeFunctions } from '../lib/postgres/data/volumes.ts';
import { runAsPostgres, scriptArgv, type ConnectedRegion } from './region.ts';

// The margin is a fifth of each size. The first size, that of the data directory, gets 2 GB more for WAL.
export const roomScripts = {
  measure: `${volumeFunctions}${sizeFunctions}print_sizes "$1" "$1"`,
  require: `${volumeFunctions}${sizeFunctions}printf '%s\\n' "$1" | tail -n +2 | while read -r _ location; do
  above=$location; while [ ! -d "$above" ]; do above=$(dirname -- "$above"); done
  [ -w "$above" ] || fail "the user $(id -un) cannot write to $location, the directory of a tablespace. Create it for that user"
done
printf '%s\\n' "$1" | awk '{ size = $1; sub(/^[^ ]* /, ""); printf "%.0f %s\\n", size * 1.2 + (NR == 1) * 2097152, $0 }' | require_room`,
} as const;

/** Returns the sizes of the data on a node: one line for the data directory, and one for each tablespace. */
export const measureData = (region: ConnectedRegion, node: string, data: string): Promise<string> =>
  runAsPostgres(region, node, scriptArgv(roomScripts.measure, data));

/** Throws unless the node can hold a copy with these sizes. */
export const expectRoom = (region: ConnectedRegion, node: string, sizes: string): Promise<unknown> =>
  runAsPostgres(region, node, scriptArgv(roomScripts.require, sizes));
