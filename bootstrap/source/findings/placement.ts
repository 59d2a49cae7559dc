// Findings about the places that the data of `postgres.source` need on the nodes, and about what the move will leave
// behind.
import { getOwn } from '../../../lib/own-property.ts';
import { findInnerTablespace } from '../../../lib/postgres/data/layout.ts';
import { formatSize } from '../../../lib/units/size.ts';
import type { RegionContext } from '../../context.ts';
import { findPlacedWay, type Place, type PlacedWay, type SourcePlacement } from '../look/placement-facts.ts';
import type { Message } from '../../../region/messages.ts';
import { findSourceLocation } from '../../../region/file/schema.ts';
import { listDowntimeNotes } from './downtime.ts';
import { formatNames, listRemarkNotes } from './move-notes.ts';

/** `places`: for each node, the result of `measurePlaces`. */
export type PlacementInspection = {
  readonly source: SourcePlacement;
  readonly places: Readonly<Record<string, readonly Place[]>>;
};

/** The kinds of an inventory's `may` lines that a dump never carries, and that no comparison reports. */
const lostByDump = ['invalid database', 'subscription', 'invalid index', 'row OIDs'];

export function listPlacementFindings(context: RegionContext, { source, places }: PlacementInspection): Message[] {
  const way = findPlacedWay(context);
  if (way === undefined) return [];
  const { first, data } = context.layout;
  // A dump can do without tablespaces, as dump.ts does if the first node has no place for one.
  const isFlat = way === 'dump' && getOwn(places, first.name)?.some(({ canHold }) => !canHold) === true;
  const lost = [...(way === 'dump' ? lostByDump : []), ...(isFlat ? ['tablespace'] : [])];
  const left = source.losable.flatMap(({ kind, name }) => (lost.includes(kind) ? { kind: `lost ${kind}`, name } : []));
  const what = findSourceLocation(context.spec.postgres.source ?? {}) ?? data;
  // An in_place source is on the first node already.
  const receivers = Object.entries(places).filter(([host]) => way !== 'in_place' || host !== first.name);
  return [
    ...listObstacles(way, source, data).map(
      (because) => ({ code: 'SOURCE_UNUSABLE', host: first.name, what, because }) as const,
    ),
    ...receivers.flatMap(([host, found]) =>
      listPlaceFindings(host, source, isFlat ? found.map(() => found[0]) : found),
    ),
    ...(way === 'dump' ? listLockFindings(source) : []),
    ...listDowntimeNotes(context.spec, source),
    ...listRemarkNotes([...source.remarks, ...left]),
  ];
}

/**
 * A base backup cannot move a tablespace that has no link, and no standby can have one inside the region's data
 * directory.
 */
function listObstacles(
  way: PlacedWay,
  { obstacles, tablespaces, losable }: SourcePlacement,
  data: string,
): readonly string[] {
  const unmoved = tablespaces.filter(
    ({ location }) => way === 'in_place' || (way === 'clone' && !location.startsWith('/')),
  );
  return [
    ...obstacles,
    findInnerTablespace(data, unmoved) ?? [],
    way === 'dump' ? describePrepared(losable) : [],
  ].flat();
}

/** The source has promised to commit these, and a dump cannot carry them. */
function describePrepared(losable: SourcePlacement['losable']): readonly string[] {
  const names = losable.flatMap(({ kind, name }) => (kind === 'prepared transaction' ? name : []));
  if (names.length === 0) return [];
  return [`has prepared transactions, which a dump would lose: ${formatNames(names)}. Commit them or roll them back`];
}

export function listPlaceFindings(
  host: string,
  { bytes, tablespaces }: Pick<SourcePlacement, 'bytes' | 'tablespaces'>,
  places: readonly (Place | undefined)[],
): Message[] {
  const sizes = [bytes, ...tablespaces.map((one) => one.bytes)];
  const volumes = new Map(
    places
      .flatMap((place) => (place === undefined ? [] : [[place.at, place.free] as const]))
      .toSorted((a, b) => a[1] - b[1]),
  );
  return [
    ...tablespaces.flatMap(({ chosen }, n): Message[] =>
      places[n + 1]?.canHold === false ? [{ code: 'TABLESPACE_MISSING', host, location: chosen }] : [],
    ),
    ...[...volumes].flatMap(([at, free]): Message[] => {
      const wanted = sizes.reduce((sum, size, n) => sum + (places[n]?.at === at ? size : 0), 0);
      return wanted > free
        ? [{ code: 'SOURCE_SPACE_SHORT', host, at, free: formatSize(free), wanted: formatSize(wanted) }]
        : [];
    }),
  ];
}

function listLockFindings({ locks }: SourcePlacement): Message[] {
  return locks.flatMap(({ tables, capacity, database }): Message[] =>
    tables > capacity
      ? [{ code: 'SOURCE_LOCKS_SHORT', database, tables: String(tables), locks: String(capacity) }]
      : [],
  );
}
