// Wakes the nodes that rest, so that a status has fresh measurements.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { publishPrivatelyArgv, readPrivateAttribute } from '../../lib/pacemaker/private-attributes.ts';
import { askedAttribute, attentionMs, paceTopic } from '../facts/topics/pace.ts';
import { readMeasurements } from './measurements.ts';

/** Pacemaker logs each change of the attribute, so a program that keeps asking renews it only after this time. */
const renewalMs = attentionMs - 60_000;
/** After this time the status uses a node's older measurements, and states their age. */
const maxWaitMs = 2000;
const pollMs = 100;

export async function readAskedTimes(exec: Exec): Promise<readonly number[]> {
  return Object.values(await readPrivateAttribute(exec, { name: askedAttribute, timeoutMs: 2000, parse: Number }));
}

/** A node without a watcher publishes no pace. */
async function readPaces(exec: Exec): Promise<readonly unknown[]> {
  return Object.values(await readMeasurements(exec)).flatMap((entries) => getOwn(entries, paceTopic.name)?.value ?? []);
}

export async function wakeNodes(exec: Exec, readClockMs = monotonicMs): Promise<void> {
  const [paces, askedTimes] = await Promise.all([readPaces(exec), readAskedTimes(exec)]);
  let isResting = paces.includes('resting');
  const isAsked = askedTimes.some((ms) => Math.abs(timeOfDayMs() - ms) < renewalMs);
  if (paces.length === 0 || (isAsked && !isResting)) return;
  const { code } = await exec({ argv: publishPrivatelyArgv(askedAttribute, String(timeOfDayMs())), timeoutMs: 2000 });
  const endMs = readClockMs() + maxWaitMs;
  while (code === 0 && isResting && readClockMs() < endMs) {
    await sleep(pollMs);
    isResting = (await readPaces(exec)).includes('resting');
  }
}
