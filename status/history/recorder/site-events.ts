// Sends the events of a site of a pair, from the status that its recorder saves.
import * as z from 'zod';
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { readJsonSettings } from '../../../lib/host/files/json-settings.ts';
import { createSpawnExec } from '../../../lib/host/processes/spawn.ts';
import { monitoringFile } from '../../../lib/pacemaker/status-record.ts';
import {
  listRecordedProblems,
  readSiteRecord,
  selectSite,
  siteOutbox,
  type SiteRecord,
} from '../../../lib/pair/site-record.ts';
import { buildSiteEntries } from '../site-entries.ts';
import type { EventFacts } from './events.ts';
import { openOutbox, type Outbox } from './outbox.ts';

/** Each site reports all that it sees, because the other one may be lost. */
function buildSiteEventFacts(record: SiteRecord, node: string): EventFacts {
  const site = selectSite(record);
  return {
    node,
    nowMs: timeOfDayMs(),
    entries: buildSiteEntries(site?.events ?? []),
    problems: listRecordedProblems(record, node),
    reporter: site && node,
  };
}

const namesSchema = z.object({ pair: z.string().optional() });

/**
 * Returns the task that finds and delivers the events. It does nothing unless a sites file has the key `monitoring`.
 */
export function createSiteEventTask(log: (line: string) => void): (node: string) => Promise<void> {
  let outbox: Outbox | undefined;
  return async (node) => {
    const pair = readJsonSettings(monitoringFile, namesSchema)?.pair;
    const record = pair === undefined ? undefined : readSiteRecord(monotonicMs());
    if (pair === undefined || record === undefined) return;
    outbox ??= openOutbox(createSpawnExec(), log, siteOutbox);
    outbox.collect(buildSiteEventFacts(record, node), pair);
    await outbox.deliver();
  };
}
