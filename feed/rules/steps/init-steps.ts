// Decides the statements that create the feed of a region. After an interruption the command can be repeated, because
// the plan leaves out what already exists.
import { formatConninfo } from '../../../lib/postgres/client/conninfo.ts';
import { quoteIdentifier, quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { disableStatementLoggingSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { formatTableWithoutChildren } from '../publication.ts';
import { confirmsBeforeStandbys, findSubscription, type GlobalFacts, type Subscription } from '../facts.ts';
import { formatNames, type InspectedRegion } from '../findings/finding.ts';
import { findOwnRows } from '../rows/ownership.ts';
import { createFeedRecord, formatFeedCommentSql } from '../continuity.ts';
import { planPublication } from './publication-steps.ts';
import { creationComment } from '../../../meta/feed/marks.ts';

/** A group of statements for one server. Each statement is sent as a separate query. */
export type Step = {
  readonly on: 'global' | 'region';
  readonly region: number;
  readonly summary: string;
  readonly statements: readonly string[];
  /** Statements that run after `statements`, even after an error. */
  readonly lastly?: readonly string[];
};

export type LoginSecrets = {
  /** The connection string with which the global server logs in at the region. */
  readonly conninfo: string;
  /** The SCRAM verifier of the role’s password. */
  readonly verifier: string;
};

/**
 * Returns the steps that create a region's feed. For an existing subscription, returns the steps that add the options
 * for failovers.
 */
export function planFeedSetup(region: InspectedRegion, global: GlobalFacts, secrets: LoginSecrets): readonly Step[] {
  const existing = findSubscription(global, region.name);
  const steps =
    existing === undefined
      ? [
          ...planRoleCreation(region, secrets),
          ...planPublication(region),
          ...planRegionRowDeletion(region, global),
          planSubscription(region, global, secrets),
        ]
      : [
          ...planFailoverSlot(region, existing),
          ...planSynchronousCommit(existing, global),
          ...planConnectionOptions(region),
        ];
  return steps.map((step) => ({ ...step, region: region.number }));
}

export type StepWithoutRegion = Omit<Step, 'region'>;

/**
 * Returns the step that deletes the region's rows in the global database. As in logical replication, triggers do not
 * fire and foreign keys are not checked.
 */
export function planRegionRowDeletion(region: InspectedRegion, global: GlobalFacts): readonly StepWithoutRegion[] {
  const { merge, number } = region;
  if (merge.occupied.length === 0) return [];
  const deletions = global.tables
    .filter(({ name }) => merge.occupied.includes(name))
    .map(
      (table) =>
        `delete from ${formatTableWithoutChildren(table)} where ${findOwnRows(region, table, global) ?? 'false'}`,
    );
  return [
    {
      on: 'global',
      summary: `delete the rows of region ${number} in the global database: ${formatNames(merge.occupied)}`,
      statements: ['begin', 'set local session_replication_role = replica', ...deletions, 'commit'],
    },
  ];
}

function planRoleCreation(
  { facts, login, number }: InspectedRegion,
  { verifier }: LoginSecrets,
): readonly StepWithoutRegion[] {
  if (facts.login !== undefined) return [];
  const role = quoteIdentifier(login);
  return [
    {
      on: 'region',
      summary: `create the role ${login} in region ${number}`,
      statements: [
        disableStatementLoggingSql,
        'begin',
        `create role ${role} login replication password ${quoteLiteral(verifier)}`,
        `comment on role ${role} is ${quoteLiteral(creationComment)}`,
        'commit',
      ],
    },
  ];
}

/**
 * The subscription option that makes the apply worker wait for synchronous standbys. Without this option, the global
 * server confirms a change to the region before the global standbys have that change. After a failover of the global
 * database, the region would not send the change again.
 * https://www.postgresql.org/docs/current/sql-createsubscription.html
 */
const synchronousCommitOption = "synchronous_commit = 'on'";

type SubscriptionOptions = { readonly conninfo: string; readonly options?: readonly string[] };

/** Returns the statement that creates a subscription and its slot. PostgreSQL creates both or neither. */
export function formatSubscriptionSql(
  { name, publication, facts }: InspectedRegion,
  global: GlobalFacts,
  { conninfo, options = [] }: SubscriptionOptions,
): string {
  const all = [
    ...options,
    ...(Math.min(facts.version, global.version) >= 170000 ? ['failover = true'] : []),
    ...(global.standbys === 'none' ? [] : [synchronousCommitOption]),
  ];
  const suffix = all.length === 0 ? '' : ` with (${all.join(', ')})`;
  return `create subscription ${quoteIdentifier(name)} connection ${quoteLiteral(conninfo)} publication ${quoteIdentifier(publication)}${suffix}`;
}

function planSubscription(region: InspectedRegion, global: GlobalFacts, secrets: LoginSecrets): StepWithoutRegion {
  return {
    on: 'global',
    summary: `create the subscription ${region.name} in the global database, which copies all rows of region ${region.number}`,
    statements: [disableStatementLoggingSql, formatSubscriptionSql(region, global, secrets)],
  };
}

/**
 * Returns the step that stores the region's system identifier and timeline in the subscription's SQL comment; no step
 * if they are stored already.
 */
export function planTimelineComment({ name, number, facts }: InspectedRegion, global: GlobalFacts): readonly Step[] {
  if (findSubscription(global, name)?.record !== undefined) return [];
  const summary = `record the timeline of region ${number} in the comment on the subscription ${name}`;
  return [
    {
      on: 'global',
      region: number,
      summary,
      statements: [formatFeedCommentSql(name, createFeedRecord(facts, global))],
    },
  ];
}

/**
 * Returns the step that sets `failover = true` on an existing subscription, without copying the tables again. From
 * PostgreSQL 17 on, a slot needs this option to survive a failover. PostgreSQL sets the option only while the
 * subscription is disabled, and not in a transaction.
 */
function planFailoverSlot({ facts, number }: InspectedRegion, existing: Subscription): readonly StepWithoutRegion[] {
  if (existing.failover !== false || facts.version < 170000) return [];
  const name = quoteIdentifier(existing.name);
  return [
    {
      on: 'global',
      summary: `synchronise the slot of ${existing.name} to the standbys of region ${number} (failover = true)`,
      statements: [`alter subscription ${name} disable`, `alter subscription ${name} set (failover = true)`],
      lastly: [`alter subscription ${name} enable`],
    },
  ];
}

function planSynchronousCommit(
  { name, synchronousCommit }: Subscription,
  global: GlobalFacts,
): readonly StepWithoutRegion[] {
  if (global.standbys === 'none' || !confirmsBeforeStandbys(synchronousCommit)) return [];
  return [
    {
      on: 'global',
      summary: `let ${name} confirm a change only when the standbys of the global database have it (${synchronousCommitOption})`,
      statements: [`alter subscription ${quoteIdentifier(name)} set (${synchronousCommitOption})`],
    },
  ];
}

/**
 * Returns the step that adds the missing options to a subscription's connection string. PostgreSQL itself appends the
 * options, so the password never leaves the server.
 */
function planConnectionOptions({ name, setup: { missingOptions } }: InspectedRegion): readonly StepWithoutRegion[] {
  const keys = Object.keys(missingOptions);
  if (keys.length === 0) return [];
  const block = `begin execute (select format('alter subscription %I connection %L', subname, subconninfo || ${quoteLiteral(` ${formatConninfo(missingOptions)}`)})
 from pg_subscription where subname = ${quoteLiteral(name)} and subdbid = (select oid from pg_database where datname = current_database())); end`;
  const summary = `add ${keys.join(', ')} to the connection of ${name}`;
  return [{ on: 'global', summary, statements: [disableStatementLoggingSql, `do ${quoteLiteral(block)}`] }];
}
