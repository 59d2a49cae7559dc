// The guarantees and the limits of a pair without witnesses. `cfha sites status` prints these texts.

export type PairPromises = { readonly promised: readonly string[]; readonly notPromised: readonly string[] };

const automaticFailoverPromises: PairPromises = {
  promised: [
    'the second site takes over when the first site gives no sign of life, and the loss is within failover.max_loss',
    'when two primaries reach each other, the one with the older timeline stops',
  ],
  notPromised: [
    'one primary: two primaries are possible while the link is cut, and the writes of one are then lost',
    'the last commits before a takeover',
  ],
};

const manualFailoverPromises: PairPromises = {
  promised: [
    'at most one site accepts clients, if the other site was really off at each cfha sites confirm-off',
    'a site that was confirmed off accepts no clients when it returns',
  ],
  notPromised: [
    'a takeover without an administrator',
    'a primary that accepts clients after a restart while the other site is down: run cfha sites confirm-off',
    'the last commits before a takeover',
  ],
};

/** Returns the promises of a pair without witnesses. `needsConfirmation`: whether `failover.automatic` is false. */
export const listPairPromises = (needsConfirmation: boolean): PairPromises =>
  needsConfirmation ? manualFailoverPromises : automaticFailoverPromises;

export const formatPairPromises = (promises: PairPromises | undefined): readonly string[] => [
  ...(promises?.promised ?? []).map((text) => `promised   ${text}`),
  ...(promises?.notPromised ?? []).map((text) => `not promised   ${text}`),
];
