// Counters that run out, or are lost. Every standby has the same ones, so no failover helps. Pure.
import { describeSkippedTable, isHalted } from '../../../lib/postgres/attempts/note.ts';
import { quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import type { Wraparound } from '../../facts/topics/application.ts';
import { act, type Remedy, type Warning } from '../finding.ts';
import { readApplication } from './application.ts';
import type { Servers } from './members.ts';

type Holder = NonNullable<Wraparound['holder']>;

const holders: Readonly<Record<Holder['kind'], readonly [noun: string, release: (holder: Holder) => string]>> = {
  slot: [
    'slot',
    ({ name }) =>
      `let the client of that slot catch up, or if it is retired: select pg_drop_replication_slot(${quoteLiteral(name)})`,
  ],
  prepared: [
    'prepared transaction',
    ({ name, database }) => `in the database ${database ?? ''}: commit prepared ${quoteLiteral(name)}, or roll it back`,
  ],
  session: [
    'session with the pid',
    ({ name }) => `end that transaction, if need be by select pg_terminate_backend(${name})`,
  ],
};

export function findNearWraparound(servers: Servers): readonly Warning[] {
  const { node, wraparound } = readApplication(servers) ?? {};
  if (wraparound == null) return [];
  const { database, of, percent, holder } = wraparound;
  const says = `the database ${database} has used ${percent} % of its ${of} IDs, and all writes stop before their wraparound`;
  const vacuum = 'vacuumdb --all, as the superuser';
  if (holder === null) return [{ code: 'WRAPAROUND_NEAR', says, todo: act(vacuum, node) }];
  const [noun, release] = holders[holder.kind];
  const todo = act(`${release(holder)}; then ${vacuum}`, node);
  return [{ code: 'WRAPAROUND_NEAR', says: `${says}; the ${noun} ${holder.name} keeps VACUUM from freezing`, todo }];
}

/** Returns the remedy for a failed commit, if the server is at the limit at which it refuses new transactions. */
export function findWraparoundRemedy(servers: Servers): Remedy | undefined {
  return (readApplication(servers)?.wraparound?.percent ?? 0) < 99 ? undefined : findNearWraparound(servers)[0]?.todo;
}

export function findEndingSequences(servers: Servers): readonly Warning[] {
  const { node, sequences = [] } = readApplication(servers) ?? {};
  return sequences.map(({ database, name, percent }) => ({
    code: 'SEQUENCE_ENDS',
    says: `the sequence ${name} in ${database} has used ${percent} % of its values, and inserts fail at its end`,
    todo: act(`change ${name} and its column to bigint; that rewrites and locks the table, so plan it`, node),
  }));
}

export function findSkippedTables(servers: Servers): readonly Warning[] {
  const { node, skipped = [] } = readApplication(servers) ?? {};
  return skipped.map((table) => {
    const others = isHalted(skipped.filter(({ work }) => work === table.work)) ? '; no further table is tried' : '';
    const retry =
      table.work === 'maintenance'
        ? 'systemctl stop cfha-maintenance; cfha maintain-tables; systemctl start cfha-maintenance'
        : `in the database ${table.database}: ${table.command} ${table.name}`;
    return {
      code: 'TABLE_SKIPPED',
      says: describeSkippedTable(table) + others,
      todo: act(`repair the cause, if the log of PostgreSQL blames that statement; then ${retry}`, node),
    };
  });
}
