// The lag of the standby, as either site can calculate it.
import { answersAsPrimary, type Facts } from '../facts.ts';
import { canFollowOtherSite } from '../region.ts';

/**
 * Returns how many bytes of the primary's WAL the standby has not received; undefined if unknown. `here`: the end of WAL
 * on this site. `sent`: on a primary, the LSN up to which the standby has flushed the WAL.
 */
export function calculateLagBytes(
  facts: Facts,
  { here, sent }: Readonly<Record<'here' | 'sent', bigint | undefined>>,
): bigint | undefined {
  const { server, other, streams } = facts;
  if (server === 'primary') return calculateUnreceivedBytes(here, sent);
  if (!streams || !canFollowOtherSite(facts) || !answersAsPrimary(other)) return undefined;
  return calculateUnreceivedBytes(other.position, here);
}

function calculateUnreceivedBytes(written: bigint | undefined, received: bigint | undefined): bigint | undefined {
  if (written === undefined || received === undefined) return undefined;
  return written > received ? written - received : 0n;
}
