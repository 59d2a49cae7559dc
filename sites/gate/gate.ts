// Creates, opens and closes the gate, which is the nftables rule that admits clients to PostgreSQL's port. Verifies each change.
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import {
  closeGateInput,
  endConnectionsArgv,
  buildGateRuleset,
  listGateArgv,
  nftArgv,
  buildOpenGateInput,
  parseGateState,
  type GateRules,
  type GateState,
} from '../../lib/host/network/nftables.ts';
import { makeDirectory, replaceFile } from '../../lib/host/files/disk.ts';
import { dirname } from 'node:path';
import { gateRecordFile, type GateRecord } from './record.ts';
import { listHostAddresses } from '../config/site-hosts.ts';
import { getOtherSiteSpec, listPeerNodes, type Site } from '../config/site.ts';

const nftTimeoutMs = 5000;

/** Returns the gate's port, and the addresses that the gate always admits for replication and checks: all other hosts of both sites. */
export function buildGateRules(site: Pick<Site, 'spec' | 'site'>): GateRules {
  const peers = listPeerNodes(site).map(({ address }) => address);
  return { port: site.spec.postgres.port, always: [...listHostAddresses(getOtherSiteSpec(site)), ...peers] };
}

export async function readGateState(exec: Exec, port: number): Promise<GateState> {
  return parseGateState(await exec({ argv: listGateArgv, timeoutMs: nftTimeoutMs }), port);
}

async function changeAndVerifyGate(
  { exec, spec }: Pick<Site, 'exec' | 'spec'>,
  input: string,
  expected: GateState,
): Promise<void> {
  const { port } = spec.postgres;
  const { code, stderr, failure } = await exec({ argv: nftArgv, input, timeoutMs: nftTimeoutMs });
  if (code !== 0) throw new OperationalError(`nft: ${failure ?? stderr.trim().slice(0, 200)}`);
  const now = await readGateState(exec, port);
  if (now !== expected)
    throw new OperationalError(`the packet filter (gate) is ${now} after nft ran, but should be ${expected}`);
}

/**
 * Writes whether the port is open to clients to a file for the health endpoint, `cfha serve`. Callers must record `open` only after opening
 * the gate, and `closed` before closing it, so that the file never shows a closed gate as open.
 */
function writeGateRecord(gate: GateRecord): void {
  makeDirectory(dirname(gateRecordFile), { uid: 0, gid: 0, mode: 0o755 });
  replaceFile(gateRecordFile, `${JSON.stringify(gate)}\n`, { uid: 0, gid: 0, mode: 0o644 });
}
const recordClosedGate = (): void => writeGateRecord({ open: false, untilMs: null });

/** Creates the gate's nftables rules, with the port closed to clients. An existing gate is replaced in the same nftables transaction. */
export async function createGate(site: Pick<Site, 'exec' | 'spec' | 'site'>): Promise<void> {
  await changeAndVerifyGate(site, buildGateRuleset(buildGateRules(site)), 'closed');
  recordClosedGate();
}

/**
 * Creates the gate open and without a time limit, in one nftables transaction, so that no client is cut off. `cfha sites migrate` needs
 * this on a running primary. The time limit is set when this site first renews its lease. The caller must ensure that nothing can promote
 * the other site until then.
 */
export async function createOpenGate(site: Pick<Site, 'exec' | 'spec' | 'site'>): Promise<void> {
  const rules = buildGateRules(site);
  await changeAndVerifyGate(site, buildGateRuleset(rules) + buildOpenGateInput(rules.port), 'open');
  writeGateRecord({ open: true, untilMs: null });
}

export async function closeGate(site: Pick<Site, 'exec' | 'spec'>): Promise<void> {
  recordClosedGate();
  await changeAndVerifyGate(site, closeGateInput, 'closed');
}

/**
 * Opens PostgreSQL's port to clients. With `until`, the port closes by itself at `until.untilMs` (monotonic clock, ms). Returns false if
 * that time is less than 50 ms away, or if nft failed or was too slow.
 */
export async function openGate(
  { exec, spec }: Pick<Site, 'exec' | 'spec'>,
  until?: { readonly untilMs: number; readonly now: () => number },
): Promise<boolean> {
  const { port } = spec.postgres;
  if (until === undefined) {
    await changeAndVerifyGate({ exec, spec }, buildOpenGateInput(port), 'open');
    writeGateRecord({ open: true, untilMs: null });
    return true;
  }
  const forMs = until.untilMs - until.now();
  if (forMs < 50) return false;
  const { code } = await exec({ argv: nftArgv, input: buildOpenGateInput(port, forMs), timeoutMs: nftTimeoutMs });
  // The timeout after which the kernel closes the gate starts only when nft runs. After a slow nft call the port could stay open after this
  // site's lease has expired. So the gate is closed again if the call took more than a sixth of the timeout.
  if (until.now() <= until.untilMs - forMs + forMs / 6) {
    // A failed nft transaction changes nothing, so the gate and its state file keep the time limit of the previous call.
    if (code === 0) writeGateRecord({ open: true, untilMs: until.untilMs });
    return code === 0;
  }
  try {
    recordClosedGate();
  } finally {
    await exec({ argv: nftArgv, input: closeGateInput, timeoutMs: nftTimeoutMs });
  }
  return false;
}

/** Resets all client connections to PostgreSQL, so that clients notice at once that they must connect again. */
export async function resetClientConnections({ exec, ...site }: Pick<Site, 'exec' | 'spec' | 'site'>): Promise<void> {
  await exec({ argv: endConnectionsArgv(buildGateRules(site)), timeoutMs: nftTimeoutMs });
}
