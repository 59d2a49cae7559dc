// Creates, advances and drops the replication slot that retains WAL for the other site.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { query, type QueryResult, type Row } from '../../lib/postgres/client/session.ts';
import { buildLocalConnectionTarget, readLivePidFile } from '../site/local-server.ts';
import type { LogLine } from '../rules/facts.ts';
import {
  decideSlotStep,
  createRetentionLogLine,
  buildRetentionSql,
  parseRetainedWal,
  formatSlotSql,
  type RetainedWal,
} from './policy.ts';
import { listHostNames } from '../config/site-hosts.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';

/** The parts of `Site` that are needed to connect to the local PostgreSQL and manage the retention slot. */
type SlotSite = Pick<Site, 'spec' | 'site' | 'user'>;

/** Returns which WAL PostgreSQL retains for the other site; undefined if PostgreSQL does not run or is starting. */
export async function queryRetainedWal(site: SlotSite): Promise<RetainedWal | undefined> {
  const row = await queryRow(site, buildRetentionSql(listHostNames(getOtherSiteSpec(site))));
  return row && parseRetainedWal(row);
}

/**
 * Creates, advances or drops the retention slot if that is needed. Returns a log line; undefined if there is nothing to
 * report.
 */
export async function updateRetentionSlot(site: SlotSite): Promise<LogLine | undefined> {
  const kept = await queryRetainedWal(site);
  if (kept === undefined) return undefined;
  const step = decideSlotStep(kept);
  if (step !== undefined) await queryRow(site, formatSlotSql(step));
  return createRetentionLogLine(kept, step);
}

/**
 * Drops the retention slot. Without the service `cfha sites watch`, nothing would advance the slot, and WAL would
 * accumulate.
 */
export async function dropRetentionSlot(site: SlotSite): Promise<void> {
  const kept = await queryRetainedWal(site);
  if (kept?.slot?.foreign === false) await queryRow(site, formatSlotSql({ do: 'drop slot' }));
}

/**
 * Runs a query on this site's PostgreSQL, and returns the first row; undefined if PostgreSQL does not run or is
 * starting.
 */
export async function queryRow(site: SlotSite, sql: string): Promise<Row | undefined> {
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  if (target === undefined) return undefined;
  const [answer] = await query(target, (rows) => (rows.length === 0 ? sql : undefined));
  return selectFirstRow(answer);
}

/**
 * Returns the first row of a result; undefined if PostgreSQL does not run or is starting. Throws `OperationalError` for
 * other failures.
 */
export function selectFirstRow(answer: QueryResult | undefined): Row | undefined {
  if (answer !== undefined && 'rows' in answer) return answer.rows[0] ?? {};
  const { kind, message } = answer?.failure ?? { kind: 'failed', message: 'no answer' };
  if (['starting', 'absent'].includes(kind)) return undefined;
  throw new OperationalError(message);
}
