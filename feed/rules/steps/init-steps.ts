// Decides the statements that create the feed of a region. A run that was interrupted continues when it is called again: each step leaves a
// state that the next look recognises.
import { formatConninfo } from '../../../lib/postgres/client/conninfo.ts';
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { withoutRecordsSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { formatOwnRows } from '../comparison.ts';
import { confirmsEarly, findSubscription, type GlobalFacts, type Subscription } from '../facts.ts';
import { formatNames, type Candidate } from '../findings.ts';
import { formatPublicationSql } from '../publication.ts';
import { formatIdCondition } from '../region-ids.ts';
import { createFeedRecord, formatRecordSql } from '../continuity.ts';

/** Statements for one server, each sent alone. */
export type Step = {
  readonly on: 'global' | 'region';
  readonly region: number;
  readonly summary: string;
  readonly statements: readonly string[];
  /** Statements that follow the others, also after an error. */
  readonly lastly?: readonly string[];
};

/** Marks what `cfha feed remove` may drop. */
export const creationComment = 'created by cfha feed';

/** The options of a connection by which the global server notices a failover of the region within seconds. */
export const failoverOptions = {
  // After a failover the virtual IP leads to another server, which resets the old connection at the first packet.
  ...{ connect_timeout: '5', keepalives_idle: '2', keepalives_interval: '2', keepalives_count: '5' },
  // No keepalive is sent while a packet is unacknowledged, and TCP doubles the pause before each repetition.
  tcp_user_timeout: '8000',
} as const;

export type Secrets = {
  /** The connection string with which the global server logs in at the region. */
  readonly conninfo: string;
  /** The SCRAM verifier of the role’s password. */
  readonly verifier: string;
};

export function planFeed(region: Candidate, global: GlobalFacts, secrets: Secrets): readonly Step[] {
  const existing = findSubscription(global, region.name);
  const steps =
    existing === undefined
      ? [
          ...planLogin(region, secrets),
          ...planPublication(region),
          ...planReplacement(region),
          planSubscription(region, global, secrets),
        ]
      : [...planFailoverSlot(region, existing), ...planConfirmation(existing, global), ...planKeepalives(existing)];
  return steps.map((step) => ({ ...step, region: region.number }));
}

type PlannedStep = Omit<Step, 'region'>;

/** Deletes the rows of the region in the global database. As in replication itself, neither triggers nor foreign keys act. */
export function planReplacement({ merge, number, tables }: Candidate): readonly PlannedStep[] {
  if (merge.occupied.length === 0) return [];
  const deletions = tables
    .filter(({ name }) => merge.occupied.includes(name))
    .map((table) => `delete from ${formatOwnRows(table)} where ${formatIdCondition(number)}`);
  return [
    {
      on: 'global',
      summary: `delete the rows of region ${number} in the global database: ${formatNames(merge.occupied)}`,
      statements: ['begin', 'set local session_replication_role = replica', ...deletions, 'commit'],
    },
  ];
}

function planLogin({ facts, login, number }: Candidate, { verifier }: Secrets): readonly PlannedStep[] {
  if (facts.login !== undefined) return [];
  const role = quoteIdentifier(login);
  return [
    {
      on: 'region',
      summary: `create the role ${login} in region ${number}`,
      statements: [
        withoutRecordsSql,
        'begin',
        `create role ${role} login replication password ${quoteLiteral(verifier)}`,
        `comment on role ${role} is ${quoteLiteral(creationComment)}`,
        'commit',
      ],
    },
  ];
}

/** Creates the publication if it is missing, and lets the global server read its tables for the initial copy. */
function planPublication(region: Candidate): readonly PlannedStep[] {
  const { facts, tables, publication, filters, login, user, number } = region;
  const names = tables.map(({ name }) => name);
  const isNew = facts.publication === undefined;
  const creation = [
    formatPublicationSql(publication, names, filters),
    `comment on publication ${quoteIdentifier(publication)} is ${quoteLiteral(creationComment)}`,
  ];
  const list = names.map((name) => `public.${quoteIdentifier(name)}`).join(', ');
  const grants = [`grant select on ${list} to ${quoteIdentifier(login)}`];
  const statements = [...(isNew ? creation : []), ...(login === user ? [] : grants)];
  if (statements.length === 0) return [];
  const summary = isNew
    ? `create the publication ${publication} in region ${number} with ${names.length} tables`
    : `let the role ${login} read the ${names.length} tables of the publication ${publication} in region ${number}`;
  return [{ on: 'region', summary, statements: ['begin', ...statements, 'commit'] }];
}

/**
 * By default PostgreSQL confirms a change to the region when the global server itself has it. After a failover of the global database the
 * region would not send it again. https://www.postgresql.org/docs/current/sql-createsubscription.html
 */
const confirmedByStandbys = "synchronous_commit = 'on'";

type SubscriptionOptions = { readonly conninfo: string; readonly options?: readonly string[] };

/** Returns the statement that creates a subscription and its slot. PostgreSQL creates both or neither. */
export function formatSubscriptionSql(
  { name, publication, facts }: Candidate,
  global: GlobalFacts,
  { conninfo, options = [] }: SubscriptionOptions,
): string {
  const all = [
    ...options,
    ...(Math.min(facts.version, global.version) >= 170000 ? ['failover = true'] : []),
    ...(global.standbys === 'none' ? [] : [confirmedByStandbys]),
  ];
  const suffix = all.length === 0 ? '' : ` with (${all.join(', ')})`;
  return `create subscription ${quoteIdentifier(name)} connection ${quoteLiteral(conninfo)} publication ${quoteIdentifier(publication)}${suffix}`;
}

function planSubscription(region: Candidate, global: GlobalFacts, secrets: Secrets): PlannedStep {
  return {
    on: 'global',
    summary: `create the subscription ${region.name} in the global database, which copies all rows of region ${region.number}`,
    statements: [withoutRecordsSql, formatSubscriptionSql(region, global, secrets)],
  };
}

/** Returns the step that records where a feed begins; none if its subscription has a record. */
export function planFirstRecord({ name, number, facts }: Candidate, global: GlobalFacts): readonly Step[] {
  if (findSubscription(global, name)?.record !== undefined) return [];
  const summary = `record the timeline of region ${number} in the comment on the subscription ${name}`;
  return [
    { on: 'global', region: number, summary, statements: [formatRecordSql(name, createFeedRecord(facts, global))] },
  ];
}

/**
 * Takes an existing subscription over without a new copy. From PostgreSQL 17 on, its slot must be marked to survive a failover. PostgreSQL
 * marks it only while the subscription is disabled, and not in a transaction.
 */
function planFailoverSlot({ facts, number }: Candidate, existing: Subscription): readonly PlannedStep[] {
  if (existing.failover !== false || facts.version < 170000) return [];
  const name = quoteIdentifier(existing.name);
  return [
    {
      on: 'global',
      summary: `mark the slot of ${existing.name} in region ${number}, so that its standbys get it (failover = true)`,
      statements: [`alter subscription ${name} disable`, `alter subscription ${name} set (failover = true)`],
      lastly: [`alter subscription ${name} enable`],
    },
  ];
}

function planConfirmation({ name, synchronousCommit }: Subscription, global: GlobalFacts): readonly PlannedStep[] {
  if (global.standbys === 'none' || !confirmsEarly(synchronousCommit)) return [];
  return [
    {
      on: 'global',
      summary: `let ${name} confirm a change only when the standbys of the global database have it (${confirmedByStandbys})`,
      statements: [`alter subscription ${quoteIdentifier(name)} set (${confirmedByStandbys})`],
    },
  ];
}

/** The server appends the options, so the password in the connection string does not leave it. */
function planKeepalives({ name, lacksKeepalives }: Subscription): readonly PlannedStep[] {
  if (!lacksKeepalives) return [];
  const block = `begin execute (select format('alter subscription %I connection %L', subname, subconninfo || ${quoteLiteral(` ${formatConninfo(failoverOptions)}`)})
 from pg_subscription where subname = ${quoteLiteral(name)} and subdbid = (select oid from pg_database where datname = current_database())); end`;
  const summary = `add keepalives to the connection of ${name}, so that it follows a failover within seconds`;
  return [{ on: 'global', summary, statements: [withoutRecordsSql, `do ${quoteLiteral(block)}`] }];
}
