// The way into a machine: a node that has its own kernel, and runs in qemu.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import { nodeFiles, type Layout } from '../layout.ts';
import type { Command } from '../processes.ts';

/** The node's disk decides, so a save keeps the kind of each node. */
export function isMachine(layout: Layout, node: string): boolean {
  return existsSync(`${nodeFiles(layout, node).machine}/disk.qcow2`);
}

/** The command uses the connection of supervise-machine.sh, and exits with 255 while there is none. */
export function commandOnMachine(layout: Layout, node: string, argv: readonly string[]): Command {
  const options = ['-F', 'none', '-S', nodeFiles(layout, node).socket, '-o', 'ProxyCommand=false'];
  return { file: 'ssh', args: [...options, node, `exec ${formatCommandLine(argv)}`] };
}

/** Sends a command to qemu's monitor, and discards the answer. Throws if the machine is off. */
export async function sendToMonitor(layout: Layout, node: string, command: string): Promise<void> {
  await once(connect(nodeFiles(layout, node).monitor).end(`${command}\n`).resume(), 'close');
}
