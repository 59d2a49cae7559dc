// Reads the last message that a standby's WAL receiver has got from the primary.
import { readOptionalLsn, type Row } from '../../lib/postgres/client/row.ts';
import type { ReceiverMessage } from '../rules/facts.ts';

/**
 * A new receiver sets both times to the same value, and keeps the LSN of its predecessor (`WalReceiverMain` in
 * walreceiver.c).
 */
export const receiverMessageSql = `select latest_end_lsn::text as primary_end,
 abs(extract(epoch from clock_timestamp() - last_msg_receipt_time))::float8 * 1000 as age_ms
 from pg_stat_get_wal_receiver() where status = 'streaming' and last_msg_send_time <> last_msg_receipt_time`;

export function readReceiverMessage(row: Row | undefined): ReceiverMessage | undefined {
  const primaryEnd = row && readOptionalLsn(row, 'primary_end');
  const ageMs = row?.['age_ms'];
  return primaryEnd !== undefined && typeof ageMs === 'number' ? { primaryEnd, ageMs } : undefined;
}
