// Records the events of this site for `cfha history`.
import { readFileSync } from 'node:fs';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { appendToLog } from '../../lib/host/files/open-file.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { siteHistoryFile, type SiteEvent } from '../../lib/pair/site-history.ts';
import { findOwnHost, getOtherSiteSpec, type Site } from '../config/site.ts';
import type { PossibleLoss } from '../rules/facts.ts';
import { describeLoss } from '../rules/loss/bound.ts';

/** A disk that is full must not stop the change that the event describes. */
export function recordSiteEvent(site: Site, event: Omit<SiteEvent, 'atMs' | 'node' | 'by'>): void {
  try {
    const [, ...words] = readFileSync('/proc/self/cmdline', 'utf8').split('\0');
    const entry: SiteEvent = {
      ...event,
      atMs: timeOfDayMs(),
      node: findOwnHost(site).host,
      by: `cfha ${words.slice(0, words[0] === 'sites' || words[0] === 'global' ? 2 : 1).join(' ')}`,
    };
    appendToLog(siteHistoryFile, `\n${JSON.stringify(entry)}`);
  } catch (error) {
    site.log(['WARNING', `The history lacks this ${event.kind}: ${formatErrorMessage(error)}`]);
  }
}

export function recordPromotionEvent(site: Site, loss: PossibleLoss): void {
  const from = getOtherSiteSpec(site).host;
  const silence = loss.silentMs > 0 ? `, and has not answered for ${Math.ceil(loss.silentMs / 1000)} s` : '';
  recordSiteEvent(
    site,
    loss.ms === 0 && loss.bytes === 0
      ? {
          kind: 'switchover',
          from,
          cause: `${from} has handed over all of its WAL`,
          loss: { bytes: 0, says: 'nothing' },
        }
      : {
          kind: 'failover',
          from,
          cause: `${from} has stopped serving${silence}`,
          loss: { says: `possibly ${describeLoss(loss)}` },
        },
  );
}
