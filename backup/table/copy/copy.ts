// Copies a table from the restored server into the live database. One transaction builds the table in a schema of its
// own, and moves it to its destination. So a failure or an interruption leaves nothing behind.
import { randomBytes } from 'node:crypto';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import type { TableName } from '../names.ts';
import { queryRow, type Servers } from '../sessions.ts';
import { readAdditions, type Addition, type AdditionGroup } from '../catalog/additions.ts';
import { formatRevokeSql, openOwnerSession, type OwnerSession } from './as-owner.ts';
import { compareDependencies, type Dependencies } from '../catalog/dependencies.ts';
import { loadFittingShape } from './fitting.ts';
import { childrenSql, listOmissions } from './omissions.ts';
import { finishOmission, type Omission } from './paste.ts';
import { hasRole, placeTable, provideSchema, renameSource } from './placement.ts';
import { requireRoom } from './room.ts';
import { measureSourceRows, prepareSourceRows } from './rows.ts';
import { describeLosses } from './shapes.ts';
import {
  expectRestorable,
  expectWholeFiles,
  listLeaves,
  readStructure,
  surveyTable,
  type SourceTable,
  type Structure,
  isGarbled,
  readBack,
} from '../catalog/source.ts';

/**
 * `omitted`: what the original had, and the copy lacks. `hasChildren`: a query of the original also showed the rows of
 * other tables.
 */
export type CopiedTable = {
  readonly rows: number;
  readonly hasChildren: boolean;
  /** False if anything is omitted, or if something that the table uses has changed. */
  readonly isWhole: boolean;
  readonly omitted: readonly Omission[];
  readonly warnings: readonly string[];
};

/** The restored server is thrown away afterwards, so this function changes it freely. */
export async function copyTable(servers: Servers, oid: number, restored: TableName): Promise<CopiedTable> {
  const { job, source, live } = servers;
  const schema = `cfha_restoring_${randomBytes(6).toString('hex')}`;
  const table = await surveyTable(source, oid);
  await expectFittingDatabase(servers, table);
  await expectWholeFiles(source);
  const hasChildren = (await source.query(childrenSql)).length > 0;
  const ties = await listOmissions(servers, () => renameSource(servers, { schema, original: table.name, restored }));
  const dependencies = await compareDependencies(servers);
  await live.query('begin');
  const { rows, shape, losses } = await buildTable(servers, table, { schema, dependencies });
  const ofSchema = await provideSchema(servers, table, restored.schema);
  await placeTable(live, shape, restored);
  await live.query(`drop schema ${schema}`);
  const warnings = [
    ...dependencies.changes.map(({ says }) => cleanLine(`Check what the table uses: ${says}.`, 2000)),
    ...(await warnOfLocale(servers)),
    ...(await warnOfPublications(live, restored)),
  ];
  await live.query('commit').catch((error: unknown) => {
    job.progress(`the commit was not acknowledged. If ${restored.sql} exists, it is complete`);
    throw error;
  });
  const schemas = { building: schema, destination: restored.schemaSql };
  const omitted = [...ofSchema, ...losses, ...ties].map((one) => finishOmission(one, schemas));
  return { rows, hasChildren, isWhole: omitted.length + dependencies.changes.length === 0, omitted, warnings };
}

/** Returns the original database's `value` if that of the live one differs. */
async function findFormerValue({ source, live }: Servers, sql: string): Promise<string | undefined> {
  const former = readText(await queryRow(source, sql), 'value');
  return former === readText(await queryRow(live, sql), 'value') ? undefined : former;
}

async function expectFittingDatabase(servers: Servers, { owner }: SourceTable): Promise<void> {
  if (!(await hasRole(servers.live, owner)))
    throw new OperationalError(
      `the table’s owner ${owner} no longer exists. Create that role, and run the command again`,
    );
  const encoding = await findFormerValue(servers, 'select getdatabaseencoding() as value');
  if (encoding !== undefined)
    throw new OperationalError(
      `the database had the encoding ${encoding}. Use pg_dump with cfha backup restore --temporary`,
    );
}

type BuiltTable = { readonly rows: number; readonly shape: Structure; readonly losses: readonly Omission[] };

type Completion = {
  readonly live: Session;
  readonly owner: OwnerSession;
  readonly shape: Structure;
  readonly dependencies: Dependencies;
  readonly tablespaces: readonly string[];
};

/**
 * Applies the additions, and reads them back. What the live database understands differently is taken back. Returns
 * what the table lacks afterwards, each with its reason.
 */
async function applyAdditions(
  completion: Completion,
  group: AdditionGroup,
  all: readonly Addition[],
): Promise<readonly Omission[]> {
  const { owner, shape, dependencies } = completion;
  const wanted = all.filter(({ isOfPartition }) => !isOfPartition || shape.partitions.length > 0);
  const omitted = new Map<Addition, string>();
  const omit = (addition: Addition, reason: string | undefined): void => {
    if (reason !== undefined) omitted.set(addition, reason);
  };
  const listApplied = (): readonly Addition[] => wanted.filter((one) => !omitted.has(one));
  for (const one of wanted) omit(one, findObstacle(one, dependencies));
  const errors = await owner.run(listApplied());
  for (const [n, one] of listApplied().entries()) if (errors[n] !== '') omit(one, errors[n]);
  // Taking an object back also removes its comment and its settings, so the rest is read again.
  for (let isSettled = false; !isSettled;) {
    const differing = await findDiffering(completion, group, listApplied());
    for (const one of differing) omit(one, 'as read back, it differed from the original');
    await owner.run(differing.toReversed().flatMap(({ undo }) => (undo === null ? [] : { sql: undo })));
    isSettled = differing.length === 0;
  }
  return wanted.flatMap((one) => {
    const reason = omitted.get(one);
    return reason === undefined ? [] : { what: `${one.what}: ${reason}`, sql: one.sql, schemas: one.schemas };
  });
}

/** Returns why a statement must not run; undefined if it may. */
function findObstacle({ sql, guards }: Addition, { findChanges }: Dependencies): string | undefined {
  if (isGarbled(sql)) return 'the definition is no UTF-8';
  const changes = findChanges(guards);
  return changes.length === 0 ? undefined : changes.map(({ says }) => says).join('; ');
}

async function findDiffering(
  { live, shape, tablespaces }: Completion,
  group: AdditionGroup,
  applied: readonly Addition[],
): Promise<readonly Addition[]> {
  const found = await readBack(live, shape, () => readAdditions(live, group, tablespaces));
  const meanings = new Set(found.map(({ meaning }) => meaning));
  const differing = applied.filter(({ meaning }) => !meanings.has(meaning));
  const required = differing.find(({ mayFail }) => !mayFail);
  if (required !== undefined)
    throw new OperationalError(`the copy lacks ${required.what}. Use pg_dump with cfha backup restore --temporary`);
  return differing;
}

async function buildTable(
  servers: Servers,
  table: SourceTable,
  { schema, dependencies }: { readonly schema: string; readonly dependencies: Dependencies },
): Promise<BuiltTable> {
  const { job, source, live } = servers;
  const original = await readStructure(source);
  expectRestorable(original);
  const room = await requireRoom(servers, table.owner);
  const definitions = await readAdditions(source, 'definitions', room.tablespaces);
  const access = await readAdditions(source, 'access', room.tablespaces);
  job.progress('counting the rows');
  await prepareSourceRows(source);
  const rows = await measureSourceRows(source, original);
  const owner = await openOwnerSession(live, schema, table.owner);
  job.progress('copying the rows');
  const shape = await loadFittingShape({ ...servers, ...room, owner, rows, dependencies });
  if (room.isUnlogged) await owner.run(listLeaves(shape).map(({ sql }) => ({ sql: `alter table ${sql} set logged` })));
  job.progress('building indexes and constraints');
  const completion = { live, owner, shape, dependencies, tablespaces: room.tablespaces };
  const lostDefinitions = await applyAdditions(completion, 'definitions', definitions);
  await owner.run([{ sql: `analyze ${shape.root.sql}` }, { sql: formatRevokeSql(`'${schema}'::regnamespace`) }]);
  const lostAccess = await applyAdditions(completion, 'access', access);
  await owner.close();
  const losses = [
    ...describeLosses(original, shape, dependencies),
    ...lostDefinitions,
    ...lostAccess,
    ...room.lostPlaces,
  ];
  return { rows: rows.count, shape, losses };
}

/** The column for ICU's locale depends on the version. */
const localeSql = `select concat_ws(', ', datcollate, nullif(datctype, datcollate), to_json(d) ->> 'daticulocale', to_json(d) ->> 'datlocale') as value
 from pg_database d where datname = current_database()`;

async function warnOfLocale(servers: Servers): Promise<readonly string[]> {
  const locale = await findFormerValue(servers, localeSql);
  return locale === undefined ? [] : [`The database had the locale ${locale}, so texts may now compare differently.`];
}

const publicationsSql = `select distinct pubname from pg_publication_tables
 where format('%I.%I', schemaname, tablename) in (select $1::regclass::text union select relid::text from pg_partition_tree($1)) order by 1`;

async function warnOfPublications(live: Session, { sql }: TableName): Promise<readonly string[]> {
  return (await live.query(publicationsSql, [sql])).map(
    (row) =>
      `The publication ${readText(row, 'pubname')} includes ${sql}, but has not sent its rows. Create the table on each subscriber before you change a row or refresh the subscription.`,
  );
}
