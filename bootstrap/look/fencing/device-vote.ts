// Asks a node whether it has the vote of the quorum device. corosync-qdevice keeps running while its host is down or
// refuses the node.
import { decodeBase64, type ScriptOutput } from '../../../lib/host/processes/script-output.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';

/**
 * `host`: the quorum host to which the running daemon is connected, if any. `isCast`: Corosync counts the vote on this
 * node.
 */
export type DeviceVote = { readonly host: string | undefined; readonly isCast: boolean };

const script = `echo "device-vote $({ timeout 10 corosync-qdevice-tool -s; timeout 10 corosync-quorumtool -s -i; } 2>&1 | base64 -w0)"\n`;

export const formatDeviceVoteScript = ({ quorum }: RegionSpec): string => (quorum === undefined ? '' : script);

/** Returns undefined if the node was not asked. */
export function parseDeviceVote(answer: ScriptOutput): DeviceVote | undefined {
  const base64 = answer.one('device-vote');
  if (base64 === undefined) return undefined;
  const text = decodeBase64(base64) ?? '';
  return {
    host: /^State:\s+Connected$/m.test(text) ? /^QNetd host:\s+(\S+):\d+$/m.exec(text)?.[1] : undefined,
    // The flags mean "alive" and "votes": corosync-quorumtool(8).
    isCast: / A,V,.*\(local\)$/m.test(text),
  };
}
