// Selects the marker (../markers.ts) that restored data must contain.
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';

/**
 * One row of cfha_jobs.markers. `token`: the system identifier, a colon and a random ID; only that ID in the rows of
 * earlier releases. `archived`: an LSN after the commit of that row. The archive has the WAL up to this LSN.
 */
export type Marker = { readonly token: string; readonly at: string; readonly archived: Lsn };

/**
 * Returns the newest marker that a database cluster has written itself. A dump or an upgrade brings the markers of
 * another cluster, whose LSNs mean nothing here. `end`: the end of the server's WAL.
 */
export function selectNewestMarker(
  markers: readonly Marker[],
  { systemId, end }: { readonly systemId: string; readonly end: Lsn },
): Marker | undefined {
  return markers
    .filter(({ token, archived }) => (token.includes(':') ? token.startsWith(`${systemId}:`) : archived <= end))
    .toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at))
    .at(-1);
}
