// Tests whether the nodes reach each other's ports. Every node listens for a moment and connects to every other node.
// If a program already listens on a port, the test connects to that program.
import type { Result } from '../../lib/host/processes/exec.ts';
import { parseScriptOutput } from '../../lib/host/processes/script-output.ts';
import type { RegionSpec } from '../../region/file/schema.ts';

/** A port to test. `of`: the program that uses the port, for messages. */
export type TestedPort = { readonly kind: 'tcp' | 'udp'; readonly port: number; readonly of: string };

/**
 * Whether a node reaches one port of another node. `taken`: another program uses the UDP port, so the port was not
 * tested.
 */
export type PortResult = {
  readonly to: string;
  readonly port: TestedPort;
  readonly state: 'open' | 'refused' | 'silent' | 'taken';
};

/** For each node: which ports of the other nodes it reaches, or why the test did not run. */
export type PortResults = Readonly<Record<string, readonly PortResult[] | { readonly untried: string } | undefined>>;

/** A network between the nodes: each node's address in that network, and the ports that must be open. */
export type PortTestNetwork = {
  readonly nodes: readonly { readonly name: string; readonly address: string }[];
  readonly ports: readonly TestedPort[];
};

/** Returns the port test for the nodes' main addresses, which pcsd, Corosync's first ring and PostgreSQL use. */
export function buildFirstRingTest({
  nodes,
  postgres,
}: {
  nodes: PortTestNetwork['nodes'];
  postgres: Pick<RegionSpec['postgres'], 'port'>;
}): PortTestNetwork {
  return {
    nodes,
    ports: [
      { kind: 'tcp', port: 2224, of: 'pcsd' },
      { kind: 'udp', port: 5405, of: 'Corosync' },
      { kind: 'tcp', port: postgres.port, of: 'PostgreSQL' },
    ],
  };
}

/** Returns the port test for Corosync's second ring. knet gives each further link the next port. */
export function buildSecondRingTest(nodes: PortTestNetwork['nodes']): PortTestNetwork {
  return { nodes, ports: [{ kind: 'udp', port: 5406, of: 'Corosync’s second ring' }] };
}

/**
 * Runs a Python program from standard input. Every node has Python, because pcs needs it; on EL 8 Python may be in
 * /usr/libexec.
 */
export const runPythonArgv = [
  'sh',
  '-c',
  'exec "$(command -v python3 || echo /usr/libexec/platform-python)" -',
] as const;

// Listens on the tested ports and connects to the same ports on the other nodes. The program retries until all
// connections have worked or `seconds` have passed. UDP messages carry a random token, so that an answer from another
// program is ignored. A UDP port that is in use is not tested.
const portTestProgram = `
import os, select, socket, sys, time
deadline = time.monotonic() + seconds
family = socket.AF_INET6 if ':' in own else socket.AF_INET
listeners, taken, answered, seen = {}, set(), {}, set()
for kind, port in ports:
    s = socket.socket(family, socket.SOCK_STREAM if kind == 'tcp' else socket.SOCK_DGRAM)
    if kind == 'tcp':
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        s.bind((own, port))
        if kind == 'tcp':
            s.listen(8)
        s.setblocking(False)
        listeners[s] = (kind, port)
    except OSError:
        taken.add((kind, port))
        s.close()
wanted = [(to, kind, port) for to in others for kind, port in ports]
asking = {}
def ask(key):
    to, kind, port = key
    s = socket.socket(family, socket.SOCK_STREAM if kind == 'tcp' else socket.SOCK_DGRAM)
    s.setblocking(False)
    try:
        s.bind((own, 0))
        s.connect_ex((to, port))
        if kind == 'udp':
            s.send(token)
    except OSError:
        pass
    asking[s] = (key, time.monotonic())
def over(s, state):
    key, _ = asking.pop(s)
    s.close()
    if state == 'open' or answered.get(key) != 'open':
        answered[key] = state
def pending():
    return [k for k in wanted if answered.get(k) != 'open' and not (k[1] == 'udp' and (k[1], k[2]) in taken)]
ready = {}
while time.monotonic() < deadline:
    waiting = pending()
    everybody = all((to, l) in seen for to in others for l in listeners.values())
    if not waiting and everybody:
        break
    now = time.monotonic()
    for key in waiting:
        if ready.get(key, 0) <= now and key not in [k for k, _ in asking.values()]:
            ready[key] = now + 0.2
            ask(key)
    for s in [s for s, (key, since) in asking.items() if now - since > (0.5 if key[1] == 'udp' else 2)]:
        over(s, 'silent')
    tcp = [s for s, (key, _) in asking.items() if key[1] == 'tcp']
    udp = [s for s, (key, _) in asking.items() if key[1] == 'udp']
    r, w, _ = select.select(list(listeners) + udp, tcp, [], 0.1)
    for s in w:
        over(s, 'open' if s.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0 else 'refused')
    for s in r:
        try:
            if s in listeners:
                kind, port = listeners[s]
                if kind == 'tcp':
                    c, peer = s.accept()
                    c.close()
                else:
                    data, peer = s.recvfrom(64)
                    if data == token:
                        s.sendto(token, peer)
                seen.add((peer[0], (kind, port)))
            elif s in asking:
                over(s, 'open' if s.recv(64) == token else 'silent')
        except OSError:
            if s in asking:
                over(s, 'refused')
for to, kind, port in wanted:
    state = 'taken' if kind == 'udp' and (kind, port) in taken else answered.get((to, kind, port), 'silent')
    print('port', to, kind, port, state)
print('end')
`;

/** Returns the Python program that tests the ports from one node. */
export function formatPortTest(
  ring: PortTestNetwork,
  name: string,
  { token, seconds }: { token: string; seconds: number },
): string {
  const address = ring.nodes.find((node) => node.name === name)?.address ?? '';
  const others = ring.nodes.filter((node) => node.name !== name).map((node) => node.address);
  const ports = ring.ports.map(({ kind, port }) => `(${JSON.stringify(kind)}, ${port})`);
  return `own = ${JSON.stringify(address)}
others = ${JSON.stringify(others)}
ports = [${ports.join(', ')}]
token = ${JSON.stringify(token)}.encode()
seconds = ${seconds}
${portTestProgram}`;
}

/** Parses the output of the port test of one node. */
export function parsePortResults(ring: PortTestNetwork, result: Result): readonly PortResult[] {
  const ports = new Map(ring.ports.map((port) => [`${port.kind} ${port.port}`, port]));
  const names = new Map(ring.nodes.map(({ address, name }) => [address, name]));
  return parseScriptOutput(result)
    .all('port')
    .flatMap((line) => {
      const [address = '', kind = '', number = '', state = ''] = line.split(' ');
      const port = ports.get(`${kind} ${number}`);
      const to = names.get(address);
      return port !== undefined && to !== undefined && isPortState(state) ? [{ to, port, state }] : [];
    });
}

function isPortState(text: string): text is PortResult['state'] {
  return ['open', 'refused', 'silent', 'taken'].includes(text);
}
