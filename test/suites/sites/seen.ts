// Two gates open at once: seen from a network of each site's own, so that a site that is cut off is seen as well.
import type { ChildProcess } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { sites, type Pair, type SiteNode } from '../../harness/sites/pair.ts';

/**
 * Connects again and again from a namespace of the site, every 20 ms, and prints when it could: one line a stretch. The
 * two socket options replace the last packet of the handshake with a reset. Otherwise PostgreSQL would fork for each
 * probe, and on a busy machine its listen queue would overflow.
 */
const probe = `
import socket, struct, sys, time, select
address = sys.argv[1]
started = None
last = None
def say():
    global started
    if started is not None:
        print(f"{started:.3f} {last:.3f}", flush=True)
    started = None
while True:
    at = time.time()
    s = socket.socket()
    s.settimeout(0.05)
    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 1)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    try:
        s.connect((address, 5432))
        if started is None:
            started = at
            # A loss of power would hide this stretch.
            print(f"{at:.3f} {at:.3f}", flush=True)
        last = at
    except OSError:
        say()
    s.close()
    if select.select([sys.stdin], [], [], max(0, 0.02 - (time.time() - at)))[0]:
        say()
        break
`;

/** A stretch in which a site's port was open, in seconds of the clock that all share. */
export type Stretch = readonly [from: number, to: number];

const network = (node: string): string => `10.99.${node.replace('db', '')}`;

/** Makes the site's own network: it is not cut when the site's cable is. */
export async function makeOwnNetwork(pair: Pair, node: string): Promise<void> {
  await pair.sh(
    node,
    `ip netns list | grep -q own || {
       ip netns add own
       ip link add own type veth peer name eth0 netns own
       ip address add ${network(node)}.1/24 dev own
       ip link set own up
       ip -n own address add ${network(node)}.2/24 dev eth0
       ip -n own link set eth0 up
       ip -n own link set lo up
     }`,
  );
}

export type Watching = { readonly end: () => Promise<Readonly<Record<SiteNode, readonly Stretch[]>>> };

export async function watchGates(pair: Pair): Promise<Watching> {
  const probes = new Map<SiteNode, { child: ChildProcess; out: Promise<string> }[]>();
  const hosts = sites.flatMap((site) => [site, ...(pair.options.peers?.[site] ?? [])].map((node) => ({ site, node })));
  for (const { site, node } of hosts.filter(
    ({ node }) => pair.options.peers === undefined || pair.testbed.isOn(node),
  )) {
    await makeOwnNetwork(pair, node);
    const child = pair.testbed.start(
      node,
      ['ip', 'netns', 'exec', 'own', 'python3', '-c', probe, `${network(node)}.1`],
      {
        stdio: ['pipe', 'pipe', 'ignore'],
      },
    );
    child.stdin?.on('error', () => undefined);
    keepRunning(child);
    const out = child.stdout === null ? Promise.resolve('') : text(child.stdout);
    probes.set(site, [...(probes.get(site) ?? []), { child, out }]);
  }
  return {
    end: async () => {
      const seen = { db1: [] as Stretch[], db2: [] as Stretch[] };
      for (const [node, list] of probes)
        for (const { child, out } of list) {
          child.stdin?.end();
          seen[node].push(...stretches(await out));
        }
      return seen;
    },
  };
}

/**
 * A shutdown stops all processes of a node for a moment. nsenter then stops itself, and never collects its child. The
 * node would stay on for ever.
 */
function keepRunning(nsenter: ChildProcess): void {
  const timer = setInterval(() => nsenter.kill('SIGCONT'), 1000).unref();
  nsenter.once('exit', () => clearInterval(timer));
}

function stretches(output: string): readonly Stretch[] {
  return output.split('\n').flatMap((line) => {
    const [from, to] = line.split(' ').map(Number);
    return from === undefined || to === undefined || Number.isNaN(to) ? [] : [[from, to] as const];
  });
}

/** Moments without an answer that are no closing: the watching machine was busy. */
const blink = 0.3;

/** How often a gate was seen to open. */
export function openings(seen: readonly Stretch[]): number {
  const inOrder = seen.toSorted(([a], [b]) => a - b);
  return inOrder.filter(([from], n) => from - (inOrder[n - 1]?.[1] ?? -Infinity) > blink).length;
}

/** For how long both were open, in ms. */
export function overlapMs(a: readonly Stretch[], b: readonly Stretch[]): number {
  const all = a.flatMap(([from, to]) => b.map(([f, t]) => Math.max(0, Math.min(to, t) - Math.max(from, f))));
  return Math.round(all.reduce((sum, one) => sum + one, 0) * 1000);
}
