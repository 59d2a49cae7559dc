// What Pacemaker's scheduler would do after the loss of the primary.

/** `node`: the primary's node is gone. `server`: only its PostgreSQL has crashed. */
export type Loss = 'node' | 'server';

export type Outcome = {
  readonly loss: Loss;
  /** The standby that the agents are assumed to elect. */
  readonly successor: string;
  /** The node with a working primary at the end; undefined if there is none. */
  readonly primary: string | undefined;
  /** The addresses of clients and standbys that are not on that node. */
  readonly strandedAddresses: readonly string[];
};

export type Forecast = { readonly outcomes: readonly Outcome[] } | { readonly failure: string };

export const isServed = ({ primary, strandedAddresses }: Outcome): boolean =>
  primary !== undefined && strandedAddresses.length === 0;
