// Questions to a node whose processor is emulated, and waits for their answers.
import type { Stage } from '../region/stage.ts';
import { sleep } from '../testbed/processes.ts';
import { waitUntil } from '../waiting.ts';

/** The limit of each wait, in seconds. A machine needs one to three minutes to boot. */
export const patience = 900;

/** The pause before each question. Without a pause, the questions would use the machine's whole processor. */
export const pauseMs = 4000;

/** Returns the output of a script; undefined if the script fails, or the node does not answer. */
export async function ask(stage: Stage, node: string, script: string): Promise<string | undefined> {
  const outcome = await stage.on(node, ['sh', '-euc', script], { timeoutMs: 60_000 }).catch(() => undefined);
  return outcome?.code === 0 ? outcome.stdout.trim() : undefined;
}

/** Waits until a script succeeds on a node. */
export async function waitForSuccess(stage: Stage, node: string, script: string): Promise<void> {
  const succeeds = async () => (await sleep(pauseMs).then(() => ask(stage, node, script))) !== undefined;
  await waitUntil(`${node}: ${script}`, succeeds, patience);
}

/** Does the work, and waits until the node runs with another boot id. */
export async function expectReboot(stage: Stage, node: string, work: () => Promise<unknown>): Promise<void> {
  const file = '/proc/sys/kernel/random/boot_id';
  const before = (await stage.must(node, ['cat', file])).trim();
  await work();
  await waitForSuccess(stage, node, `test "$(cat ${file})" != ${before}`);
}

/** Starts a script after this call has returned. For a script after which the machine does not answer. */
export async function runLater(stage: Stage, node: string, script: string): Promise<void> {
  await stage.must(node, [
    'systemd-run',
    '--quiet',
    '--on-active=1',
    '--timer-property=AccuracySec=1',
    'sh',
    '-c',
    script,
  ]);
}
