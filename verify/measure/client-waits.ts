// Puts into words how long the clients with default settings have waited in a drill.

export type ClientWait = {
  /** `query`: sends short statements. `wait`: waits for slow ones. `listen`: only receives notifications. */
  readonly kind: 'query' | 'wait' | 'listen';
  /** The longest time for which an answer was overdue. */
  readonly seconds: number;
  /** False if the client still waited at the end. */
  readonly returned: boolean;
};

export function describeClientWaits(clients: readonly ClientWait[]): string {
  if (clients.length === 0) return 'none could connect';
  const longest = Math.max(...clients.map(({ seconds }) => seconds)).toFixed(1);
  const hanging = clients.filter(({ returned }) => !returned).map(({ kind }) => kind);
  return hanging.length === 0
    ? `the last of ${clients.length} was back after ${longest} s`
    : `${hanging.length} of ${clients.length} STILL HUNG after ${longest} s (${[...new Set(hanging)].join(', ')}); see docs/build/clients.md`;
}
