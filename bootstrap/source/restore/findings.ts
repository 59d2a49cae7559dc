// Findings about the backups that a new region is restored from, and about an archive that belongs to another database.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { formatSize } from '../../../lib/units/size.ts';
import type { RegionContext } from '../../context.ts';
import type { Message } from '../../../region/messages.ts';
import { type RegionSpec } from '../../../region/file/schema.ts';
import { describePlace, isWrittenByRegion, type BackupPlace, type BackupSource } from './backup-source.ts';
import type { PlaceFacts } from './inspection.ts';

export type RestoreEvidence = {
  readonly source: BackupSource;
  readonly found: PlaceFacts;
  /**
   * The place to which the region will write, with its facts; undefined if the region has none, or if it is the
   * source's place.
   */
  readonly own: { readonly place: BackupPlace; readonly found: PlaceFacts } | undefined;
};

/** Returns what prevents the restore; without an obstacle, the warnings and a note on what will be restored. */
export function listRestoreFindings(context: RegionContext, evidence: RestoreEvidence): Message[] {
  const { source, found, own } = evidence;
  const obstacle = findUnusableSource(context, evidence);
  if (obstacle !== undefined) return [obstacle];
  const place = describePlace(source.place);
  const { to } = source;
  const { plan } = found;
  if (plan === undefined || isBeyondArchive(found))
    return [{ code: 'BACKUP_OUT_OF_REACH', to, place, reach: describeReach(found) }];
  const backup = `${cleanLine(plan.backup)} (${formatSize(plan.bytes)})`;
  return [
    ...listOwnershipFindings(context.spec, evidence),
    ...(own === undefined ? [] : listForeignArchiveFindings(own.place, own.found)),
    { code: 'BACKUP_PLANNED', place, to, backup, timeline: plan.timeline },
  ];
}

function findUnusableSource({ layout }: RegionContext, { source, found }: RestoreEvidence): Message | undefined {
  const { foreignUid, version, problem, backups } = found;
  const where = { host: layout.first.name, place: describePlace(source.place) };
  if (foreignUid !== undefined) return { code: 'ARCHIVE_UID', ...where, ...foreignUid };
  if (version !== undefined && version !== String(layout.version))
    return { code: 'BACKUP_VERSION', place: where.place, found: version, wanted: layout.version };
  return backups.length === 0 ? { code: 'BACKUP_MISSING', ...where, because: problem ?? 'it has none' } : undefined;
}

const isBeyondArchive = ({ targetMs = 0, archivedMs = Infinity }: PlaceFacts): boolean => targetMs > archivedMs;

/** The words of `cfha backup restore` name its options, which are keys here. */
function describeReach({ backups: [oldest], refusal, archivedMs }: PlaceFacts): string {
  const cause = refusal
    ?.replace('. See cfha backup list', '')
    .replaceAll(/--(?=to|timeline|from)/g, 'postgres.source.backup.');
  return [
    ...(cause === undefined ? [] : [cause]),
    ...(oldest === undefined ? [] : [`its oldest backup ended at ${oldest.ended}`]),
    ...(archivedMs === undefined ? [] : [`it has no WAL from after ${new Date(archivedMs).toISOString()}`]),
  ].join('; ');
}

/**
 * Only the region that has taken the backups may continue their archive and subscriptions, and only if its former nodes
 * are gone.
 */
function listOwnershipFindings(spec: RegionSpec, { source: { place }, found }: RestoreEvidence): Message[] {
  const { region: original, answering } = found;
  // If pgBackRest or Barman hide the file with the name, the restored data are tested instead (separation.ts).
  const isCopy = original === undefined ? place.tool === 'cfha' : original !== spec.region;
  if (isCopy && isWrittenByRegion(spec, place))
    return [
      { code: 'COPY_SHARES_ARCHIVE', place: describePlace(place), region: spec.region, original: original ?? '' },
    ];
  return answering.length === 0 ? [] : [{ code: 'ORIGINAL_RUNS', addresses: answering.join(', ') }];
}

/**
 * Returns ARCHIVE_OF_OTHER if a database has used the place, which a database with a new system identifier is to write
 * to.
 */
export function listForeignArchiveFindings(place: BackupPlace, { mark, foreignUid, backups }: PlaceFacts): Message[] {
  const isUsed = mark !== undefined || foreignUid !== undefined || backups.length > 0;
  return isUsed ? [{ code: 'ARCHIVE_OF_OTHER', place: describePlace(place) }] : [];
}
