// cfha feed skip: shows the transaction at which a feed is stopped, and makes the feed continue after that transaction.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import type { FeedFile } from '../file/feed-file.ts';
import type { Login } from '../look/connections.ts';
import { buildGlobalLogin, buildRegionLogin, readFeedFacts } from '../look/feed-facts.ts';
import { readAppliedPosition, readNextTransaction, type Transaction } from '../look/next-transaction.ts';
import { planSkip } from '../rules/steps/change-steps.ts';
import { findSubscription, type Subscription } from '../rules/facts.ts';
import type { Step } from '../rules/steps/init-steps.ts';
import { changeFeed, proposeSteps, type CommandIo, type FeedChangeOptions, type PlanContext } from './feed-command.ts';
import type { Proposal } from '../../lib/command/change.ts';
import { withAttendedSession } from './waiting/attended-session.ts';

export function feedSkipCommand(options: FeedChangeOptions, terminal: Terminal): Promise<number> {
  return changeFeed(options, terminal, planSkips);
}

async function planSkips(file: FeedFile, io: CommandIo): Promise<Proposal> {
  const { global, candidates, readErrors } = await readFeedFacts(file, []);
  const [problem] = Object.values(readErrors);
  if (problem !== undefined) return { refused: problem };
  const steps: Step[] = [];
  const transactions = new Map<number, Transaction>();
  for (const region of file.spec.regions) {
    const candidate = candidates.find(({ number }) => number === region.number);
    const subscription = candidate && findSubscription(global, candidate.name);
    if (subscription === undefined) return { refused: `region ${region.number} has no feed: run cfha feed init` };
    // Only a superuser or a role with the REPLICATION attribute is allowed to read changes from a slot.
    const user = candidate?.facts.may.createLogin === true ? region.user : file.spec.login.user;
    const login = { ...buildRegionLogin(file, region), user };
    const transaction = await findStoppingTransaction({ file, io }, login, subscription);
    if (transaction === undefined) continue;
    transactions.set(region.number, transaction);
    steps.push(...planSkip(region.number, subscription, transaction.end));
  }
  const printFacts = () => transactions.forEach((transaction, region) => reportTransaction(region, transaction, io));
  return proposeSteps(steps, { file, io, printFacts });
}

/**
 * A feed counts as stopped if it has not applied its next transaction within this time, in ms. PostgreSQL retries a
 * failed transaction every 5 seconds.
 */
const maxApplyWaitMs = 15_000;
const pollIntervalMs = 500;

/**
 * Returns the transaction at which the feed is stopped; undefined if the feed is not stopped. `login`: the login at the
 * region.
 */
async function findStoppingTransaction(
  { file, io }: PlanContext,
  login: Login,
  { name, slot, isEnabled, publications }: Subscription,
): Promise<Transaction | undefined> {
  return withAttendedSession(buildGlobalLogin(file), io, async (global) => {
    const applied = await readAppliedPosition(global, name);
    const place = { slot: slot ?? name, publication: publications[0] ?? '', applied };
    const transaction = await withAttendedSession(login, io, (session) => readNextTransaction(session, place));
    if (transaction === undefined || !isEnabled) return transaction;
    io.err(`${login.label}: waiting up to ${maxApplyWaitMs / 1000} s for the feed to apply its next transaction\n`);
    const deadline = monotonicMs() + maxApplyWaitMs;
    while (monotonicMs() < deadline) {
      if ((await readAppliedPosition(global, name)) !== applied) return undefined;
      await sleep(pollIntervalMs);
    }
    return transaction;
  });
}

const maxPrintedChanges = 20;

function reportTransaction(region: number, { end, size, changes }: Transaction, { report }: CommandIo): void {
  const lines = changes
    .slice(0, maxPrintedChanges)
    .map(({ kind, table, id }) => `  ${kind} ${table}${id === undefined ? '' : ` ${id}`}`);
  const more = size > lines.length ? [`  and ${size - lines.length} more`] : [];
  const text = [`region ${region}: the feed is stopped at a transaction with ${size} changes:`, ...lines, ...more];
  report('transaction', { region, end, size, changes }, text.join('\n'));
}
