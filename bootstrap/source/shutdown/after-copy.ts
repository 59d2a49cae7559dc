// Ends the life of an old server whose data were copied once, by `clone`, `dump` or `upgrade`. The calls are the
// service user's.
import * as z from 'zod';
import { extendFile, readText } from '../../../lib/host/files/disk.ts';
import { isPresent, removeFile } from '../../../lib/host/files/tree.ts';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { checkpointLimitMs, loginSchema, withOldServer } from '../../../lib/node/follower/old-server.ts';
import { listDatabases, runSql, splitLines, type Client } from '../copy/clients.ts';
import { readBoth, readInventory, requireNoLoss } from '../copy/comparison.ts';
import { tryProgram, writePrivateFile } from '../copy/programs.ts';
import { serverCopySchema, toClients, type ServerCopy } from '../copy/server-copy.ts';
import { formatNames } from '../findings/move-notes.ts';
import { findOldDatabase, readControlValue, upgradeSourceSchema } from '../upgrade/old-database.ts';
import { barFiles, barLines, formatIncludeLine } from './bar.ts';
import { shutDownForGood } from './shutdown.ts';

const locateMark = (data: string): string => `${data}/cfha-source-snapshot`;

/** Changes with each transaction that has written, and with each that still may commit. */
const snapshotSql = 'SELECT txid_current_snapshot()::text AS snapshot';

const clientsSql = `SELECT DISTINCT usename || ' to ' || datname || coalesce(' from ' || host(client_addr), '') FROM pg_stat_activity
WHERE datname IS NOT NULL AND client_port IS NOT NULL AND pid <> pg_backend_pid() AND application_name !~ '^Patroni' ORDER BY 1`;

/** Throws if the old server has clients. Returns the function that notes in the copy which commits it had. */
export async function requireIdleSource(source: Client): Promise<(data: string) => void> {
  const clients = splitLines(await runSql(source, 'postgres', clientsSql));
  if (clients.length > 0)
    throw new OperationalError(
      `the old server still has clients: ${formatNames(clients)}. Stop them, then run the same command again`,
    );
  const snapshot = await runSql(source, 'postgres', snapshotSql);
  return (data) => writePrivateFile(locateMark(data), [snapshot]);
}

// Autovacuum's ANALYZE is a transaction too, but adds rows only to these catalogs.
const newRowsSql = `SELECT format('SELECT %L FROM ONLY %s WHERE age(xmin) BETWEEN 0 AND age(%L::xid) LIMIT 1', oid::regclass, oid::regclass, :'since'::bigint % 4294967296)
FROM pg_class WHERE relkind = 'r' AND relpersistence = 'p' AND relname NOT IN ('pg_statistic', 'pg_statistic_ext_data')
  AND NOT (relisshared AND :'opens') \\gexec`;

const remedy = 'Stop the client that writes to it, then run the same command again';

/** A changed or added row has a new xmin, and a deleted one changes the count. */
async function requireNoWrites(request: ServerCopy & { isDump: boolean }, since: string): Promise<void> {
  const { source, copy } = toClients(request);
  // A dump opens closed databases for a while, which writes shared catalogs. The inventories cover those.
  const variables = { since, opens: String(request.isDump) };
  for (const database of await listDatabases(source)) {
    const tables = splitLines(await runSql(source, database, newRowsSql, variables));
    if (tables.length > 0)
      throw new OperationalError(
        `the copy differs from the source, which has new rows in ${formatNames(tables)} of ${database}. ${remedy}`,
      );
  }
  const [original, copied] = await readBoth(readInventory(source, 'count'), readInventory(copy, 'count'));
  requireNoLoss(
    original.filter(({ kind }) => ['rows', 'role', 'password', 'membership', 'setting'].includes(kind)),
    copied,
    remedy,
  );
}

const maxAttempts = 3;

/** Shuts the old server down, if the running copy has all its commits. */
export const retireServerCall = defineNodeCall({
  name: 'retire-server',
  request: serverCopySchema.unwrap().extend({ login: loginSchema, isDump: z.boolean() }),
  answer: z.void(),
  run: async (request) => {
    const { source } = toClients(request);
    const first = readText(locateMark(request.server.data))?.trim() ?? '';
    if (!/^\d+:/.test(first))
      throw new OperationalError('the copy has no note of its beginning. Run the same command again');
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      const proved = await runSql(source, 'postgres', snapshotSql);
      if (proved !== first) await requireNoWrites(request, first.replace(/:.*/, ''));
      if (await withOldServer(request.login, (session) => shutDownAt(session, proved), checkpointLimitMs))
        return removeFile(locateMark(request.server.data));
    }
    throw new OperationalError(`the old server is still written to. ${remedy}`);
  },
});

/** Returns false, and leaves the server running, if it has had a transaction since the snapshot. */
async function shutDownAt(session: Session, snapshot: string): Promise<boolean> {
  const isUnchanged = async (): Promise<boolean> => (await session.query(snapshotSql))[0]?.['snapshot'] === snapshot;
  if (!(await isUnchanged())) return false;
  const whileClosed = async (): Promise<void> => {
    if (!(await isUnchanged())) throw new OperationalError('a client has written at the last moment');
  };
  await shutDownForGood(session, { spared: [], whileClosed });
  return true;
}

/** Before version 9.4 there is no postgresql.auto.conf. */
export const retireDirectoryCall = defineNodeCall({
  name: 'retire-directory',
  request: upgradeSourceSchema,
  answer: z.void(),
  run: async (source) => {
    const old = findOldDatabase(source);
    if ((await readControlValue(tryProgram, old, 'Database cluster state')) !== 'shut down')
      throw new OperationalError(
        `the server of ${old.data} runs again, and the region lacks what it has written since`,
      );
    const [name] = barFiles;
    const hasAuto = isPresent(`${old.data}/postgresql.auto.conf`);
    const include = formatIncludeLine(hasAuto ? name : `${old.data}/${name}`);
    writePrivateFile(`${old.data}/${name}`, barLines);
    extendFile(hasAuto ? `${old.data}/postgresql.auto.conf` : old.config, (text) =>
      text.includes(include) ? text : `${text}\n${include}\n`,
    );
  },
});
