// The names by which Pacemaker calls a resource agent for PostgreSQL, and those of its files. A full name has the form
// `ocf:PROVIDER:TYPE`.

/** The name with which cfha configures its agent. */
export const ownAgent = { provider: 'custom', type: 'cfpgsql' } as const;

/**
 * The second name of the same agent. ClusterLabs' agent has the same type, so only the provider tells the two agents
 * apart.
 */
export const agentAlias = { provider: 'cfha', type: 'pgsql' } as const;

export type AgentName = { readonly provider: string; readonly type: string };

export function formatAgentName({ provider, type }: AgentName): string {
  return `ocf:${provider}:${type}`;
}

/** Returns true if the full name is one of the two names of cfha's agent. */
export function isOwnAgent(agent: string | undefined): boolean {
  return agent === formatAgentName(ownAgent) || agent === formatAgentName(agentAlias);
}

/** Returns true for cfha's agent and for the pgsql agent, with any provider. */
export function isPostgresAgent(agent: string | undefined): boolean {
  return /(^|:)(cf)?pgsql$/.test(agent ?? '');
}

/**
 * Matches the path of a configuration file that the agent writes and reloads. JavaScript and PostgreSQL read this
 * pattern alike.
 */
export const agentFilePattern = '/(recovery|rep_mode|logical_wait)[.]conf$';
