// Reads whether a node has the vote of the quorum device. corosync-qdevice keeps running while its host is down or
// refuses the node.

/**
 * `host`: the quorum host to which the running daemon is connected, if any. `isCast`: Corosync counts the vote on this
 * node.
 */
export type DeviceVote = { readonly host: string | undefined; readonly isCast: boolean };

/** `text`: the output of corosync-qdevice-tool and corosync-quorumtool. */
export function parseDeviceVote(text: string): DeviceVote {
  return {
    host: /^State:\s+Connected$/m.test(text) ? /^QNetd host:\s+(\S+):\d+$/m.exec(text)?.[1] : undefined,
    // The flags mean "alive" and "votes": corosync-quorumtool(8).
    isCast: / A,V,.*\(local\)$/m.test(text),
  };
}
