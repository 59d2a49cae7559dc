// Failures under a client's load: what happened, in the client's figures and in the cluster's words.
import type { Report } from '../testbed/client/gaps.ts';
import type { FenceEntry } from '../testbed/vcenter/fence-log.ts';
import { expect, waitUntil } from '../waiting.ts';
import { primaryOf, unhealthy, type Seen } from './seen.ts';
import type { Stage } from './stage.ts';

export type Survived = Readonly<{
  before: string;
  after: string;
  client: Report;
  fenced: readonly FenceEntry[];
  seen: Seen;
}>;

/**
 * Counts the client's rows on a node. Returns undefined while the server does not answer, or the client has not made
 * its table.
 */
async function countRows(stage: Stage, node: string): Promise<number | undefined> {
  const psql = ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', 'psql', '-XAtq', '-d', 'vmdb_production'];
  const argv = [...psql, '-c', 'select count(*) from cfha_client'];
  const answer = await stage.on(node, argv, { timeoutMs: 60_000 }).catch(() => undefined);
  return answer?.code === 0 ? Number(answer.stdout) : undefined;
}

export async function untilMoreRows(stage: Stage, node: string, more: number): Promise<void> {
  const before = await waitUntil(`${node} has the client's table`, () => countRows(stage, node), 180);
  const hasMore = async () => ((await countRows(stage, node)) ?? before) >= before + more;
  await waitUntil(`${more} more rows on ${node}`, hasMore, 180);
}

/** Starts the client, does the harm to the primary, waits until the other node has taken over and serves. */
export async function survive(stage: Stage, harm: (primary: string) => Promise<unknown>): Promise<Survived> {
  const seenBefore = await stage.look();
  const before = seenBefore && primaryOf(seenBefore);
  if (before === undefined) throw new Error('there is no primary to begin with');
  const after = stage.otherThan(before);
  const startedAt = new Date().toISOString();
  const client = stage.client(300);
  try {
    await untilMoreRows(stage, before, 100);
    await harm(before);
    const seen = await waitUntil(`${after} is the primary`, () => promotedOn(stage, after), 120);
    await untilMoreRows(stage, after, 100);
    const report = await client.stop();
    const fenced = stage.testbed
      .fenceLog()
      .filter((entry) => entry.at > startedAt && entry.operation.startsWith('Power'));
    stage.say(describeReport(report, fenced));
    return { before, after, client: report, fenced, seen };
  } catch (error) {
    await client.stop().catch(() => undefined);
    throw error;
  }
}

async function promotedOn(stage: Stage, node: string): Promise<Seen | undefined> {
  const seen = await stage.look();
  return seen && primaryOf(seen) === node ? seen : undefined;
}

/** The client's and the vCenter's story in two lines. */
export function describeReport(report: Report, fenced: readonly FenceEntry[]): string {
  const { acknowledged, missing, unknown, longestGap } = report;
  const fencing = fenced.map(({ operation, vm, result, from }) => `${operation} ${vm} by ${from}: ${result}`);
  return [
    `client: ${acknowledged} rows acknowledged, ${missing} missing, ${unknown} unknown; longest gap ${longestGap.toFixed(1)} s`,
    `vCenter: ${fencing.join('; ') || 'not asked for power'}`,
  ].join('\n');
}

/** No acknowledged row is missing, but for what the mode allows. */
export function expectKept({ client }: Survived, allowed = 0): void {
  expect(client.acknowledged > 0, 'the client wrote nothing');
  expect(
    client.missing <= allowed,
    `${client.missing} acknowledged rows are missing: ${client.missingNumbers.join(' ')}`,
  );
}

/** Waits until the former primary is back as a standby, without an administrator. */
export async function untilFollows(stage: Stage, node: string): Promise<void> {
  const follows = async (): Promise<boolean> => {
    const seen = await stage.look();
    return seen !== undefined && unhealthy(seen).length === 0 && seen.promoted[0] !== node;
  };
  await waitUntil(`${node} is back as a standby, by itself`, follows, 180);
}
