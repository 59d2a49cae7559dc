// Lets the replication role log in again. Until then no standby can connect, rewind or take a base backup.
import { getOwn } from '../../lib/own-property.ts';
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import type { RegionContext } from '../context.ts';
import type { Facts, ServerFacts } from '../look/facts.ts';
import { listAgentParameters } from '../../region/file/schema.ts';
import type { Command } from '../engine/goal.ts';
import { runSqlArgv } from './standby-goals.ts';

/** A base backup has two connections, and the agent's queries have one. */
const connectionsPerNode = 3;

/**
 * Returns the clauses of ALTER ROLE that the role needs on this server; none on a standby, or if the role is missing.
 */
export function listMissingLoginClauses({ spec }: RegionContext, server: ServerFacts): string[] {
  const found = server.state === 'primary' ? getOwn(server.attributes, spec.postgres.replication.user) : undefined;
  if (found === undefined) return [];
  const isLimited = found.some(
    (one) => Number(/^connections (\d+)$/.exec(one)?.[1]) < connectionsPerNode * spec.nodes.length,
  );
  return [
    ...['login', 'replication'].filter((right) => !found.includes(right)).map((right) => right.toUpperCase()),
    ...(found.includes('expires') ? ["VALID UNTIL 'infinity'"] : []),
    ...(isLimited ? ['CONNECTION LIMIT -1'] : []),
  ];
}

/** The commit must not wait for a synchronous standby, because that standby is locked out until the commit. */
export function listLoginRepairs(context: RegionContext, { hosts }: Facts): Command[] {
  const { spec } = context;
  return Object.entries(hosts).flatMap(([on, { server }]) => {
    const clauses = listMissingLoginClauses(context, server);
    if (clauses.length === 0) return [];
    const statement = `ALTER ROLE ${quoteIdentifier(spec.postgres.replication.user)} ${clauses.join(' ')}`;
    const run = runSqlArgv(context, listAgentParameters(spec)['socketdir']);
    return [{ on, summary: `run ${statement}`, run, input: `SET synchronous_commit = local;\n${statement};\n` }];
  });
}
