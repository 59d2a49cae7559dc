// Findings about databases that bootstrap cannot correct: missing packages of extensions, an encoding or locale that
// differs from the region file, and what ManageIQ needs.
import { getOwn } from '../../../lib/own-property.ts';
import { findOwnerSuperuserKey, listDatabases } from '../../database/roles.ts';
import type { RegionContext } from '../../context.ts';
import type { Facts, HostFacts } from '../../look/facts.ts';
import type { Message } from '../../../region/messages.ts';
import { lastManageiqVersion } from '../../../region/file/manageiq.ts';
import { isSameLocale } from './hosts.ts';

export function listDatabaseFindings({ spec }: RegionContext, host: string, found: HostFacts): Message[] {
  const missing = found.missingExtensions ?? [];
  return [
    ...(missing.length === 0
      ? []
      : [{ code: 'SOFTWARE_MISSING', host, part: 'extensions', names: missing.join(', ') } as const]),
    ...findEncodingOrLocaleMismatches(spec, found).map((one) => ({ code: 'DATABASE_DIFFERS', host, ...one }) as const),
  ];
}

export function listApplicationNotes(context: RegionContext, facts: Facts): Message[] {
  const { spec, layout } = context;
  const notes = listOwnerNotes(context, facts);
  if (spec.postgres.application !== 'manageiq' || layout.version <= lastManageiqVersion) return notes;
  return [...notes, { code: 'MANAGEIQ_VERSION', version: String(layout.version), last: String(lastManageiqVersion) }];
}

/** Returns a note if ManageIQ's owner is no superuser, until the region file decides about that. */
function listOwnerNotes({ spec }: RegionContext, { hosts }: Facts): Message[] {
  const { application, database } = spec.postgres;
  if (application !== 'manageiq' || findOwnerSuperuserKey(spec) !== undefined) return [];
  const lacksRight = ({ server }: HostFacts): boolean =>
    server.state === 'primary' && getOwn(server.attributes, database.owner)?.includes('superuser') === false;
  return Object.values(hosts).some(lacksRight) ? [{ code: 'MANAGEIQ_OWNER', role: database.owner }] : [];
}

/**
 * Returns databases whose encoding or locale differs from the region file. The encoding and locale of an existing
 * database cannot be changed.
 */
function findEncodingOrLocaleMismatches(spec: RegionContext['spec'], { server }: HostFacts) {
  if (server.state !== 'primary') return [];
  return listDatabases(spec).flatMap(({ name, encoding, locale }) => {
    const is = getOwn(server.locales, name);
    if (is === undefined) return [];
    const isSame = (encoding ?? is.encoding) === is.encoding && isSameLocale(locale ?? is.locale, is.locale);
    const wanted = `${encoding ?? is.encoding} ${locale ?? is.locale}`;
    return isSame ? [] : [{ database: name, found: `${is.encoding} ${is.locale}`, wanted }];
  });
}
