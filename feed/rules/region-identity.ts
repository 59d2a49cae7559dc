// Decides whether a server may be the source of a comparison. A repair deletes the rows that its source lacks, so a wrong address in the
// feed file would empty the global database.
import { parseConninfo, type Conninfo } from '../../lib/postgres/client/conninfo.ts';
import type { Link } from './facts.ts';
import type { Candidate } from './findings.ts';
import { findRegionOfId } from './region-ids.ts';

/** Returns where a connection string or a URI leads, without its password. Throws `UnreadableAnswer` if it has neither form. */
export function readLink(conninfo: string): Link {
  const uri = /^postgres(ql)?:\/\//.test(conninfo) ? URL.parse(conninfo) : null;
  const pairs: Conninfo = {
    hostaddr: 'no host',
    port: '5432',
    dbname: 'not named',
    ...(uri === null ? parseConninfo(conninfo) : readUri(uri)),
  };
  const { hostaddr, host = hostaddr, port, dbname, sslmode = '' } = pairs;
  return { address: `${host} port ${port}, database ${dbname}`, isVerified: sslmode.startsWith('verify-') };
}

const readUri = ({ hostname, port, pathname, searchParams }: URL): Conninfo => ({
  ...{ host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? '5432' : port, dbname: pathname.slice(1) },
  ...Object.fromEntries(searchParams),
});

/** Returns why the server is not the primary of this region, with the remedy; undefined if nothing shows that. */
export function findWrongSource({ number, facts }: Candidate): string | undefined {
  if (facts.inRecovery) return 'the server is a standby. Use the virtual IP of the region as host';
  const ranges = Object.values(facts.ids).flatMap((range) => (range === undefined ? [] : [range.map(findRegionOfId)]));
  const hasOwnRows = ranges.some(([least = 0, greatest = 0]) => least <= number && number <= greatest);
  return ranges.length === 0 || hasOwnRows
    ? undefined
    : `the server has only IDs of other regions, such as ${String(ranges[0]?.[0])}. Correct host or number in the feed file`;
}
