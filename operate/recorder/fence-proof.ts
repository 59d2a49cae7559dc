// The daily test of fencing: this node queries the power state of every node through the real fence agents. The test switches nothing on or
// off. Pacemaker's own monitor of a device is not enough. That monitor runs on one node only, and does not test the plug names, by which
// the device identifies the nodes. The result of the test is a `FenceProof`.
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { maskSecrets } from '../../lib/host/log.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { runInOwnUnitArgv } from '../../lib/host/processes/systemd.ts';
import { descendants } from '../../lib/pacemaker/cib/element.ts';
import { readPrimitive, type Cib, type Primitive } from '../../lib/pacemaker/cib/sections.ts';
import {
  findFirstPlug,
  formatFenceOptions,
  listFenceSecrets,
  type FenceProof,
} from '../../lib/pacemaker/fence-device.ts';
import { fenceProofFile } from '../../lib/pacemaker/status-record.ts';
import { readJsonFile, writeJsonIfChanged } from './saved-files.ts';

const dayMs = 86_400_000;
/**
 * The delays before the next test after one, two, and three or more failed tests in a row. The delays grow, because frequent logins with a
 * wrong password would lock the account on the fence device.
 */
const retryDelaysMs = [20_000, 600_000, 3_600_000];
const powerQueryTimeoutSeconds = 60;

/** Returns the result of this node's last fence device test since the boot; undefined if there is none. */
export function readFenceTestResult(): FenceProof | undefined {
  return readJsonFile(fenceProofFile) as FenceProof | undefined;
}

/** A query of one node's power state at one fence device. */
export type PowerQuery = { readonly device: Primitive; readonly node: string; readonly plug: string };

/**
 * Returns a power state query for each node and each of its fence devices. A device is left out if its agent reports no power state, or if
 * cibsecret hides one of its parameters.
 */
export function listPowerQueries({ resources }: Cib, nodes: readonly string[]): readonly PowerQuery[] {
  return (resources === undefined ? [] : descendants(resources, 'primitive'))
    .map(readPrimitive)
    .filter(
      ({ agent, attributes }) =>
        /^stonith:fence_(?!kdump|watchdog|heuristics)\w+$/.test(agent) && !Object.values(attributes).includes('lrm://'),
    )
    .flatMap((device) =>
      nodes.flatMap((node) => {
        const plug = findFirstPlug(device, node);
        return plug === undefined ? [] : [{ device, node, plug }];
      }),
    );
}

/** `mayQuery` returns false while Pacemaker might need the devices to fence a node. The test is then abandoned. */
type FenceTestContext = { readonly exec: Exec; readonly log: (line: string) => void; readonly mayQuery: () => boolean };

/**
 * Returns a function that runs the test if it is due. The test is due at the first call, every 12 to 24 hours, and after a change of the
 * nodes or fence devices. A failure is saved only if the previous test has failed too, so that a transient error raises no alarm.
 */
export function createFenceDeviceTester(context: FenceTestContext): (queries: readonly PowerQuery[]) => Promise<void> {
  let last = { queries: '', dueMs: 0, failed: 0 };
  return async (queries) => {
    if (JSON.stringify(queries) !== last.queries) last = { queries: JSON.stringify(queries), dueMs: 0, failed: 0 };
    const proof = monotonicMs() < last.dueMs ? undefined : await testFenceDevices(queries, context);
    if (proof === undefined) return;
    const failed = proof.failures.length === 0 ? 0 : Math.min(last.failed + 1, retryDelaysMs.length);
    // The delay has random jitter, so that the nodes do not query a fence device at the same time.
    last = { ...last, failed, dueMs: monotonicMs() + (retryDelaysMs[failed - 1] ?? dayMs) * (1 - Math.random() / 2) };
    if (failed !== 1) writeJsonIfChanged(fenceProofFile, proof, 0o644);
  };
}

/**
 * Runs the power state queries until one fails. The queries run one after the other, because some devices allow only one session. Returns
 * undefined, and sends no further query, as soon as `mayQuery` returns false.
 */
export async function testFenceDevices(
  queries: readonly PowerQuery[],
  { exec, log, mayQuery }: FenceTestContext,
): Promise<FenceProof | undefined> {
  let longestMs = 0;
  for (const query of queries) {
    const beganMs = monotonicMs();
    const { power, problem = 'the device reports the power as off' } = await queryPower(query, exec);
    if (!mayQuery()) return undefined;
    longestMs = Math.max(longestMs, Math.round(monotonicMs() - beganMs));
    if (power === 'on') continue;
    const { device, node, plug } = query;
    const says = `the fence device ${device.id} does not report ${node} (${plug}) as on`;
    // The HTTP endpoint exposes the test result to the network. So the fence agent's output, which might reveal details of the device, goes
    // only to the journal.
    log(`cfha status: ${says}: ${problem}\n`);
    return { atMs: timeOfDayMs(), longestMs, failures: [{ node, says }] };
  }
  return { atMs: timeOfDayMs(), longestMs, failures: [] };
}

/** Returns the power state of a node, or why the query has failed. */
export async function queryPower(
  { device, plug }: PowerQuery,
  exec: Exec,
  seconds = powerQueryTimeoutSeconds,
): Promise<{ power?: 'on' | 'off'; problem?: string }> {
  const { code, stderr, failure } = await exec({
    argv: runInOwnUnitArgv([device.agent.replace('stonith:', '')], seconds),
    input: formatFenceOptions(device, plug, 'status'),
    timeoutMs: (seconds + 10) * 1000,
  });
  if (code === 0) return { power: 'on' };
  if (code === 2) return { power: 'off' };
  const lastLine =
    maskSecrets(stderr, listFenceSecrets([device]))
      .trim()
      .split('\n')
      .at(-1) ?? '';
  return { problem: failure ?? cleanLine(lastLine || 'no answer', 200) };
}
