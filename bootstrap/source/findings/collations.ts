// Findings about indexes that bootstrap takes over from `postgres.source` as files, without rebuilding them. An index
// on text is only valid with the library version that has sorted it.
// https://wiki.postgresql.org/wiki/Locale_data_changes
import type { SourceDatabase, SourceFacts } from '../look/source-facts.ts';
import type { Message } from '../../../region/messages.ts';

type UsedCollation = SourceDatabase['collations'][number];
type Collation = { readonly provider: string; readonly locale: string; readonly recorded: string | undefined };
type CollationVersions = {
  readonly library: string;
  readonly built: string | undefined;
  readonly present: string | undefined;
};

/**
 * Returns a note for each glibc or ICU collation whose indexes may need a rebuild. That is the case unless the library
 * version that sorted the indexes is known, and equals the version on the first node.
 */
export function listCollationFindings({ databases, glibc }: Pick<SourceFacts, 'databases' | 'glibc'>): Message[] {
  return databases.flatMap((database) =>
    database.collations.flatMap((used): Message[] => {
      const versions = findCollationVersions(database, used, glibc);
      if (versions === undefined || hasSameLibrary(database, used, glibc)) return [];
      const { library, built = 'of an unknown version', present = 'an unknown version' } = versions;
      const more = used.total - used.indexes.length;
      return [
        {
          code: 'SOURCE_COLLATION',
          database: database.entry.datname,
          indexes: used.indexes.join(', ') + (more > 0 ? ` and ${String(more)} more` : ''),
          built: `${library} ${built}`,
          present,
        },
      ];
    }),
  );
}

/** Whether PostgreSQL itself sorts, or the recorded version of the library is known to be this node's. */
export function hasSameLibrary(database: SourceDatabase, used: UsedCollation, glibc: string): boolean {
  const versions = findCollationVersions(database, used, glibc);
  return versions === undefined || (versions.built !== undefined && versions.built === versions.present);
}

/**
 * Returns a collation's library (glibc or ICU), with its recorded and its present version. Returns undefined if
 * PostgreSQL itself sorts, as it does for C.
 */
function findCollationVersions(
  database: SourceDatabase,
  used: UsedCollation,
  glibc: string,
): CollationVersions | undefined {
  const { provider, locale, recorded } =
    used.entry.collname === 'default' ? toDefaultCollation(database) : toNamedCollation(used);
  if (provider === 'i') return { library: 'ICU collation', built: recorded, present: used.actual ?? undefined };
  if (provider !== 'c' || /^(C|POSIX)(\.|$)/.test(locale)) return undefined;
  return { library: 'glibc', built: recorded, present: glibc || undefined };
}

/**
 * Returns the default collation of a database. PostgreSQL 13 and 14 record no version for it, so the function uses
 * glibc's version at the time of initdb.
 */
function toDefaultCollation({ entry, initial }: SourceDatabase): Collation {
  const recorded = entry.datlocprovider === undefined ? initial?.collversion : entry.datcollversion;
  return { provider: entry.datlocprovider ?? 'c', locale: entry.datcollate, recorded: recorded ?? undefined };
}

function toNamedCollation({ entry }: UsedCollation): Collation {
  return {
    provider: entry.collprovider ?? 'c',
    locale: entry.collcollate ?? '',
    recorded: entry.collversion ?? undefined,
  };
}
