// Decides when a primary whose storage hangs gives way to the other site.
import { findOtherSite } from '../../config/site-name.ts';
import { answersAsStandby, createDecision, takesOverByItself, type Decision, type Facts, type Step } from '../facts.ts';

export const defaultStorageTimeoutSeconds = 30;

export const isStorageStalled = ({ storage }: Pick<Facts, 'storage'>): boolean => storage?.state === 'stalled';

/**
 * Without a standby that could replace it, the primary stays open: clients may still read, and their commits may still
 * complete.
 */
export function mustGiveWay(facts: Facts): boolean {
  const { storage, isPaused } = facts;
  const isOverdue = storage?.state === 'stalled' && storage.limitSeconds > 0 && storage.seconds >= storage.limitSeconds;
  return isOverdue && isPaused !== true && hasSuccessorSite(facts);
}

function hasSuccessorSite(facts: Facts): boolean {
  const { other, reports, site, startsAs } = facts;
  const mayBePromoted = reports !== undefined || takesOverByItself({ ...facts, site: findOtherSite(site) });
  return startsAs === 'primary' && answersAsStandby(other) && mayBePromoted;
}

/**
 * With witnesses, the end of the lease lets the standby take over. Without them, only a server that gives no sign of
 * life is replaced.
 */
export function giveWay({ storage, reports, gate }: Facts): Decision {
  const because = `the storage of this site hangs (${storage?.detail ?? ''})`;
  const closing: readonly Step[] = gate === 'open' ? [{ do: 'close gate', because }] : [];
  return reports === undefined
    ? createDecision(['ERROR', `Killing the local database: ${because}`], ...closing, { do: 'kill server' })
    : createDecision(['ERROR', `Not renewing the lease: ${because}`], ...closing);
}
