// Reads and writes the header of a disk of `fencing.sbd`. sbd(8).
import * as z from 'zod';
import { defineNodeCall } from '../../../lib/host/node-calls/call.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { isBlank, isBlockDevice, requireBlank } from '../../storage/block-device.ts';
import { askProgram } from '../../../lib/host/processes/ask.ts';
import { runChecked } from '../../../lib/host/processes/checked.ts';

/** `made`: the disk has an sbd header. `timeouts`: the header's `watchdog` and `msgwait`, in seconds. */
export const sbdDiskFactsSchema = z.union([
  z.object({ state: z.enum(['absent', 'blank', 'foreign']) }).readonly(),
  z.object({ state: z.literal('made'), uuid: z.string(), timeouts: z.array(z.number()).readonly() }).readonly(),
]);
export type SbdDiskFacts = z.infer<typeof sbdDiskFactsSchema>;

/** The size leaves a margin: sbd's header and message slots take 4 MB on a disk with sectors of 4 kB. */
const smallestDiskBytes = 8 * 1024 * 1024;

export async function readSbdDisk(exec: Exec, disk: string): Promise<SbdDiskFacts> {
  if (!isBlockDevice(disk)) return { state: 'absent' };
  const header = await askProgram(exec, ['sbd', '-d', disk, 'dump'], 20);
  if (header === undefined) return { state: (await isBlank(exec, disk, smallestDiskBytes)) ? 'blank' : 'foreign' };
  const timeouts = [...header.matchAll(/^Timeout \((?:watchdog|msgwait)\) *: *(\d+)/gm)].map(([, n]) => Number(n));
  return { state: 'made', uuid: /^UUID *: *(\S+)/m.exec(header)?.[1] ?? '', timeouts };
}

export const createSbdDiskCall = defineNodeCall({
  name: 'create-sbd-disk',
  request: z.object({ disk: z.string(), watchdogSeconds: z.number(), messageWaitSeconds: z.number() }),
  answer: z.void(),
  run: async ({ disk, watchdogSeconds, messageWaitSeconds }, { exec }) => {
    await requireBlank(exec, disk, smallestDiskBytes);
    const timeouts = ['-1', String(watchdogSeconds), '-4', String(messageWaitSeconds)];
    await runChecked(exec, ['sbd', '-d', disk, ...timeouts, 'create']);
  },
});
