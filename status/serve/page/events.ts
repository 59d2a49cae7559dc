// The events that a recorder has saved, for the page and /events. Pure.
import type { EventRecord } from '../../../lib/pacemaker/status-record.ts';
import { selectSite } from '../../../lib/pair/site-record.ts';
import { buildEntryJson } from '../../history/report.ts';
import { buildSiteEntries } from '../../history/site-entries.ts';
import type { HealthCheckResult } from '../answer.ts';

export function listRecordedEvents({ record, siteRecord }: HealthCheckResult): readonly EventRecord[] | undefined {
  const ofSite = selectSite(siteRecord)?.events;
  return record?.events ?? (ofSite && buildSiteEntries(ofSite).map(buildEntryJson));
}
