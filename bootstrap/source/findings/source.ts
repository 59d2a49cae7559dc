// Findings about the extensions, locales and libraries that the existing databases of `postgres.source` need on the
// nodes. With --plan, an administrator gets these findings before stopping the application for the migration.
import type { RegionContext } from '../../context.ts';
import type { NodeSourceSupport, SourceFacts } from '../look/source-facts.ts';
import type { Message } from '../../../region/messages.ts';
import { isSameLocale } from '../../preflight/findings/hosts.ts';
import type { SettingChecksByHost } from '../../preflight/findings/settings/settings.ts';
import { listCollationFindings } from './collations.ts';
import { listPlacementFindings, type PlacementInspection } from './placement.ts';
import { listOldServerFindings } from './old-server.ts';

export type SourceInspection = {
  readonly source: SourceFacts;
  /** For each node: its locales, and the source's extensions that it lacks. */
  readonly offers: Readonly<Record<string, NodeSourceSupport>>;
  /** The results of the test of the source's settings. */
  readonly checks: SettingChecksByHost;
  readonly placement?: PlacementInspection | undefined;
};

/**
 * Whether an extension's name is safe to pass to a shell script on a node. An extension with any other name counts as
 * missing.
 */
export const isSafeExtensionName = (name: string): boolean => /^\w[\w.-]*$/.test(name);

/** Returns what the nodes lack for the source, and the notes about its collations. */
export function listSourceContentFindings(
  context: RegionContext,
  { source, offers, checks, placement }: SourceInspection,
): Message[] {
  const { dump } = context.spec.postgres.source ?? {};
  return [
    ...listUnreadableSourceNotes(source),
    ...(placement === undefined ? [] : listPlacementFindings(context, placement)),
    ...Object.entries(offers).flatMap(([host, offer]) => listMissingExtensionAndLocaleFindings(host, source, offer)),
    ...Object.entries(checks).flatMap(([host, { missingLibraries }]) =>
      missingLibraries.map((library) => ({ code: 'SOURCE_LIBRARY_MISSING', host, library }) as const),
    ),
    ...listOldServerFindings(context, source.canBeStopped === true),
    // Collation versions do not matter for a dump, because pg_restore builds all indexes again.
    ...(dump === undefined ? listCollationFindings(source) : []),
  ];
}

/** Returns a note with the first error if the source, or one of its databases, returned no answer. */
function listUnreadableSourceNotes({ errors }: SourceFacts): Message[] {
  return errors.slice(0, 1).map((because) => ({ code: 'SOURCE_UNREAD', because }));
}

function listMissingExtensionAndLocaleFindings(host: string, source: SourceFacts, offer: NodeSourceSupport): Message[] {
  const describeExtension = (name: string): string => {
    const users = source.databases.filter(({ extensions }) => extensions.includes(name));
    return users.length === 0 ? name : `${name} (in ${users.map(({ entry }) => entry.datname).join(', ')})`;
  };
  const extensions = source.extensions
    .filter((name) => !isSafeExtensionName(name) || offer.missingExtensions.includes(name))
    .map(describeExtension);
  const locales = [...new Set(source.databases.flatMap(({ entry }) => [entry.datcollate, entry.datctype]))].filter(
    (name) => !offer.locales.some((one) => isSameLocale(one, name)),
  );
  return [
    ...(extensions.length === 0
      ? []
      : [{ code: 'SOFTWARE_MISSING', host, part: 'extensions of the source', names: extensions.join(', ') } as const]),
    ...locales.map(
      (locale) => ({ code: 'SOFTWARE_MISSING', host, part: 'locale of the source', names: locale }) as const,
    ),
  ];
}
