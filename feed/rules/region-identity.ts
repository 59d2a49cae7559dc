// Checks that the server in the feed file really is the region's primary. `cfha feed repair` deletes from the global
// database the region's rows that this server lacks. So with a wrong address, a repair would delete valid rows.
import { formatConninfo, parseConninfoOrEmpty, type Conninfo } from '../../lib/postgres/client/conninfo.ts';
import type { RegionConnection } from './facts.ts';
import type { InspectedRegion } from './findings/finding.ts';
import { findRegionOfId } from './region-ids.ts';
import { findStatedRows } from './rows/ownership.ts';

/**
 * Returns the host, port and database of a connection string or a URI, and whether it verifies certificates. If the
 * text cannot be parsed, the host is reported as unknown.
 */
export function parseConnectionTarget(conninfo: string): RegionConnection {
  const pairs: Conninfo = {
    host: 'an unknown host',
    port: '5432',
    dbname: 'unknown',
    ...parseConninfoOrEmpty(conninfo),
  };
  const { host, hostaddr = host, port, dbname, sslmode = '' } = pairs;
  return { address: `${hostaddr} port ${port}, database ${dbname}`, isVerified: sslmode.startsWith('verify-') };
}

/**
 * Returns a subscription's connection string with the host, port and database of `wanted`. The login and the other
 * options stay.
 */
export function replaceAddress(present: string, wanted: string): string {
  if (parseConnectionTarget(present).address === parseConnectionTarget(wanted).address) return present;
  const isAddress = ([key]: readonly [string, string]): boolean => ['host', 'hostaddr', 'port', 'dbname'].includes(key);
  const kept = Object.entries(parseConninfoOrEmpty(present)).filter((pair) => !isAddress(pair));
  return formatConninfo(
    Object.fromEntries([...Object.entries(parseConninfoOrEmpty(wanted)).filter(isAddress), ...kept]),
  );
}

/** Returns why the server cannot be the primary of this region, with the remedy; undefined if no check fails. */
export function describeWrongSource(region: InspectedRegion): string | undefined {
  const { number, facts } = region;
  if (facts.inRecovery) return 'the server is a standby. Use the virtual IP of the region as host';
  const ranges = Object.entries(facts.ids).flatMap(([table, range]) =>
    range === undefined || findStatedRows(region, table) !== undefined ? [] : [range.map(findRegionOfId)],
  );
  const hasOwnRows = ranges.some(([least = 0, greatest = 0]) => least <= number && number <= greatest);
  return ranges.length === 0 || hasOwnRows
    ? undefined
    : `the server has only IDs of other regions, such as region ${String(ranges[0]?.[0])}. Correct the key host or number in the feed file`;
}
