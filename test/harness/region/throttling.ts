// Pacemaker's throttle, on hosts that share one kernel.
import type { Testbed } from '../testbed/testbed.ts';
import { expect } from '../waiting.ts';

/**
 * All containers report the load average of the one machine. Pacemaker would treat an idle node as overloaded, and run
 * only one action at a time in the cluster of that node.
 */
export async function turnOffThrottling(testbed: Testbed, node: string): Promise<void> {
  const { code, stderr } = await testbed.exec(node, ['crm_attribute', '--name=load-threshold', '--update=10000%']);
  expect(code === 0, `${node}: load-threshold was not set: ${stderr}`);
}
