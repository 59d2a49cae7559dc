// Decides which files a site removes from its own archive: the rules of `cfha wal prune`, with three additions for a
// pair, which the comments below explain.
import { dayMs, planExpiry } from '../../backup/rules/retention.ts';
import type { HistoryFile } from '../../lib/postgres/wal/timeline-fit.ts';
import type { Backup } from '../../backup/wal/archive-contents/backups.ts';
import { getWalPosition, type WalFile } from '../../backup/wal/archive-contents/listing.ts';
import { selectFilesToPrune, type PruningDecision, type PruningFacts } from '../../backup/wal/prune/pruning.ts';

export type SitePruningFacts = Pick<PruningFacts, 'listing' | 'catalog' | 'server' | 'nowMs'> & {
  readonly history: HistoryFile;
  /**
   * The backups in the mirror of the other site's archive, the oldest first. A restore from such a backup continues
   * with this site's WAL.
   */
  readonly mirrored: readonly Backup[];
};

export function selectSiteFilesToPrune(found: SitePruningFacts, days: number): PruningDecision {
  const { listing, catalog, history, mirrored } = found;
  // The age counts from the newest file, so that no file expires only because the clock has jumped ahead.
  const nowMs = Math.min(
    found.nowMs,
    listing.files.reduce((newest, { at }) => Math.max(newest, at), 0),
  );
  // If the other site is lost, nothing removes its old backups from the mirror, this site's copy of its archive. So
  // this site decides itself which of these backups have expired. Otherwise this site would retain their WAL for ever.
  const all = [...catalog.backups, ...mirrored].toSorted((a, b) => a.id.localeCompare(b.id));
  const { expired } = planExpiry({ backups: all, unreadable: [] }, history, nowMs - days * dayMs);
  const backups = all.filter((backup) => catalog.backups.includes(backup) || !expired.includes(backup.id));
  // A clone without a label leaves a NAME.backup file in the archive. Pruning retains the WAL after such a file, which
  // in a pair without regular backups would be for ever. So an unlabelled file that is older than twice `archive.days`
  // is ignored.
  const isStale = ({ wal, purpose, at }: WalFile): boolean =>
    wal.kind === 'backup' && purpose !== 'backup' && nowMs - at > 2 * days * dayMs;
  const pruning = selectFilesToPrune(
    {
      nowMs,
      history,
      notes: [],
      node: '',
      server: { ...found.server, timeline: history.timeline },
      listing: { ...listing, files: listing.files.filter((file) => !isStale(file)) },
      catalog: { ...catalog, backups },
    },
    { keepDays: days, standbyDays: days },
  );
  if ('refused' in pruning) return pruning;
  const floor = pruning.holds[0]?.place ?? '';
  const stale = listing.files.filter((file) => isStale(file) && getWalPosition(file) < floor);
  return { ...pruning, remove: [...stale, ...pruning.remove] };
}
