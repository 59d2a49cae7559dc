// Queries the local PostgreSQL server for `cfha status`.
import type { ActionContext } from '../../agent/context.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { QueryResult, Row } from '../../lib/postgres/client/session.ts';
import {
  addArchiveStall,
  archiveStallQuery,
  healthStateSql,
  readHealthState,
  type HealthState,
} from '../../lib/postgres/server/health-state.ts';
import { findServerWarnings } from '../../lib/postgres/server/warnings.ts';
import type { Warning } from '../../meta/status-problems.ts';
import { queryInContext } from '../local-query.ts';
import { localReplicationSql, parseLocalReplication, type LocalReplication } from '../status/local-server.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';

/** What the PostgreSQL server of this node reports for `cfha status`. */
export type OwnServer = {
  /** Undefined if the server does not answer. */
  readonly local: LocalReplication | undefined;
  readonly state: HealthState | undefined;
  readonly warnings: readonly Warning[];
  /**
   * The settings of the region file that another file overrides; undefined if the database role is not allowed to read pg_file_settings.
   */
  readonly drift: readonly string[] | undefined;
  readonly isHung: boolean;
};

/** The maximum number of warnings. A limit is needed because the server can report any number of slots and standbys. */
const maxWarnings = 20;

// Selects the settings from cfha.conf, which bootstrap writes, that a later configuration file overrides. The query ignores the agent's own
// files, which override settings on purpose. Only a superuser can run this query. The query is the last one of its session, so that its
// failure cancels no other query.
const driftSql = `with lines as materialized (select lower(name) as name, setting, sourcefile, seqno from pg_file_settings)
 select coalesce(string_agg(distinct name, ' '), '') as names from lines ours join lines later using (name)
 where ours.sourcefile like '%/cfha.conf' and later.seqno > ours.seqno and later.setting <> ours.setting
 and later.sourcefile !~ '/(recovery|rep_mode|logical_wait)[.]conf$'`;

export async function readOwnServer(context: ActionContext): Promise<OwnServer> {
  const { node, parameters } = context.call;
  const statements = [localReplicationSql, healthStateSql, ...(parameters.monitor_user === '' ? [driftSql] : [])];
  // cfha's sessions normally turn default_transaction_read_only off. This session does not, so that the query reports the server's value.
  // The exception is a login as the agent's `monitor_user`. That role might be read-only on purpose, and would make a writable primary look
  // read-only.
  const settings = parameters.monitor_user === '' ? { default_transaction_read_only: undefined } : {};
  const answers = await queryInContext(context, statements, settings);
  const state = await addStall(context, parseFirstRow(answers[1], readHealthState));
  const drift = parseFirstRow(answers[2], (row) => String(row?.['names']).split(' ').filter(Boolean));
  return {
    local: parseFirstRow(answers[0], parseLocalReplication),
    state,
    drift,
    warnings: [
      ...(state === undefined ? [] : findServerWarnings(state, node)),
      ...findDriftWarnings(node, drift),
    ].slice(0, maxWarnings),
    isHung: answers.some((answer) => 'failure' in answer && answer.failure.kind === 'hung'),
  };
}

async function addStall(context: ActionContext, state: HealthState | undefined): Promise<HealthState | undefined> {
  if (state?.archive.mayTestStall !== true) return state;
  const [answer] = await queryInContext(context, [archiveStallQuery]);
  return parseFirstRow(answer, (row) => addArchiveStall(state, row)) ?? state;
}

/** Parses the first row of a query result. Returns undefined for a failed query, and for a row with unexpected columns. */
function parseFirstRow<T>(answer: QueryResult | undefined, read: (row: Row | undefined) => T): T | undefined {
  try {
    return answer !== undefined && 'rows' in answer ? read(answer.rows[0]) : undefined;
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}

function findDriftWarnings(node: string, names: readonly string[] = []): readonly Warning[] {
  const says = `on ${node}, another file overrides settings of the region file: ${cleanLine(names.join(', '), 300)}`;
  return names.length === 0
    ? []
    : [{ code: 'SETTINGS_DRIFT', node, says, todo: 'cfha bootstrap REGION.yaml --check, which names each line' }];
}
