// Commands on the nodes of a region, and waits for their effects.
import type { Pair } from '../endings/ending.ts';
import { waitUntil } from '../waiting.ts';
import type { Stage } from './stage.ts';

export const data = '/var/lib/postgresql/15/main';
export const bin = '/usr/lib/postgresql/15/bin';

export async function waitUntilOffline(stage: Stage, node: string): Promise<void> {
  await waitUntil(`${node} is offline`, async () => (await stage.look())?.online.includes(node) === false, 60);
}

/** Waits until the cluster has nothing left to do. */
export async function waitUntilSettled(stage: Stage, on: string): Promise<void> {
  await stage.must(on, ['crm_resource', '--wait', '--timeout=90s'], { timeoutMs: 100_000 });
}

export async function stopNode(stage: Stage, on: string, node: string): Promise<void> {
  await stage.must(on, ['pcs', 'cluster', 'stop', node, '--force']);
}

export const shell = (stage: Stage, node: string, script: string) => stage.must(node, ['sh', '-euc', script]);
export const pcs = (stage: Stage, node: string, ...args: readonly string[]) => stage.must(node, ['pcs', ...args]);
export const sql = (stage: Stage, node: string, text: string) =>
  shell(stage, node, `cd /; runuser -u postgres -- psql -XAtqc "${text}" postgres`);

/**
 * Waits for the boot of each node. A file in /run shows whether a node has rebooted, since it still answers while it
 * shuts down.
 */
export async function rebootBoth(stage: Stage): Promise<void> {
  const marker = '/run/booted-before';
  for (const node of stage.nodes) await stage.must(node, ['touch', marker]);
  await Promise.all(stage.nodes.map((node) => stage.on(node, ['systemctl', 'reboot']).catch(() => undefined)));
  const options = { timeoutMs: 5000 };
  const hasRebooted = ['sh', '-c', `test ! -e ${marker} && crm_node -n`];
  for (const node of stage.nodes)
    await waitUntil(
      `${node} has rebooted`,
      async () => stage.testbed.isOn(node) && (await succeeds(stage.on(node, hasRebooted, options))),
      180,
    );
}

/** False also if the node shuts down during the command. */
const succeeds = (command: ReturnType<Stage['on']>): Promise<boolean> =>
  command.then(({ code }) => code === 0).catch(() => false);

/** Stops the standby's node, does the work, and starts the node again. */
export async function whileStopped(
  stage: Stage,
  { primary, standby }: Pair,
  work: () => Promise<unknown>,
): Promise<void> {
  await stopNode(stage, primary, standby);
  await waitUntilOffline(stage, standby);
  await work();
  await pcs(stage, primary, 'cluster', 'start', standby);
}

export async function waitUntilStreaming(stage: Stage, node: string): Promise<void> {
  const streams = async () =>
    (await stage.look())?.attributes[node]?.['postgresql-data-status']?.startsWith('STREAMING');
  await waitUntil(`${node} streams`, streams, 60);
}

/** Keeps a node whose PostgreSQL fails during the work stopped, and clears its failure afterwards. */
export async function whileFailuresLast<T>(stage: Stage, on: string, work: () => Promise<T>): Promise<T> {
  const timeout = 'crm_resource --resource=postgresql --meta';
  const before = (await shell(stage, on, `${timeout} --get-parameter=failure-timeout`)).trim();
  await shell(stage, on, `${timeout} --set-parameter=failure-timeout --parameter-value=0`);
  const result = await work();
  await shell(stage, on, `${timeout} --set-parameter=failure-timeout --parameter-value=${before}`);
  await shell(stage, on, 'crm_resource --cleanup --resource=postgresql-clone');
  return result;
}

export const killPostmaster = (stage: Stage, node: string): Promise<string> =>
  shell(stage, node, `kill -KILL $(head -n1 ${stage.paths.data}/postmaster.pid)`);
