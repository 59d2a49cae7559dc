// Copies a running server into the new instance with pg_dump (`postgres.source.dump`). The server can have an earlier
// major version. These are calls of the service user, in the order of a move.
import { availableParallelism } from 'node:os';
import { createMark, isPresent, makePrivateDirectory, removeTree } from '../../../lib/host/files/tree.ts';
import { keepFilesPrivate } from '../../../lib/host/files/umask.ts';
import { defineNodeCall, type NodeTools } from '../../../lib/host/node-calls/call.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { createInterruptionSignal } from '../../../lib/host/processes/signals.ts';
import { disableStatementLoggingSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { listDatabases, runSql, splitLines, tryClient, tryScript, trySql, type Client } from './clients.ts';
import { readBoth, readInventory, requireNoLoss } from './comparison.ts';
import {
  closeDatabasesSql,
  createGlobalsSql,
  createTablespaceSql,
  openDatabasesSql,
  readGlobalsSql,
  workDatabase,
} from './dump-sql.ts';
import { prologueSql } from './inventory-sql.ts';
import { describeFailure, expectSuccess, runProgram, writePrivateFile } from './programs.ts';
import { remarksSchema, type Remark } from './remarks.ts';
import { withRoom } from './room.ts';
import { serverCopySchema, toClients, type Clients, type ServerCopy } from './server-copy.ts';
import { canHoldTablespace, chooseLocation, listSourceTablespaces, stageLocation } from './tablespaces.ts';

const locateWork = (data: string): string => `${data}/cfha-dump`;

/** While this file exists, the tables of all tablespaces go into the data directory. */
const locateFlatMark = (data: string): string => `${locateWork(data)}/no-tablespaces`;

/**
 * An error message could quote a statement with a password verifier, so psql runs with VERBOSITY=terse. The logging of
 * failed statements is off too, because the CSV and JSON logs quote the statement at any verbosity.
 */
async function runSecretSql(copy: Client, statements: readonly string[], input = ''): Promise<void> {
  const commands = [disableStatementLoggingSql, ...statements].flatMap((sql) => ['-c', sql]);
  const argv: Argv = ['psql', '-Xq', '-v', 'ON_ERROR_STOP=1', '-v', 'VERBOSITY=terse', ...commands];
  expectSuccess(await tryClient(copy, workDatabase, argv, { input }));
}

/** The tablespaces are kept only if this node has a place for each. */
async function createTablespaces(request: ServerCopy): Promise<readonly Remark[]> {
  const [{ source, copy }, { server, destination }] = [toClients(request), request];
  const tablespaces = await listSourceTablespaces(source);
  const remarks: Remark[] = [];
  if (tablespaces.every((one) => canHoldTablespace(chooseLocation(destination, one))))
    for (const one of tablespaces) {
      const location = stageLocation(destination, one, remarks);
      await runSql(copy, workDatabase, createTablespaceSql, { id: one.oid, location });
    }
  else createMark(locateFlatMark(server.data));
  return remarks;
}

export const copyGlobalsCall = defineNodeCall({
  name: 'dump-roles',
  request: serverCopySchema,
  answer: remarksSchema,
  run: async (request) => {
    const [{ source, copy }, work] = [toClients(request), locateWork(request.server.data)];
    removeTree(work);
    makePrivateDirectory(work);
    const globals = expectSuccess(await tryScript(source, 'postgres', prologueSql + readGlobalsSql));
    await runSql(
      copy,
      'postgres',
      `CREATE DATABASE "${workDatabase}" TEMPLATE template0 ENCODING 'SQL_ASCII' LOCALE 'C'`,
    );
    const load = ['CREATE UNLOGGED TABLE public.source (kind text, entry jsonb)', 'COPY public.source FROM STDIN'];
    await runSecretSql(copy, load, globals);
    const remarks = await createTablespaces(request);
    await runSecretSql(copy, [createGlobalsSql]);
    return remarks;
  },
});

/** Keeps the source's closed databases open until `work` ends, also if a signal ends it. */
async function withOpenDatabases<T>(
  { source, copy }: Clients,
  say: NodeTools['say'],
  work: (clients: Clients) => Promise<T>,
): Promise<T> {
  const signal = createInterruptionSignal();
  let result: T;
  try {
    await runSql(source, 'postgres', openDatabasesSql);
    result = await work({ source: { ...source, signal }, copy: { ...copy, signal } });
  } catch (error) {
    const closed = await trySql(source, 'postgres', closeDatabasesSql);
    if (closed.code !== 0) say(describeFailure(closed));
    throw error;
  }
  await runSql(source, 'postgres', closeDatabasesSql);
  return result;
}

const isViewData = (entry: string): boolean => /^\d+; \d+ \d+ MATERIALIZED VIEW DATA /.test(entry);

/**
 * Returns the warnings. The directory format allows parallel jobs in pg_dump and pg_restore. Materialized views are
 * filled last, and a failure is only reported: a view's query may need a foreign server or a search path, and the rows
 * can be computed later.
 */
async function copyDatabase({ source, copy }: Clients, data: string, database: string): Promise<readonly string[]> {
  const [dump, list] = [`${locateWork(data)}/dump`, `${locateWork(data)}/entries`];
  const flat = isPresent(locateFlatMark(data)) ? ['--no-tablespaces'] : [];
  const options = [`--jobs=${Math.min(availableParallelism(), 8)}`, ...flat];
  const fill = (client: Client, into: string, argv: Argv) =>
    withRoom(data, (signal) => tryClient(client, into, argv, { signal }), client.signal);
  const restore = (into: string, entries: readonly string[], ...more: readonly string[]) => {
    writePrivateFile(list, entries);
    return fill(copy, into, ['pg_restore', ...options, ...more, `--use-list=${list}`, dump]);
  };

  const own = database === 'postgres' ? ['--exclude-schema=cfha_jobs'] : [];
  const dumpOptions = ['--format=directory', '--lock-wait-timeout=60000', ...options, ...own, '-f', dump];
  const dumped = await fill(source, database, ['pg_dump', ...dumpOptions]);
  expectSuccess(dumped);
  // initdb's databases are replaced, so that they get the source's encoding, owner, grants and settings.
  if (['postgres', 'template1'].includes(database))
    await runSql(copy, workDatabase, `ALTER DATABASE ${database} IS_TEMPLATE false; DROP DATABASE ${database}`);
  const entries = splitLines(await runProgram([`${copy.bindir}/pg_restore`, '--list', '--create', dump]));
  const [views, objects] = [entries.filter(isViewData), entries.filter((entry) => !isViewData(entry))];
  expectSuccess(await restore(workDatabase, objects, '--create', '--exit-on-error'));
  const filled = views.length === 0 ? [] : [await restore(database, views)];
  removeTree(dump);
  const failures = filled.filter(({ code }) => code !== 0).map(describeFailure);
  return [...splitLines(dumped.stderr), ...failures.flatMap((text) => text.split('\n', 1))];
}

export const copyDatabasesCall = defineNodeCall({
  name: 'dump-databases',
  request: serverCopySchema,
  answer: remarksSchema,
  run: (request, { say }) =>
    withOpenDatabases(toClients(request), say, async (clients) => {
      keepFilesPrivate();
      const remarks: Remark[] = [];
      for (const database of await listDatabases(clients.source))
        for (const warning of await copyDatabase(clients, request.server.data, database))
          remarks.push({ kind: 'kept warning', name: `${database}: ${warning}` });
      await runSql(clients.copy, 'postgres', `DROP DATABASE "${workDatabase}"`);
      return remarks;
    }),
});

export const compareDumpCall = defineNodeCall({
  name: 'dump-compare',
  request: serverCopySchema,
  answer: remarksSchema,
  run: (request, { say }) =>
    withOpenDatabases(toClients(request), say, async ({ source, copy }) => {
      const { data } = request.server;
      const [original, copied] = await readBoth(readInventory(source, 'content'), readInventory(copy, 'content'));
      const isFlat = isPresent(locateFlatMark(data));
      const wanted = original.filter(({ rank, kind }) => !(isFlat && rank === 'must' && kind.startsWith('tablespace')));
      const remedy = 'Stop the application that writes to the source, then run the same command again';
      const remarks = requireNoLoss(wanted, copied, remedy);
      await runSql(copy, 'postgres', closeDatabasesSql);
      removeTree(locateWork(data));
      return remarks;
    }),
});
