// The names and files of the repair service, which bootstrap installs on every node for the region-file key `feed`.

/**
 * Not cfha-feed-repair: administrators have written units of that name by hand, and bootstrap must neither replace nor
 * remove them.
 */
export const feedServiceName = 'cfha-feed';

export const feedServiceFiles = {
  feed: '/etc/cfha/feed-service.yaml',
  passwords: '/etc/cfha/feed-service.passwords',
  /** systemd removes the directory when the service ends. */
  state: `/run/${feedServiceName}/state.json`,
} as const;

/** The content of the state file. The times are those of the monotonic clock. */
export type FeedServiceState = {
  readonly startedMs: number;
  readonly writtenMs: number;
  /** For each feed that the service cannot check or repair: the reason. */
  readonly problems: readonly string[];
};

/** The service renews its state file and its session in the global database at this interval, also during a repair. */
export const feedHeartbeatMs = 5000;

/** A service without a heartbeat for this time counts as hung. */
export const maxFeedHeartbeatAgeMs = 30_000;
