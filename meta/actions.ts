// The actions of the agent, with the timeouts and intervals in its metadata (seconds). The values are those of
// ClusterLabs' pgsql agent, so a configuration that sets no timeouts behaves the same with both agents.

/** One `<action>` element of the OCF metadata. Times are in seconds. */
export type AdvertisedAction = {
  readonly name: string;
  readonly timeout: number;
  readonly interval?: number;
  readonly depth?: number;
  readonly role?: 'Promoted';
};

export const advertisedActions = [
  { name: 'start', timeout: 120 },
  { name: 'stop', timeout: 120 },
  { name: 'status', timeout: 60 },
  { name: 'monitor', timeout: 30, interval: 30, depth: 0 },
  { name: 'monitor', timeout: 30, interval: 29, depth: 0, role: 'Promoted' },
  { name: 'promote', timeout: 120 },
  { name: 'demote', timeout: 120 },
  { name: 'notify', timeout: 90 },
  { name: 'meta-data', timeout: 5 },
  { name: 'validate-all', timeout: 5 },
  { name: 'methods', timeout: 5 },
] as const satisfies readonly AdvertisedAction[];

/**
 * The timeout of every operation in the manual cluster setup that Red Hat has published for CloudForms
 * (docs/internals/reference-architecture.md). cfha accepts this timeout as sufficient, although the agent's metadata
 * suggest up to 120 s.
 */
const redHatTimeoutSeconds = 60;

/**
 * Returns the shortest safe timeout of an operation in seconds; 0 for an unknown operation. A defined `role` selects
 * the primary's monitor instead of the standby's.
 */
export function findRequiredTimeoutSeconds(name: string, role: string | undefined): number {
  const fitting = advertisedActions.filter((action) => action.name === name);
  const own = fitting.find((action) => 'role' in action === (role !== undefined)) ?? fitting[0];
  return Math.min(own?.timeout ?? 0, redHatTimeoutSeconds);
}

/** The name of an action, which Pacemaker passes to the agent as its argument. */
export type ActionName = (typeof advertisedActions)[number]['name'];

/**
 * The names of all actions, without repetition, in the order of the metadata. The action `methods` prints these names.
 */
export const actionNames: readonly ActionName[] = [...new Set(advertisedActions.map((a) => a.name))];

export function isActionName(text: string): text is ActionName {
  return (actionNames as readonly string[]).includes(text);
}
