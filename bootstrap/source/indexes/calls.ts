// The service user's calls that make the indexes of a copy fit this node, before any client can use them.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { differencesSchema } from '../comparison/difference.ts';
import { isSuperuser, privateServerSchema, runSql, toPrivateClient } from '../copy/clients.ts';
import { advanceSlots } from '../slots/carry.ts';
import { forgetSettled, readSettled, saveSettled, settleCollations } from './order.ts';
import { listDamage, repairIndexes, requirePartitionsInOrder } from './repair.ts';

/** Decides which collations need a test. `copy`: the connection to the copy in `data`, which may be a standby. */
export const settleCollationsCall = defineNodeCall({
  name: 'settle-collations',
  request: z.object({
    bindir: z.string(),
    version: z.number(),
    data: z.string(),
    copy: z.string(),
    source: z.object({ connection: z.string(), password: z.string() }).optional(),
  }),
  answer: z.void(),
  run: async ({ bindir, version, data, copy: connection, source: login }) => {
    const source = login && { bindir, ...login };
    const copy = { bindir, connection };
    const settled = await settleCollations(copy, version, source && (await isSuperuser(source)) ? source : undefined);
    await requirePartitionsInOrder(copy, settled);
    saveSettled(data, settled);
  },
});

/** A value of wal_keep_size by which the first node keeps the WAL of a rebuild, until the others have it. */
export const rebuildWalKeepSize = '999GB';

const keepWalSql = `ALTER SYSTEM SET wal_keep_size = '${rebuildWalKeepSize}'; SELECT pg_reload_conf()`;

/** Returns the rebuilt indexes. `hasFollowers`: other nodes have copies from before the rebuild. */
export const settleCopyCall = defineNodeCall({
  name: 'settle-copy',
  request: z.object({ server: privateServerSchema, hasFollowers: z.boolean() }),
  answer: z.array(z.string()).readonly(),
  run: async ({ server, hasFollowers }) => {
    const copy = toPrivateClient(server);
    await advanceSlots(copy, server.data);
    const keepWal = async (): Promise<void> => {
      if (hasFollowers) await runSql(copy, 'postgres', keepWalSql);
    };
    const rebuilt = await repairIndexes(copy, readSettled(server.data), keepWal);
    forgetSettled(server.data);
    return rebuilt.map((name) => name.toWellFormed());
  },
});

const behindSql = `SELECT count(*) FROM pg_stat_replication
WHERE CASE WHEN state IN ('catchup', 'streaming') AND NOT pg_is_in_recovery() THEN pg_current_wal_lsn() - sent_lsn > 268435456 END`;

const catchUpLimitMs = 6 * 3_600_000;

/** Waits until the standbys and the consumers have the WAL of a rebuild, and then lets the server remove it. */
export const releaseRebuildWalCall = defineNodeCall({
  name: 'release-rebuild-wal',
  request: z.object({ bindir: z.string(), connection: z.string() }),
  answer: z.void(),
  run: async (client) => {
    const deadline = monotonicMs() + catchUpLimitMs;
    while ((await runSql(client, 'postgres', behindSql)) !== '0') {
      if (monotonicMs() > deadline)
        throw new OperationalError('a standby or a consumer still lacks the WAL of the rebuilt indexes');
      await sleep(1000);
    }
    await runSql(client, 'postgres', 'ALTER SYSTEM RESET wal_keep_size; SELECT pg_reload_conf()');
  },
});

export const listDamageCall = defineNodeCall({
  name: 'list-damage',
  request: privateServerSchema,
  answer: differencesSchema,
  run: (server) => listDamage(toPrivateClient(server)),
});
