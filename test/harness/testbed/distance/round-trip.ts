// A distant node. Its cable ends in a bridge of its own, which a delay line joins to the switch. That works on a kernel
// without netem.
import { installPackages } from '../../suite/debian-packages.ts';
import { createGroups, killGroup } from '../host/cgroups.ts';
import type { Layout } from '../layout.ts';
import { farBridgeOf, hasLink, heal, isCut } from '../network.ts';
import { must } from '../processes.ts';

const python = '/usr/bin/python3';

/**
 * Adds to each round trip between the node and any other host; 0 ends that. It lasts over cuts, power cycles and loads,
 * until `down`.
 */
export async function setRoundTrip(layout: Layout, node: string, milliseconds: number): Promise<void> {
  const switchNs = layout.netns('switch');
  const link = (...args: readonly string[]) => must('ip', ['-n', switchNs, 'link', ...args]);
  const bridge = farBridgeOf(node);
  await killGroup(layout, bridge);
  if (await hasLink(switchNs, bridge)) await link('delete', bridge);
  if (milliseconds > 0) {
    const [near, far] = await startDelayLine(layout, node, milliseconds / 2);
    await link('add', bridge, 'up', 'type', 'bridge', 'mcast_snooping', '0');
    await link('set', near, 'master', 'br0', 'up');
    await link('set', far, 'master', bridge, 'up');
  }
  if (!isCut(layout, node)) await heal(layout, node);
}

/** Returns the names of the line's two ends. */
async function startDelayLine(layout: Layout, node: string, delayMs: number): Promise<readonly [string, string]> {
  installPackages({ python3: python });
  const ends = [`to-${node}`, `from-${node}`] as const;
  const [group = ''] = createGroups(layout, farBridgeOf(node));
  const onSwitch = ['nsenter', `--net=/run/netns/${layout.netns('switch')}`];
  const line = [python, `${import.meta.dirname}/delay-line.py`, String(delayMs), ...ends];
  await must('sh', ['-ec', 'echo $$ >"$0/cgroup.procs"; exec "$@"', group, ...onSwitch, ...line]);
  return ends;
}
