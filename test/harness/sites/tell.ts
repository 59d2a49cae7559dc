// The functions that the cases share.
import { sleep } from '../testbed/processes.ts';
import { expect, staysWhile, untilFits, waitUntil } from '../waiting.ts';
import { statusOf, untilServing, untilStandby, type Pair, type SiteNode } from './pair.ts';

/** Runs a command of `cfha sites` by the name that every release knows. */
export async function cfha(pair: Pair, node: SiteNode, ...args: readonly string[]): Promise<string> {
  return pair.sh(node, `cfha global ${args.join(' ')} 2>&1`, { timeoutMs: 180_000 });
}

/** Runs a command that a pair shares with a region, without a file. */
export const operate = (pair: Pair, node: SiteNode, line: string): Promise<string> =>
  pair.sh(node, `cfha ${line} 2>&1`, { timeoutMs: 180_000 });

/** Returns the status. The mirror of these pairs is filled only on demand, so they may have a warning, and exit with 3. */
export async function untilProtected(pair: Pair, node: string): Promise<string> {
  const readStatus = () => pair.on(node, ['cfha', 'status']);
  const isProtected = ({ code, stdout }: Awaited<ReturnType<typeof readStatus>>) =>
    code === 0 || /^Writable: +yes[^]*^Failover works: +yes/m.test(stdout);
  return (await untilFits(`${node} reports that a failover works`, readStatus, isProtected)).stdout;
}

/** The first site becomes a standby, and then the primary again. */
export async function failBack(pair: Pair): Promise<void> {
  // The site may run the last release, so these functions call its end of the relay. That one lacks the option.
  const isReleased = (await pair.sh('db1', 'cfha --version')).startsWith('cfha 1.3.0 ');
  pair.say(await cfha(pair, 'db1', isReleased ? 'rejoin --yes' : 'rejoin --accept-loss --yes'));
  await untilStandby(pair, 'db1');
  await backToFirst(pair);
}

export async function backToFirst(pair: Pair): Promise<void> {
  pair.say(await cfha(pair, 'db1', 'switchover --yes'));
  await untilServing(pair, 'db1');
  await untilStandby(pair, 'db2');
}

/** This restarts both servers. */
export async function thereAndBack(pair: Pair): Promise<void> {
  pair.say(await cfha(pair, 'db2', 'switchover --yes'));
  await untilServing(pair, 'db2');
  await untilStandby(pair, 'db1');
  await backToFirst(pair);
}

export const serverStopped = (pair: Pair, node: SiteNode) =>
  waitUntil(`${node} has stopped by itself`, async () => (await statusOf(pair, node))?.here.server === 'stopped', 30);

/**
 * Waits until the job `check-start` of this boot has left a replaced primary stopped. Throws if anything has started
 * it.
 */
export async function untilBootCheckRefuses(pair: Pair, node: SiteNode): Promise<void> {
  const readTime = async (unit: string, event: string) =>
    Number(await pair.sh(node, `systemctl show -p ${event}TimestampMonotonic --value ${unit}`));
  await waitUntil(
    'check-start has ended',
    async () => (await readTime('cfha-global-check-start', 'ExecMainExit')) > 0,
    90,
  );
  expect((await readTime(pair.service, 'InactiveExit')) === 0, `PostgreSQL has started on ${node}`);
}

export const stopServer = (pair: Pair, node: SiteNode) => pair.sh(node, `systemctl stop ${pair.service}`);

/** Everything that listens stays as it is, and nothing answers any more. */
export const freeze = (pair: Pair, node: SiteNode) => pair.sh(node, 'pkill -STOP -u postgres postgres');
export const thaw = (pair: Pair, node: SiteNode) => pair.sh(node, 'pkill -CONT -u postgres postgres || true');

/**
 * Only the line between the sites: what is sent is lost, or (`unreachable`) the router before it says that there is no
 * way.
 */
export const cutLine = (
  pair: Pair,
  { node, to, how = 'drop' }: { node: string; to: string; how?: 'drop' | 'unreachable' },
) => {
  const out = how === 'drop' ? 'drop' : 'reject with icmp host-unreachable';
  return pair.sh(
    node,
    `nft -f - <<'E'
table ip cut {
  chain in { type filter hook input priority -100; ip saddr ${to} ${out}; }
  chain out { type filter hook output priority -100; ip daddr ${to} ip protocol icmp accept; ip daddr ${to} ${out}; }
}
E`,
  );
};
export const mendLine = (pair: Pair, node: string) => pair.sh(node, 'nft delete table ip cut');

/**
 * Whether a site accepts clients. On a slow machine, the status or its query can time out, so the test tries up to
 * three times.
 */
export const serves = (pair: Pair, node: SiteNode) => async (): Promise<boolean> => {
  for (let attempt = 1; attempt <= 3; attempt++) {
    const status = await statusOf(pair, node);
    if (status?.writable === 'here') return true;
    pair.say(`${node}: ${status === undefined ? 'no status' : JSON.stringify(status.here)}`);
    if (status !== undefined && status.here.server !== 'hung') break;
  }
  return false;
};

/**
 * Cuts the line between the sites for that time. The first site continues to serve, and then the second follows it
 * again.
 */
export async function servesWhileCut(pair: Pair, at: { node: string; to: string }, ms: number): Promise<void> {
  await cutLine(pair, at);
  await staysWhile('the first site continues to serve', serves(pair, 'db1'), () => sleep(ms));
  await mendLine(pair, at.node);
  await untilStandby(pair, 'db2');
}

type Refusal = Readonly<{ node: string; call: string; code: number; says: string }>;

/** A call that must not come to anything, for the reason that it says. */
export async function isRefused(pair: Pair, { node, call, code, says }: Refusal): Promise<void> {
  const found = await pair.on(node, ['sh', '-c', `cd /; ${call}`], { timeoutMs: 120_000 });
  const said = `${found.stdout}\n${found.stderr}`.trim();
  expect(found.code === code && said.includes(says), `${node}: ${call}: exit code ${found.code}: ${said}`);
  pair.say(`   ${said.split('\n').find((line) => line.includes(says)) ?? ''}`);
}
