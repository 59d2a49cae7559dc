// Builds and reads the gate: the nftables rules that admit or block clients at the PostgreSQL port, on each site of a
// pair. The rules are in an nftables table of their own, so the host's other rules do not change.
// https://www.netfilter.org/projects/nftables/manpage.html The port is open while its number is in the nftables set
// `open`. An element of a set can have a timeout, so the kernel closes the gate even if cfha does not run. The rules
// apply to every packet, so a closed gate also ends existing connections.
import { OperationalError, type Argv, type Result } from '../processes/exec.ts';
import { parseJson } from '../../json.ts';

export const gateTableName = 'cfha_global';
const gateTable = `inet ${gateTableName}`;

export type GateRules = {
  readonly port: number;
  /** Addresses that can reach the port even while clients are blocked. */ readonly always: readonly string[];
};

/**
 * Returns the commands of nft that create the gate, the packet filter on PostgreSQL's port, in one transaction. The new
 * filter blocks clients.
 */
export function buildGateRuleset({ port, always }: GateRules): string {
  return `add table ${gateTable}
delete table ${gateTable}
table ${gateTable} {
  set always { type ipv4_addr; elements = { ${always.join(', ')} } }
  set open { type inet_service; flags timeout; }
  chain arriving {
    type filter hook input priority -10; policy accept;
    tcp dport != ${port} accept
    iif lo accept
    ip saddr @always accept
    tcp dport @open accept
    tcp dport ${port} reject with tcp reset
  }
  chain leaving {
    type filter hook output priority -10; policy accept;
    tcp sport != ${port} accept
    oif lo accept
    ip daddr @always accept
    tcp sport @open accept
    tcp flags & rst == rst accept
    tcp sport ${port} drop
  }
}
`;
}

/**
 * Returns the commands of nft that admit clients to the port for `forMs`. Without `forMs`, clients are admitted until a
 * later command blocks them.
 */
export function buildOpenGateInput(port: number, forMs?: number): string {
  const end = forMs === undefined ? '' : ` timeout ${Math.floor(forMs)}ms`;
  return `flush set ${gateTable} open\nadd element ${gateTable} open { ${port}${end} }\n`;
}

/** The commands are one transaction. As input they would arrive through a socket, which nft 0.9 cannot open. */
export const nftArgv = (commands: string, ...options: readonly string[]): Argv => ['nft', ...options, commands];

/** The command that removes the gate's nftables table. The command exits with 1 if there is no such table. */
export const removeGateArgv: Argv = ['nft', 'delete', 'table', 'inet', gateTableName];
export const listGateArgv: Argv = ['nft', '-j', 'list', 'table', 'inet', gateTableName];

export type GateState = 'open' | 'closed' | 'absent';

/**
 * Returns whether the packet filter admits clients (`open`) or blocks them (`closed`), from the output of
 * `listGateArgv`. The state is `absent` if the nftables table or some of its rules are missing. Throws
 * `OperationalError` if nft fails.
 */
export function parseGateState({ code, stdout, stderr, failure }: Result, port: number): GateState {
  if (code === 1 && stderr.includes('No such file or directory')) return 'absent';
  const parts = code === 0 ? parseRuleset(stdout) : undefined;
  if (parts === undefined) throw new OperationalError(`nft: ${failure ?? stderr.trim().slice(0, 200)}`);
  const open = parts.map((part) => part['set'] as NftSet | undefined).find((set) => set?.name === 'open');
  return hasAllRules(parts) && open !== undefined ? readGateStateFromSet(open, port) : 'absent';
}

/** Returns true if the table has at least the 2 chains and 11 rules that `buildGateRuleset` creates. */
function hasAllRules(parts: readonly Record<string, unknown>[]): boolean {
  return parts.filter((part) => 'chain' in part).length >= 2 && parts.filter((part) => 'rule' in part).length >= 11;
}

function readGateStateFromSet({ elem = [] }: NftSet, port: number): GateState {
  return elem.some((element) => readElementPort(element) === port) ? 'open' : 'closed';
}

type NftSet = { readonly name?: string; readonly elem?: readonly unknown[] };

function parseRuleset(text: string): readonly Record<string, unknown>[] | undefined {
  const { nftables } = (parseJson(text) ?? {}) as { nftables?: unknown };
  return Array.isArray(nftables) ? (nftables as Record<string, unknown>[]) : undefined;
}

/** Returns the port of a set's element, which is `5432` or `{ elem: { val: 5432, timeout: 2, expires: 1 } }`. */
function readElementPort(element: unknown): unknown {
  if (typeof element !== 'object' || element === null) return element;
  return (element as { elem?: { val?: unknown } }).elem?.val;
}

/**
 * Returns the command that ends all connections of a local port, except those with the addresses in `always`. Both ends
 * of a connection get a TCP reset. ss(8)
 */
export const endConnectionsArgv = (rules: GateRules): Argv => ['ss', '-K', ...selectConnections(rules)];

/** Returns the command that lists the same connections, with their processes. */
export const listConnectionsArgv = (rules: GateRules): Argv => ['ss', '-p', ...selectConnections(rules)];

function selectConnections({ port, always }: GateRules): readonly string[] {
  const spared = ['127.0.0.0/8', ...always].map((address) => ` and not dst ${address}`).join('');
  return ['-H', '-t', '-n', 'state', 'connected', `( sport = :${port}${spared} )`];
}
