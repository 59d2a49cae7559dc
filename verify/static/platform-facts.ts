// Parses the output of platform-script.ts into facts.
import { decodeBase64, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
import { parseStarters, type PostgresStarter } from '../../bootstrap/look/postgres-starters.ts';
import type { Values } from '../../lib/pacemaker/cib/element.ts';
import { parseAutomaticUpdates, type AutomaticUpdates } from '../../bootstrap/look/automatic-updates.ts';

/**
 * A collation whose version has changed. The indexes were built with the version `recorded`, and this node's library
 * has `actual`.
 */
export type CollationDifference = {
  readonly database: string;
  /** The name of the collation; undefined: the default collation of the database. */
  readonly collation?: string;
  readonly recorded: string;
  readonly actual: string | null;
};

export type Tablespace = { readonly directory: string; readonly state: string };

export type PlatformFacts = AutomaticUpdates & {
  /** The versions of the collation libraries `glibc` and `ICU`. */
  readonly libraries: Values;
  readonly collations: readonly CollationDifference[];
  /** The state of the primary's tablespace directories on this node. */
  readonly tablespaces: readonly Tablespace[];
  /** The systemd units, Debian clusters and cron jobs that start PostgreSQL without Pacemaker. */
  readonly starters: readonly PostgresStarter[];
  readonly isJournalVolatile?: boolean;
  /** The .network files in use with which systemd-networkd removes the addresses and routes of other programs. */
  readonly exclusiveNetworks?: readonly string[];
};

export function parsePlatform(answer: ScriptOutput): PlatformFacts {
  return {
    libraries: Object.fromEntries(
      answer.rows('library').flatMap(([name = '', version]) => (version === undefined ? [] : [[name, version]])),
    ),
    collations: answer
      .all('collation')
      .flatMap((line) => JSON.parse(decodeBase64(line) ?? '[]') as readonly CollationDifference[]),
    tablespaces: [],
    starters: parseStarters(answer),
    isJournalVolatile: answer.one('journal') === 'volatile',
    exclusiveNetworks: answer
      .rows('networkd')
      .flatMap(([keeps = '', ...name]) => (/^(static|yes|true|on|1)$/.test(keeps) ? [] : name.join(' '))),
    ...parseAutomaticUpdates(answer),
  };
}

export function parseTablespaces(answer: ScriptOutput): readonly Tablespace[] {
  return answer.all('tablespace').map((line) => {
    const [place, ...state] = line.split(' ');
    return { directory: decodeBase64(place) ?? '', state: state.join(' ') };
  });
}
