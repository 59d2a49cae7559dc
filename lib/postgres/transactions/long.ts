// Names the long transactions in the plan of a command that stops the primary, and waits for them.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../host/clock.ts';
import { cleanLine } from '../../host/foreign-text.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { watchTransactions, type AskPrimary, type OpenTransaction } from './open.ts';

/** `--wait-for-transactions`, in seconds. */
export type TransactionOptions = { readonly waitForTransactions?: number | undefined };

/** A plan names the transactions of this age. */
const longSeconds = 2;
/** A transaction that begins during the wait counts from this age. With less, a busy server would never be ready. */
const latecomerSeconds = 10;
const pollMs = 500;
const reportMs = 5000;
const maxNamed = 5;

export type TransactionNotes = {
  readonly warnings?: readonly string[];
  readonly transactions?: readonly OpenTransaction[];
};

/** Returns the keys for a plan. They change by the second, so they must be no part of the plan's identity. */
export async function noteLongTransactions(
  ask: AskPrimary,
  { waitForTransactions: limit }: TransactionOptions,
): Promise<TransactionNotes> {
  try {
    const transactions = await findLongTransactions(ask);
    if (transactions.length === 0) return { transactions };
    const warning =
      limit === undefined
        ? `Long transactions that would be aborted: ${formatTransactions(transactions)}. To let them end, add --wait-for-transactions 10min`
        : `Long transactions that get up to ${limit} s to end: ${formatTransactions(transactions)}`;
    return { transactions, warnings: [warning] };
  } catch (error) {
    return { warnings: [`Warning: ${describeFailure(error)}`] };
  }
}

/** A transaction of unknown age is watched until it has ended or is long. */
async function findLongTransactions(ask: AskPrimary): Promise<readonly OpenTransaction[]> {
  const list = watchTransactions(ask);
  let open = await list();
  const hidden = new Set(open.filter(({ state }) => state === null).map(({ id }) => id));
  while (open.some(({ id, seconds }) => hidden.has(id) && seconds < longSeconds)) open = await sleep(pollMs).then(list);
  return open.filter(({ seconds }) => seconds >= longSeconds);
}

type Waiting = TransactionOptions & { readonly report: (line: string) => void; readonly stopping?: () => boolean };
type Refusal = { readonly refused: string; readonly todo: string };

/**
 * Returns a function that waits for the transactions that are open at its first call, and for later ones that have
 * become long. All calls share one limit, after which they refuse. The wait changes nothing, and ends without a refusal
 * once `stopping` is true.
 */
export function createTransactionWait(
  ask: AskPrimary,
  { waitForTransactions: limit, report, stopping = () => false }: Waiting,
): () => Promise<Refusal | undefined> {
  if (limit === undefined) return () => Promise.resolve(undefined);
  const list = watchAwaitedTransactions(ask);
  const endMs = monotonicMs() + limit * 1000;
  const wait = async (): Promise<Refusal | undefined> => {
    for (let reportedMs = -Infinity; !stopping(); await sleep(pollMs)) {
      const open = await list();
      if (open.length === 0) break;
      const left = Math.ceil((endMs - monotonicMs()) / 1000);
      if (left <= 0)
        return {
          refused: `transactions have not ended within ${limit} s: ${formatTransactions(open)}`,
          todo: 'wait longer; or abort them by leaving out --wait-for-transactions',
        };
      if (monotonicMs() - reportedMs < reportMs) continue;
      reportedMs = monotonicMs();
      report(`clients continue while transactions end (${left} s at most): ${formatTransactions(open)}`);
    }
    return undefined;
  };
  return () =>
    wait().catch((error: unknown) => ({
      refused: describeFailure(error),
      todo: 'repair the cause, or leave out --wait-for-transactions',
    }));
}

function watchAwaitedTransactions(ask: AskPrimary): () => Promise<readonly OpenTransaction[]> {
  const list = watchTransactions(ask);
  let first: ReadonlySet<string> | undefined;
  return async () => {
    const open = await list();
    first ??= new Set(open.map(({ id }) => id));
    return open.filter(({ id, seconds }) => first?.has(id) === true || seconds >= latecomerSeconds);
  };
}

function describeFailure(error: unknown): string {
  if (!(error instanceof OperationalError)) throw error;
  return `the transactions of the primary cannot be listed: ${cleanLine(error.message)}`;
}

function formatTransactions(all: readonly OpenTransaction[]): string {
  const named = all.slice(0, maxNamed).map(({ pid, user, database, application, state, seconds }) => {
    const age = state === null ? `at least ${seconds} s` : `${seconds} s, ${state}`;
    return cleanLine(`pid ${pid} (${[`${user} in ${database}`, application, age].filter(Boolean).join(', ')})`);
  });
  return [...named, ...(all.length > maxNamed ? [`and ${all.length - maxNamed} more`] : [])].join(', ');
}
