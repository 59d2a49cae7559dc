// Reads the mounts, the disks and the watchdog of a node.
import { statSync } from 'node:fs';
import * as z from 'zod';
import { readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { readText } from '../../lib/host/files/disk.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { watchdogLevelHeader } from '../fencing/sbd/settings.ts';
import { diskSchema, readStorageFacts, storageFactsSchema } from './block-device.ts';
import { mountPointFactsSchema, placeSchema, readMountPoint } from './mount-point.ts';
import { readSbdDisk, sbdDiskFactsSchema } from '../fencing/sbd/disk.ts';

const mountedDiskSchema = diskSchema.extend({ mount: placeSchema }).optional();

export const deviceQuestionSchema = z.object({
  mounts: z.array(placeSchema).readonly(),
  storage: mountedDiskSchema,
  walStorage: mountedDiskSchema,
  sbd: z.object({ watchdog: z.string(), disks: z.array(z.string()).readonly(), settings: z.string() }),
});
export type DeviceQuestion = z.infer<typeof deviceQuestionSchema>;

export const deviceFactsSchema = z.object({
  /** The region's mount points: mounted device, device in /etc/fstab, owner and mode. */
  folders: recordOf(mountPointFactsSchema).exactOptional(),
  /** The states of `storage.device` and `postgres.wal.storage.device`; each undefined without its key. */
  storage: storageFactsSchema.optional(),
  walStorage: storageFactsSchema.optional(),
  /** The devices of `fencing.sbd` or `fencing.watchdog`; undefined without these keys. */
  sbd: z.object({ hasWatchdog: z.boolean(), disks: recordOf(sbdDiskFactsSchema) }).exactOptional(),
  /** What sbd's settings file is for. `level`: for `fencing.watchdog`. `disks`: it names shared disks. */
  sbdUse: z.enum(['disks', 'level']).optional(),
});
type DeviceFacts = z.infer<typeof deviceFactsSchema>;

function readSbdUse({ settings }: DeviceQuestion['sbd']): DeviceFacts['sbdUse'] {
  const lines = (readText(settings) ?? '').split('\n');
  if (lines.some((line) => /^SBD_DEVICE=.*\//.test(line))) return 'disks';
  return lines.includes(watchdogLevelHeader) ? 'level' : undefined;
}

export async function readDevices(exec: Exec, question: DeviceQuestion, user: string): Promise<DeviceFacts> {
  const { mounts, sbd } = question;
  const readDisk = async (disk: DeviceQuestion['storage']) => disk && readStorageFacts(exec, disk, disk.mount.at);
  const [folders, storage, walStorage, disks] = await Promise.all([
    Promise.all(mounts.map(async (place) => [place.at, await readMountPoint(exec, place, user)] as const)),
    readDisk(question.storage),
    readDisk(question.walStorage),
    Promise.all(sbd.disks.map(async (disk) => [disk, await readSbdDisk(exec, disk)] as const)),
  ]);
  const hasWatchdog = readOrUndefined(() => statSync(sbd.watchdog))?.isCharacterDevice() === true;
  return {
    ...(folders.length === 0 ? {} : { folders: Object.fromEntries(folders) }),
    storage,
    walStorage,
    ...(disks.length > 0 || hasWatchdog ? { sbd: { hasWatchdog, disks: Object.fromEntries(disks) } } : {}),
    sbdUse: readSbdUse(sbd),
  };
}
