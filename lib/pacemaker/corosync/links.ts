// Reads Corosync's links to the other nodes. A link is reported as disconnected after about half of Corosync's token
// timeout.
import type { Argv, Result } from '../../host/processes/exec.ts';

/** The command that prints the state of each Corosync link. Only root may run the command. corosync-cfgtool(8) */
export const corosyncLinksArgv: Argv = ['corosync-cfgtool', '-s'];

/**
 * The command that reloads corosync.conf a second time, after a change of the token timeout on a running cluster. One
 * reload is not enough: during the first, Corosync 3.1.7 still derives the ping timeouts of its links from the old
 * token timeout.
 */
export const reloadLinkTimeoutsArgv: Argv = ['corosync-cfgtool', '-R'];

/** Returns the Corosync ids of the nodes to which no link is connected; empty if the output cannot be read. */
export function parseUnreachableNodes(result: Pick<Result, 'code' | 'stdout'>): readonly string[] {
  const connected = parseConnectedNodes(result);
  return [...new Set(parseLinks(result).map(({ id }) => id))].filter((id) => !connected.includes(id));
}

export function parseConnectedNodes(result: Pick<Result, 'code' | 'stdout'>): readonly string[] {
  return parseLinks(result).flatMap(({ id, up }) => (up ? [id] : []));
}

/** `id`: Corosync's id of the node at the other end. `state`: Corosync's own words. */
type Link = Readonly<{ id: string; up: boolean; state: string }>;

export function parseLinks({ code, stdout }: Pick<Result, 'code' | 'stdout'>): readonly Link[] {
  if (code !== 0) return [];
  return [...stdout.matchAll(/^\s*nodeid:?\s*(\d+):\s*(.*)$/gm)].map(([, id = '', state = '']) => ({
    id,
    state: state.trim(),
    // Corosync 3.0: `link enabled:1 link connected:1`; since 3.1: `connected`, `disconnected`, and `localhost` for this
    // node.
    up: /^(localhost|connected)\b|\bconnected:1\b/.test(state),
  }));
}
