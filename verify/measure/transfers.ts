// Compares the clients' record of their transfers with the ledger and the balances in the database.
import type { WriteOutcome } from './writes.ts';

export type Transfer = {
  /** Rises with the start of each transfer. */
  readonly n: number;
  readonly client: number;
  readonly accounts: readonly [number, number];
  /** What the first account pays to the second. */
  readonly amount: number;
  /** Identifies the run of the server that got the transfer. */
  readonly server: string;
  readonly outcome: WriteOutcome;
};

/** `ledger`: the numbers of the stored transfers. Each balance begins at 0. */
export type Books = { readonly ledger: readonly number[]; readonly balances: readonly number[] };

export type TransferSummary = {
  readonly acknowledged: number;
  readonly lost: number;
  /**
   * Of the lost transfers, those that were a client's last ones on the first server. Asynchronous replication may lose
   * only these.
   */
  readonly lostAtCrash: number;
  /** Stored transfers that no client has committed, or that are stored twice. */
  readonly unexpected: number;
  /** Accounts whose balance does not follow from the ledger, as after half a transfer. */
  readonly wrongBalances: number;
};

export const accountCount = 100;
export const transferClientCount = 16;

export function summarizeTransfers(transfers: readonly Transfer[], { ledger, balances }: Books): TransferSummary {
  const stored = new Set(ledger);
  const kept = transfers.filter(({ n }) => stored.has(n));
  const acknowledged = transfers.filter(({ outcome }) => outcome === 'acknowledged');
  const lost = acknowledged.filter(({ n }) => !stored.has(n));
  const isOnFirst = ({ server }: Transfer): boolean => server === acknowledged[0]?.server;
  const lastKept = new Map(kept.filter(isOnFirst).map(({ client, n }) => [client, n]));
  const expected = Array.from({ length: accountCount }, () => 0);
  for (const {
    accounts: [payer, payee],
    amount,
  } of kept) {
    expected[payer] = (expected[payer] ?? 0) - amount;
    expected[payee] = (expected[payee] ?? 0) + amount;
  }
  return {
    acknowledged: acknowledged.length,
    lost: lost.length,
    lostAtCrash: lost.filter((one) => isOnFirst(one) && one.n > (lastKept.get(one.client) ?? 0)).length,
    unexpected: ledger.length - kept.filter(({ outcome }) => outcome !== 'failed').length,
    wrongBalances: expected.filter((balance, account) => balance !== balances[account]).length,
  };
}

export function findTransferProblems(
  { lost, lostAtCrash, unexpected, wrongBalances }: TransferSummary,
  mayLose: boolean,
): readonly string[] {
  const counts = [
    [mayLose ? lost - lostAtCrash : lost, 'acknowledged transfers are lost'],
    [unexpected, 'transfers are stored without a commit, or twice'],
    [wrongBalances, 'balances do not fit the ledger: a transfer is half applied'],
  ] as const;
  return counts.filter(([count]) => count > 0).map((words) => words.join(' '));
}

export function describeTransfers(
  { acknowledged, lost, lostAtCrash, wrongBalances }: TransferSummary,
  mayLose: boolean,
): string {
  const excuse = mayLose && lostAtCrash > 0 ? ` (${lostAtCrash} at the crash, as asynchronous replication allows)` : '';
  return `transfers: ${acknowledged} acknowledged, ${lost} lost${excuse}, ${wrongBalances} wrong balances`;
}
