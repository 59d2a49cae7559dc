// Waits for a primary, for a promotion and for power.
import { waitUntil } from '../waiting.ts';
import { primaryOf } from './seen.ts';
import type { Stage } from './stage.ts';

export async function waitForPrimary(stage: Stage, node: string, seconds = 120): Promise<void> {
  await waitUntil(`${node} is the primary`, async () => (await readPrimary(stage)) === node, seconds);
}

/**
 * Removes the primary, and returns the node of the next promotion. That may be the same node, because fencing switches
 * the machine on again. The last primary has every commit, so it can win if it returns before the election ends.
 */
export async function waitForNextPromotion(
  stage: Stage,
  removePrimary: () => Promise<void>,
  seconds = 120,
): Promise<string> {
  const before = (await readPromotion(stage))?.timeline ?? '';
  await removePrimary();
  const next = async (): Promise<string | undefined> => {
    const now = await readPromotion(stage);
    return now !== undefined && now.timeline > before ? now.primary : undefined;
  };
  return waitUntil(`a promotion after timeline ${before}`, next, seconds);
}

async function readPromotion(
  stage: Stage,
): Promise<{ readonly primary: string; readonly timeline: string } | undefined> {
  const seen = await stage.look();
  const primary = seen && primaryOf(seen);
  const timeline = primary === undefined ? undefined : seen?.attributes[primary]?.['postgresql-timeline'];
  return primary === undefined || timeline === undefined ? undefined : { primary, timeline };
}

async function readPrimary(stage: Stage): Promise<string | undefined> {
  const seen = await stage.look();
  return seen && primaryOf(seen);
}

/** Fencing or a reboot switches the nodes on again. */
export async function waitForPower(stage: Stage): Promise<void> {
  for (const node of stage.nodes)
    await waitUntil(`${node} has power again`, () => Promise.resolve(stage.testbed.isOn(node)), 90);
}
