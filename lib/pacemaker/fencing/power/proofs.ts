// What the drill `fence`, or a comparison of UUIDs, has shown about each device of each node. The record is a permanent attribute of that node:
// `STATE TIME DIGEST [OFF_SECONDS [ORDER_SECONDS]]`. It counts only while the device has the options of that digest.
import { createHash } from 'node:crypto';
import { isSecretName } from '../../../host/secrets/names.ts';
import { getOwn } from '../../../own-property.ts';
import type { AttributeWrite } from '../../attributes.ts';
import type { View } from '../../cib/region-view.ts';
import { findMachine } from '../device.ts';
import type { DeviceUse } from './hazards.ts';
import { listPowerLevels } from './shape.ts';

const states = ['proved', 'failed', 'compared', 'stranger'] as const;

/**
 * `compared` and `stranger`: the device names the node's own machine, or another one; no drill has tried it.
 * `offSeconds`: the time from the order until the power was off. `orderSeconds`: the agent's whole time for that order.
 */
export type DrillRecord = Readonly<{
  state: (typeof states)[number];
  atMs: number;
  offSeconds: number | undefined;
  orderSeconds?: number | undefined;
}>;

/**
 * `record`: undefined if the device was never tried with these options. `isFirst`, `isLast`: the place of the device's
 * level.
 */
export type PowerProof = DeviceUse & Readonly<{ record: DrillRecord | undefined; isFirst: boolean; isLast: boolean }>;

const nameAttribute = ({ device }: DeviceUse): string => `cfha-fenced-by-${device.id}`;

/** Neither a new password, nor a timeout, nor another node changes what the device switches. */
const isIrrelevant = (option: string): boolean =>
  isSecretName(option) || /^pcmk_(host_(map|list)|action_limit)$|timeout|delay|retries|_script$/.test(option);

function digestOptions({ device, node }: DeviceUse): string {
  const options = Object.entries(device.attributes).filter(([name]) => !isIrrelevant(name));
  const lines = [device.agent, findMachine(device, node), ...options.map((pair) => pair.join('=')).toSorted()];
  return createHash('sha256').update(lines.join('\n')).digest('hex').slice(0, 12);
}

export function buildRecordWrite(
  use: DeviceUse,
  { state, atMs, offSeconds, orderSeconds }: DrillRecord,
): AttributeWrite {
  const value = [state, Math.floor(atMs / 1000), digestOptions(use), offSeconds ?? [], orderSeconds ?? []]
    .flat()
    .join(' ');
  return { node: use.node, name: nameAttribute(use), lifetime: 'forever', value };
}

function parseRecord(use: DeviceUse, value = ''): DrillRecord | undefined {
  const [, word, time, digest, ...times] = /^(\w+) (\d{1,11}) (\w+)(?: (\d+))?(?: (\d+))?/.exec(value) ?? [];
  const state = states.find((one) => one === word);
  if (state === undefined || digest !== digestOptions(use)) return undefined;
  const [offSeconds, orderSeconds] = times.filter(Boolean).map(Number);
  return { state, atMs: 1000 * Number(time), offSeconds, orderSeconds };
}

export function listPowerProofs({ nodes, fenceSetup }: View): readonly PowerProof[] {
  return nodes.flatMap(({ name: node, attributes }) =>
    listPowerLevels(fenceSetup, node).flatMap((devices, level, all) =>
      devices.map((device) => {
        const use = { device, node };
        const place = { isFirst: level === 0, isLast: level === all.length - 1 };
        return { ...use, ...place, record: parseRecord(use, getOwn(attributes, nameAttribute(use))) };
      }),
    ),
  );
}
