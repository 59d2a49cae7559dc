// Implements `cfha backup restore-table`: restores a temporary server, and copies one table from there into the live
// database.
import type { PlannedSteps } from '../../lib/command/plan.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { mayBePrimary, type Job } from '../../lib/jobs/job.ts';
import { queryServerStatus } from '../../lib/jobs/server.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import { formatSize } from '../../lib/units/size.ts';
import { locateRestoredData, type RecoveryPlan } from '../recovery/plan.ts';
import { recover } from '../recovery/recovery.ts';
import { chooseBackup } from '../restore-plan.ts';
import { buildScratchPath, getBackupSettings } from '../store.ts';
import { withWorkDirectory } from '../work-directory.ts';
import { copyTable, type CopiedTable } from './copy/copy.ts';
import type { Candidate } from './identity/candidates.ts';
import { chooseTable, describeOrigin } from './identity/choice.ts';
import { reviewEarlierStates } from './identity/earlier-states.ts';
import { resolveNames, type TableNames, type TableOids } from './names.ts';
import { listPoints, type Point, type TableRequest } from './points.ts';
import { completeSegment, planRecoveryOnPrimary } from './primary-wal.ts';
import { formatCommitTime } from './search/commit-record.ts';
import { withCopySession } from './sessions.ts';

export async function planTableRestore(job: Job, request: TableRequest): Promise<PlannedSteps> {
  await expectPrimary(job);
  const names = await resolveNames(job, request);
  const { value: point } = await listPoints(job, request, names).next();
  const { backup } = await chooseBackup(job, point.request);
  const plan = [
    'commit a marker for the end of the WAL, and switch to a new segment',
    `restore the backup ${backup.id} (${formatSize(backup.bytes)}) into ${locateWork(job)}, up to ${point.says}`,
    `copy ${names.original.sql} into the new table ${names.restored.sql} of the database ${names.database}, in one transaction`,
    'compare the rows and the definitions, commit, and remove the restored backup',
  ];
  return { plan };
}

/** Exit code 3: all rows are back, but not the whole definition. */
export async function restoreTable(job: Job, request: TableRequest): Promise<0 | 3> {
  await expectPrimary(job);
  const names = await resolveNames(job, request);
  if (request.target === undefined) await completeSegment(job);
  const points = listPoints(job, request, names);
  for (;;) {
    const copied = await restoreFromPoint(job, { names, point: (await points.next()).value, oids: request.oids });
    if (copied !== undefined) return copied.isWhole ? 0 : 3;
  }
}

const locateWork = (job: Job): string => buildScratchPath(job, 'cfha-temporary');

async function expectPrimary(job: Job): Promise<void> {
  getBackupSettings(job);
  if (!mayBePrimary(job) || (await queryServerStatus(job.settings.data))?.inRecovery !== false)
    throw new OperationalError('this node does not run the primary. Run the command there: see cfha status');
}

type Wanted = { readonly names: TableNames; readonly point: Point; readonly oids: TableOids | undefined };

/** Returns undefined if the data at that point lack the wanted table. */
function restoreFromPoint(job: Job, wanted: Wanted): Promise<CopiedTable | undefined> {
  const { names, point } = wanted;
  job.progress(`restoring up to ${point.says}`);
  return withWorkDirectory(locateWork(job), async (work) => {
    const plan = { ...(await planRecoveryOnPrimary(job, point.request)), work, purpose: 'temporary' } as const;
    return recover(job, plan, {
      whileRunning: async ({ lsn, loggedLosses }) => {
        if (loggedLosses.length > 0)
          throw new OperationalError(`the restore is incomplete: ${loggedLosses.join('; ')}`);
        const table = await chooseTable({ job, data: locateRestoredData(plan), names }, point, wanted.oids);
        if (table === undefined) return undefined;
        const copied = await copyFromServer(job, plan, { ...wanted, table });
        job.print(formatResult(copied, { ...wanted, table }), {
          database: names.database,
          table: names.original.sql,
          restored_as: names.restored.sql,
          source: { database: table.database, database_oid: table.databaseOid, table: table.sql, table_oid: table.oid },
          dropped_at: point.suspect === undefined ? null : formatCommitTime(point.suspect),
          backup: plan.backup.id,
          lsn: formatLsn(lsn),
          rows: copied.rows,
          omitted: copied.omitted.map(({ what }) => what),
          omitted_sql: listStatements(copied),
          warnings: copied.warnings,
        });
        return copied;
      },
      afterwards: (copied) => Promise.resolve(copied),
    });
  });
}

type Found = Wanted & { readonly table: Candidate };

/** `advice`: how deleted rows go back into the live table. */
type Outcome = CopiedTable & { readonly advice: readonly string[] };

type Tables = Readonly<Record<'original' | 'restored', Readonly<{ sql: string }>>>;

/** The columns that both tables have and that take a value, and the live table's primary key if the copy has it too. */
const columnsSql = `select string_agg(quote_ident(a.attname), ', ' order by a.attnum) filter (where a.attgenerated = '' and r.attname is not null) as columns,
  case when bool_and(r.attname is not null) filter (where a.attnum = any (k.conkey)) then
    string_agg(format('live.%1$I = earlier.%1$I', a.attname), ' AND ' order by a.attnum) filter (where a.attnum = any (k.conkey)) end as key
from pg_attribute a
  left join pg_attribute r on r.attrelid = to_regclass($2) and r.attname = a.attname
  left join pg_constraint k on k.conrelid = a.attrelid and k.contype = 'p'
where a.attrelid = to_regclass($1) and a.attrelid <> to_regclass($2) and a.attnum > 0 and not a.attisdropped`;

const page = 'docs/troubleshoot/restore-table.md';

/**
 * Tells how the restored rows go back into the live table from which they were deleted. Returns no lines if the live
 * database has no such table. The statement changes and removes no live row.
 */
async function describeMissingRows(live: Session, { original, restored }: Tables): Promise<readonly string[]> {
  const [{ columns, key } = {}] = await live.query(columnsSql, [original.sql, restored.sql]);
  if (typeof columns !== 'string') return [];
  if (typeof key !== 'string') return [`To put deleted rows back without a primary key, see ${page}.`];
  const statement = [
    `  INSERT INTO ${original.sql} (${columns}) OVERRIDING SYSTEM VALUE`,
    `    SELECT ${columns} FROM ${restored.sql} earlier`,
    `    WHERE NOT EXISTS (SELECT FROM ${original.sql} live WHERE ${key});`,
  ];
  // The output would change such a name, and so the statement.
  if (/[\p{C}\p{Zl}\p{Zp}]/u.test(statement.join(''))) return [`To put deleted rows back, see ${page}.`];
  return [
    'To put all rows back that were deleted since, and keep the newer ones, run as the table’s owner:',
    ...statement,
    'If the DELETE has cascaded, restore those tables to the same point too. At the end, drop the restored tables.',
  ];
}

async function copyFromServer(job: Job, plan: RecoveryPlan, { names, point, table }: Found): Promise<Outcome> {
  const earlier =
    point.suspect === undefined ? [] : await reviewEarlierStates(job, plan, { table, drop: point.suspect });
  const copied = await withCopySession(job, { data: locateRestoredData(plan), database: table.database }, (source) =>
    withCopySession(job, { data: job.settings.data, database: names.database }, async (live) => ({
      ...(await copyTable({ job, source, live }, table.oid, names.restored)),
      advice: point.suspect === undefined ? await describeMissingRows(live, names) : [],
    })),
  );
  return { ...copied, warnings: [...describeOrigin(table, names), ...earlier, ...copied.warnings] };
}

const listStatements = ({ omitted }: CopiedTable): readonly string[] => omitted.flatMap(({ sql }) => sql ?? []);

const formatSection = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [title, ...lines];

function formatResult(copied: Outcome, { names, point, table }: Found): string {
  const { rows, hasChildren, omitted, warnings, advice } = copied;
  const when =
    point.suspect === undefined ? `at ${point.says}` : `when it was dropped at ${formatCommitTime(point.suspect)}`;
  const scope = hasChildren ? ', without the rows of its child tables' : '';
  return [
    `${names.restored.sql} in the database ${names.database} has the ${rows === 1 ? 'row' : `${rows} rows`} that ${table.sql} had ${when}${scope}.`,
    'The number of rows and their checksum equal those of the original.',
    ...warnings,
    ...advice,
    ...formatSection(
      'Not restored:',
      omitted.map(({ what }) => `- ${what}`),
    ),
    ...formatSection(
      '\n-- If you keep this table, create what the list above names as missing, and paste what you need into psql:',
      listStatements(copied),
    ),
  ].join('\n');
}
