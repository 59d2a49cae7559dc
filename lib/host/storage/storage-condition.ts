// What the test of a server's storage can find.

/**
 * `slow`: the test write waits, but other writes complete. `stalled`: no write completes. `failed`: the test write has
 * returned an error. `idle`: no server runs, so nothing is tested.
 */
export const storageStates = ['works', 'slow', 'stalled', 'failed', 'idle'] as const;

export type StorageCondition = {
  readonly state: (typeof storageStates)[number];
  /** How long the storage has been slow or stalled; otherwise 0. */
  readonly seconds: number;
  /** The directory that waits, with the error if there is one. */
  readonly detail: string;
};

/** A write that waits for this time is reported. */
export const noticeSeconds = 4;
