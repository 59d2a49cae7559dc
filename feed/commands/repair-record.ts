// The record of a feed during a repair. A repair reads the primary of the region, whose standbys may lack the copied rows. So the feed
// is incomplete until the slot has confirmed a later marker, which waits for those standbys.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { waitForConfirmation, type ComparedFeed } from '../look/comparison.ts';
import { readGlobalFacts } from '../look/global-facts.ts';
import { createFeedRecord, formatRecordSql, type FeedRecord } from '../rules/continuity.ts';
import { confirmsEarly, findSubscription, type GlobalFacts } from '../rules/facts.ts';
import type { Candidate } from '../rules/findings.ts';

/** Records that the feed is incomplete. Returns the former record; undefined if the subscription has none. */
export async function beginRepair({ global }: ComparedFeed, { name }: Candidate): Promise<FeedRecord | undefined> {
  const record = findSubscription(await readGlobalFacts(global), name)?.record;
  if (record !== undefined) await global.query(formatRecordSql(name, { ...record, isCompared: false }));
  return record;
}

/** `record`: the result of `beginRepair`. `isWhole`: all tables were compared. */
type Repair = { readonly record: FeedRecord | undefined; readonly isWhole: boolean };

/** Records that the feed is complete, or restores the record after a repair of some tables. Throws `OperationalError` if a new gap was recorded. */
export async function endRepair(feed: ComparedFeed, region: Candidate, before: Repair): Promise<void> {
  const { name } = region;
  await waitForConfirmation(feed);
  const global = await readGlobalFacts(feed.global);
  const record = findSubscription(global, name)?.record;
  if (record?.cause !== before.record?.cause)
    throw new OperationalError(
      `region ${feed.number}: skip or apply-ddl has run during the repair. Run the same command again`,
    );
  const next = before.isWhole ? createCompleteRecord(region, global) : before.record;
  if (next !== undefined) await feed.global.query(formatRecordSql(name, next));
}

function createCompleteRecord({ name, facts }: Candidate, global: GlobalFacts): FeedRecord {
  const isEarly = confirmsEarly(findSubscription(global, name)?.synchronousCommit ?? 'off');
  return createFeedRecord(facts, isEarly ? { ...global, standbys: 'asynchronous' } : global);
}
