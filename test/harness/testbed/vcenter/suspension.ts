// A suspended machine: its processes keep their memory and stand still, and its kernel answers no packet.
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { groupsOf } from '../host/cgroups.ts';
import type { Layout } from '../layout.ts';
import { isCut } from '../network.ts';
import { must } from '../processes.ts';

/** The mark is an empty control group, so a power-off removes it. A node that is frozen without it has only stalled. */
const markOf = (layout: Layout, node: string): string => `${groupsOf(layout, node)[0]}/suspended`;

export const isSuspended = (layout: Layout, node: string): boolean => existsSync(markOf(layout, node));

export async function suspend(layout: Layout, node: string): Promise<void> {
  writeFileSync(`${groupsOf(layout, node)[0]}/cgroup.freeze`, '1');
  mkdirSync(markOf(layout, node));
  await must('ip', ['-n', layout.netns('switch'), 'link', 'set', node, 'nomaster']);
}

export async function resume(layout: Layout, node: string): Promise<void> {
  if (!isCut(layout, node)) await must('ip', ['-n', layout.netns('switch'), 'link', 'set', node, 'master', 'br0']);
  writeFileSync(`${groupsOf(layout, node)[0]}/cgroup.freeze`, '0');
  rmdirSync(markOf(layout, node));
}
