// Copies a table from the restored server into the live database. One transaction builds the table in a schema of its own, and moves it to
// its destination. So a failure or an interruption leaves nothing behind.
import { randomBytes } from 'node:crypto';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { describeError } from '../../../lib/jobs/job.ts';
import { readSqlState } from '../../../lib/postgres/client/failure.ts';
import { readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import type { TableName, TableNames } from '../names.ts';
import { queryRow } from '../sessions.ts';
import { readAdditions, type Addition } from './additions.ts';
import { formatRevokeSql, misfitStates, openOwnerSession, type OwnerSession } from './as-owner.ts';
import { listOmissions } from './omissions.ts';
import { hasRole, placeTable, provideSchema } from './placement.ts';
import { requireRoom, type Room } from './room.ts';
import { measureSourceRows, RowsDifferError, transferRows, type Servers, type Transfer } from './rows.ts';
import { describeLosses, formatCreation, listShapes } from './shapes.ts';
import {
  expectWholeFiles,
  isGarbled,
  listLeaves,
  moveToSchema,
  readStructure,
  surveyTable,
  type SourceTable,
  type Structure,
} from './source.ts';

/** The keys are those of --json. `omitted`: what the original had, and the copy lacks. */
export type CopiedTable = {
  readonly rows: number;
  readonly omitted: readonly string[];
  readonly warnings: readonly string[];
};

export async function copyTable(servers: Servers, table: SourceTable, names: TableNames): Promise<CopiedTable> {
  const { job, source, live } = servers;
  const schema = `cfha_restoring_${randomBytes(6).toString('hex')}`;
  await expectFittingDatabase(live, table);
  await surveyTable(source, table);
  await expectWholeFiles(source);
  const omissions = await listOmissions(source);
  await moveToSchema(source, schema);
  await live.query('begin');
  const { rows, omitted } = await buildTable(servers, table, schema);
  const schemaOwner = (await hasRole(live, table.schemaOwner)) ? table.schemaOwner : table.owner;
  const ofSchema = await provideSchema(live, names.restored.schema, schemaOwner);
  await placeTable(live, schema, names);
  const warnings = await warnOfPublications(live, names.restored);
  await live.query('commit').catch((error: unknown) => {
    job.progress(`the commit was not acknowledged. If ${names.restored.sql} exists, it is complete`);
    throw error;
  });
  const tidy = (text: string): string => cleanLine(text.replaceAll(`${schema}.`, ''), 2000);
  return { rows, omitted: [...omitted, ...ofSchema, ...omissions].map(tidy), warnings };
}

async function expectFittingDatabase(live: Session, { owner, encoding }: SourceTable): Promise<void> {
  if (!(await hasRole(live, owner)))
    throw new OperationalError(
      `the table’s owner ${owner} no longer exists. Create that role, and run the command again`,
    );
  if (readText(await queryRow(live, 'show server_encoding'), 'server_encoding') !== encoding)
    throw new OperationalError(
      `the database had the encoding ${encoding}. Use pg_dump with cfha backup restore --temporary`,
    );
}

async function buildTable(
  servers: Servers,
  table: SourceTable,
  schema: string,
): Promise<Omit<CopiedTable, 'warnings'>> {
  const { job, source, live } = servers;
  const original = await readStructure(source);
  const room = await requireRoom(servers, table.owner);
  const { definitions, access } = await readAdditions(source, room.tablespaces);
  job.progress('counting the rows');
  const rows = await measureSourceRows(source, original);
  const owner = await openOwnerSession(live, schema, table.owner);
  job.progress('copying the rows');
  const shape = await loadFittingShape({ ...servers, ...room, owner, rows }, await listShapes(owner, original));
  if (room.isUnlogged) await owner.run(listLeaves(shape).map(({ sql }) => ({ sql: `alter table ${sql} set logged` })));
  job.progress('building indexes and constraints');
  const lostDefinitions = await applyAdditions(owner, shape, definitions);
  await owner.run([{ sql: `analyze ${shape.root.sql}` }, { sql: formatRevokeSql(`'${schema}'::regnamespace`) }]);
  const lostAccess = await applyAdditions(owner, shape, access);
  await owner.close();
  const lostPlaces = room.lostTablespaces.map(
    (name) => `the place in the tablespace ${name}, which the owner cannot use`,
  );
  return {
    rows: rows.count,
    omitted: [...describeLosses(original, shape), ...lostPlaces, ...lostDefinitions, ...lostAccess],
  };
}

/** Creates and fills the table in the first shape that takes its rows unchanged, and returns that shape. */
async function loadFittingShape(transfer: Transfer & Room, shapes: readonly Structure[]): Promise<Structure> {
  const { job, live, owner } = transfer;
  await live.query('savepoint empty');
  for (const shape of shapes) {
    try {
      await owner.run(formatCreation(shape, transfer).map((sql) => ({ sql })));
      await transferRows(transfer, shape);
      return shape;
    } catch (error) {
      if (!(error instanceof RowsDifferError || misfitStates.test(readSqlState(error) ?? ''))) throw error;
      job.progress(`the table needs a simpler definition: ${describeError(error)}`);
      await live.query('rollback to empty');
    }
  }
  throw new OperationalError(
    'the live database cannot take the rows unchanged. Read them with cfha backup restore --temporary',
  );
}

/** Returns what could not be added, each with its reason. */
async function applyAdditions(
  owner: OwnerSession,
  shape: Structure,
  all: readonly Addition[],
): Promise<readonly string[]> {
  const wanted = all.filter(({ isOfPartition }) => !isOfPartition || shape.partitions.length > 0);
  const readable = wanted.filter(({ sql }) => !isGarbled(sql));
  const errors = await owner.run(readable);
  return [
    ...wanted.filter(({ sql }) => isGarbled(sql)).map(({ what }) => `${what}: the definition is no UTF-8`),
    ...readable.flatMap(({ what }, n) => (errors[n] ? `${what}: ${errors[n]}` : [])),
  ];
}

const publicationsSql = `select distinct pubname from pg_publication_tables
 where format('%I.%I', schemaname, tablename) in (select $1::regclass::text union select relid::text from pg_partition_tree($1)) order by 1`;

async function warnOfPublications(live: Session, { sql }: TableName): Promise<readonly string[]> {
  return (await live.query(publicationsSql, [sql])).map(
    (row) =>
      `The publication ${readText(row, 'pubname')} includes ${sql}, but has not sent its rows. Create the table on each subscriber before you change a row or refresh the subscription.`,
  );
}
