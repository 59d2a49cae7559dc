// Decides which table on the restored server is the wanted one. An ambiguous name is refused, with the options that
// choose each candidate.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { formatLsn } from '../../../lib/postgres/wal/lsn.ts';
import type { TableNames, TableOids } from '../names.ts';
import type { Point } from '../points.ts';
import { formatCommitTime, type CommitPlace } from '../search/commit-record.ts';
import type { Suspect } from '../search/drop-filter.ts';
import { findByName, findByOids, type Candidate, type Lookup } from './candidates.ts';

/** Returns undefined if the data at that point lack the wanted table. `oids`: the administrator's own choice. */
export async function chooseTable(
  lookup: Lookup,
  point: Point,
  oids: TableOids | undefined,
): Promise<Candidate | undefined> {
  if (oids !== undefined) return (await findByOids(lookup, oids.databaseOid, [oids.oid]))[0];
  const tables = await findByName(lookup);
  if (point.suspect !== undefined) return chooseDropped(lookup, tables, point.suspect);
  if (isUnambiguous(tables)) return tables[0];
  const choices = tables.map(
    (table) => `${formatOidOption(table)}  ${describeTable(table)}, as they were called at ${point.says}`,
  );
  return refuseWithChoices(lookup.job, describeReplacement(lookup.names), choices);
}

const isUnambiguous = (tables: readonly Candidate[]): boolean =>
  tables.length <= 1 && !tables.some(({ isElsewhere }) => isElsewhere);

async function chooseDropped(
  lookup: Lookup,
  tables: readonly Candidate[],
  suspect: Suspect,
): Promise<Candidate | undefined> {
  const { job, names } = lookup;
  const { databaseOid } = names.keys;
  const findDrop = (table: Candidate): CommitPlace | undefined =>
    table.databaseOid === databaseOid ? suspect.drops.get(table.oid) : undefined;
  const refuse = (problem: string, candidates: readonly Candidate[]): never =>
    refuseWithChoices(job, problem, [
      ...candidates.flatMap((table) => listChoices(table, suspect, findDrop(table))),
      formatEarlierChoice(suspect),
    ]);
  if (tables.length === 0 && suspect.renames) {
    const renamed = await findByOids(lookup, databaseOid, suspect.dropped);
    if (renamed.length > 0)
      refuse(`one transaction may have renamed a table to ${names.original.sql}, and dropped it`, renamed);
  }
  const gone = tables.filter((table) => findDrop(table) !== undefined);
  if (!isUnambiguous(gone)) refuse(describeReplacement(names), tables);
  if (gone.some(({ oid }) => !suspect.dropped.includes(oid)))
    refuse(`${names.original.sql} was renamed, and later dropped under another name`, gone);
  return gone[0];
}

function listChoices(table: Candidate, suspect: Suspect, drop: CommitPlace | undefined): readonly string[] {
  return [
    ...(drop === undefined ? [] : [formatChoice(table, drop, 'its DROP')]),
    ...(drop?.lsn === suspect.lsn ? [] : [formatChoice(table, suspect, 'the commit')]),
  ];
}

const describeReplacement = ({ original, database }: TableNames): string =>
  `${original.sql} in the database ${database} is ambiguous, because another database or schema has taken over its name`;

const describeTable = ({ sql, database }: Candidate): string => `${sql} in the database ${database}`;

const formatOidOption = ({ databaseOid, oid }: TableOids): string => `--oid ${databaseOid}/${oid}`;

/** Returns the options that restore a table as it was just before a commit, followed by their meaning. */
export const formatChoice = (table: Candidate, commit: CommitPlace, event: string): string =>
  `--to ${formatLsn(commit.lsn)} ${formatOidOption(table)}  ${describeTable(table)}, before ${event} at ${formatCommitTime(commit)}`;

export const formatEarlierChoice = (commit: CommitPlace): string =>
  `--dropped-before ${formatCommitTime(commit).replace(' ', 'T')}  an earlier table of that name, if there was one`;

export function refuseWithChoices({ progress }: Job, problem: string, choices: readonly string[]): never {
  progress('Candidates:');
  for (const choice of choices) progress(`  ${cleanLine(choice)}`);
  throw new OperationalError(
    `${problem}. Nothing was restored. Run the command again with the options of one candidate`,
  );
}

/** Returns a sentence for each way in which the table's origin differs from what the names mean now. */
export function describeOrigin(table: Candidate, { database, original, keys }: TableNames): readonly string[] {
  const isSameDatabase = table.databaseOid === keys.databaseOid;
  const isSameSchema = [undefined, table.schemaOid].includes(keys.schemaOid);
  return [
    (table.database !== database || table.sql !== original.sql) &&
      `At that time, the table was ${describeTable(table)}.`,
    !isSameDatabase && `The table’s database was not the one that is called ${database} now.`,
    isSameDatabase && !isSameSchema && `The table’s schema was not the one that is called ${original.schema} now.`,
  ].filter((sentence) => sentence !== false);
}
