// Parses the output of placement-script.ts. The source is not trusted, so control characters in its texts are replaced.
import { isAddress, isLoopback } from '../../../lib/host/network/address.ts';
import type { Result } from '../../../lib/host/processes/exec.ts';
import type { Tablespace } from '../../../lib/postgres/data/layout.ts';
import { decodeBase64, parseScriptOutput } from '../../../lib/host/processes/script-output.ts';

/** `location` is that at the source, and `chosen` that in the region. */
type PlacedTablespace = Tablespace & { readonly bytes: number; readonly chosen: string };

/**
 * A role that is connected to a database of the source, or owns it. `address`: that of its session, unless it is
 * unknown or the source's own.
 */
export type SourceLogin = { readonly role: string; readonly database: string; readonly address: string | undefined };

export type SourcePlacement = {
  /** The size of the data directory; 0 if it is unknown. */
  readonly bytes: number;
  readonly tablespaces: readonly PlacedTablespace[];
  /** Why the source cannot be moved, each with its remedy. */
  readonly obstacles: readonly string[];
  /** For each database: the number of its tables, and the size of the server's lock table. */
  readonly locks: readonly { readonly tables: number; readonly capacity: number; readonly database: string }[];
  readonly logins: readonly SourceLogin[];
  /** The whole output, with the remarks and the `may` lines of an inventory. */
  readonly stdout: string;
};

/** A node's place for a directory. `at`: the mount point of its file system. */
export type Place = { readonly canHold: boolean; readonly free: number; readonly at: string };

const toPrintable = (text: string): string => text.replaceAll(/\p{Cc}/gu, '?').slice(0, 1000);
const toCount = (text = ''): number => (/^\d+$/.test(text) ? Number(text) : 0);

export function parseSourcePlacement(result: Result): SourcePlacement {
  const output = parseScriptOutput(result);
  const listFields = (key: string): readonly string[][] => output.all(key).map((line) => toPrintable(line).split(' '));
  const decode = (base64: string | undefined): string => toPrintable(decodeBase64(base64) ?? '');
  return {
    bytes: toCount(listFields('bytes')[0]?.[0]),
    tablespaces: listFields('tablespace').map(([oid = '', bytes, location, chosen]) => ({
      oid,
      bytes: toCount(bytes),
      location: decode(location),
      chosen: decode(chosen),
    })),
    obstacles: output.all('obstacle').map(toPrintable),
    locks: listFields('locks').map(([tables, capacity, ...name]) => ({
      tables: toCount(tables),
      capacity: toCount(capacity),
      database: name.join(' '),
    })),
    logins: listFields('login').map(([role, database, address = '']) => ({
      role: decode(role),
      database: decode(database),
      address: isAddress(address) && !isLoopback(address) ? address : undefined,
    })),
    stdout: result.stdout,
  };
}

/** Returns the place of the data directory, followed by those of the tablespaces. */
export function parsePlaces(result: Result): readonly Place[] {
  return parseScriptOutput(result)
    .all('place')
    .map((line) => line.split(' '))
    .map(([can, free, ...at]) => ({ canHold: can === 'yes', free: toCount(free), at: at.join(' ') }));
}
