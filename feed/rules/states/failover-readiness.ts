// Decides whether a feed would survive a failover of its region.

export type StandbyFacts = {
  readonly name: string;
  readonly address: string;
  /** Why the standby could not be read. */
  readonly readError?: string | undefined;
  /**
   * True if the standby has loaded the extension pg_failover_slots, which copies slots to standbys before PostgreSQL 17.
   */
  readonly hasFailoverSlotsExtension?: boolean | undefined;
  /** The slot’s copy on the standby; undefined if it has none. */
  readonly slot?:
    | {
        readonly isSynced: boolean | undefined;
        readonly isTemporary: boolean;
        readonly invalidation: string | undefined;
      }
    | undefined;
};

export type FailoverReadiness = { readonly isReady: boolean; readonly reason: string };

type RegionSlots = Readonly<{ mayMonitor: boolean; standbys: readonly StandbyFacts[]; slot: object | undefined }>;

/** A feed is ready for a failover if each standby of the region has a usable copy of the slot. */
export function judgeFailoverReadiness({ mayMonitor, standbys, slot }: RegionSlots): FailoverReadiness {
  if (slot === undefined) return { isReady: false, reason: 'the primary has no slot' };
  if (!mayMonitor)
    return {
      isReady: false,
      reason: 'not known: the region’s user in the feed file needs pg_monitor to see the standbys',
    };
  if (standbys.length === 0) return { isReady: false, reason: 'the region has no standby' };
  const obstacles = standbys.flatMap((standby) => {
    const obstacle = findStandbySlotProblem(standby);
    return obstacle === undefined ? [] : [`${standby.name} (${standby.address}): ${obstacle}`];
  });
  return obstacles.length > 0
    ? { isReady: false, reason: obstacles.join('; ') }
    : { isReady: true, reason: `the slot is on ${standbys.map(({ name }) => name).join(' and ')}` };
}

/**
 * Returns why the standby's copy of the slot may not be usable after a promotion; undefined if the copy is usable.
 * https://www.postgresql.org/docs/17/logical-replication-failover.html
 */
function findStandbySlotProblem({ readError, slot, hasFailoverSlotsExtension }: StandbyFacts): string | undefined {
  if (readError !== undefined) return `not known: ${readError}`;
  if (slot === undefined) return 'the standby has no copy of the slot';
  if (slot.invalidation !== undefined) return `the copy of the slot is invalid: ${slot.invalidation}`;
  if (slot.isSynced === undefined)
    return hasFailoverSlotsExtension === true
      ? undefined
      : 'the slot is left over from a former primary, and is not synchronised';
  return slot.isSynced && !slot.isTemporary ? undefined : 'the copy of the slot is not complete yet';
}
