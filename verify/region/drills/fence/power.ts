// Switches and queries a node's power through the fence agents, so that Pacemaker has no record of it.
import { formatAgentCommand } from '../../../../lib/pacemaker/fencing/agent-call.ts';
import { findMachine, type Device } from '../../../../lib/pacemaker/fencing/device.ts';
import { findShape, listPowerLevels } from '../../../../lib/pacemaker/fencing/power/shape.ts';
import { readRebootTimeout } from '../../../../lib/pacemaker/fencing/timeout.ts';
import type { UndoScript } from '../../../drills/drill.ts';
import { fenceAgentSeconds, type PowerAction } from '../../../drills/power-programs.ts';
import type { RegionBaseline } from '../../drill.ts';

export const listLevels = ({ cib }: RegionBaseline, node: string): readonly (readonly Device[])[] =>
  listPowerLevels(cib.view.fenceSetup, node);

export const isOutlet = (device: Device): boolean => findShape(device) === 'outlets';

/** A board answers only while its server has power. */
export const putOutletsFirst = (devices: readonly Device[]): readonly Device[] =>
  devices.toSorted((a, b) => Number(isOutlet(b)) - Number(isOutlet(a)));

const limitCall = (device: Device): number => Math.max(fenceAgentSeconds, readRebootTimeout(device));

/** Returns the seconds that a step may take to call each of the devices. */
export const limitStep = (devices: readonly Device[]): number =>
  devices.reduce((seconds, device) => seconds + limitCall(device), 30);

/**
 * Returns a command that calls one device after the other, until one fails. With PCMK_service, an agent drops its own
 * timeouts, as it does in a fencing. The option `delay` only decides a race.
 */
export function buildPowerCommand(devices: readonly Device[], node: string, action: PowerAction): string {
  const calls = devices.map((device) => {
    const { delay: _, ...attributes } = device.attributes;
    const plug = findMachine(device, node) ?? node;
    return formatAgentCommand({ device: { ...device, attributes }, action, node, plug }, limitCall(device));
  });
  return `( ${action === 'off' ? 'export PCMK_service=pacemaker-fenced; ' : ''}${calls.join(' && ')} )`;
}

/** The output of the fence agent is dropped, because it may contain the password. */
export function listPowerOnScripts(s: RegionBaseline, on: string, target: string): readonly UndoScript[] {
  return putOutletsFirst(listLevels(s, target).flat()).map((device) => ({
    on,
    script: `${buildPowerCommand([device], target, 'on')} >/dev/null 2>&1`,
    proof: `${buildPowerCommand([device], target, 'status')} >/dev/null 2>&1`,
    problem: `the fence device ${device.id} does not report ${target} as on`,
  }));
}
