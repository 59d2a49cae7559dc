// Inspects and formats the block devices of a node. Only a blank device is ever written, and each call can run again
// after an interruption.
import { readFileSync, statSync } from 'node:fs';
import * as z from 'zod';
import { readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { exists, realPath } from '../../lib/host/files/disk.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { askProgram } from '../../lib/host/processes/ask.ts';
import { runChecked, succeeds } from '../../lib/host/processes/checked.ts';

export const diskSchema = z.object({
  device: z.string(),
  filesystem: z.enum(['ext4', 'xfs']),
  /** Empty without LVM. */
  group: z.string(),
  volume: z.string(),
  /** The tag of the volume group and the UUID of the file system show that cfha created this storage for this node. */
  tag: z.string(),
  uuid: z.string(),
});
export type Disk = Readonly<z.infer<typeof diskSchema>>;

/** `made`: cfha has created the file system. `foreign`: the device has other content, which `is` describes. */
export const storageFactsSchema = z
  .object({
    state: z.enum(['absent', 'blank', 'made', 'foreign']),
    mounted: z.boolean().exactOptional(),
    is: z.string().exactOptional(),
  })
  .readonly();
export type StorageFacts = z.infer<typeof storageFactsSchema>;

const megabyte = 1024 * 1024;

export const isBlockDevice = (path: string): boolean => readOrUndefined(() => statSync(path))?.isBlockDevice() === true;

const hasNoSignature = async (exec: Exec, device: string): Promise<boolean> =>
  (await askProgram(exec, ['wipefs', '-n', device])) === '';

const hasNoParts = async (exec: Exec, device: string): Promise<boolean> =>
  (await askProgram(exec, ['lsblk', '-n', '-o', 'NAME', device]))?.split('\n').length === 1;

function isInUse(device: string): boolean {
  const tables = ['/proc/mounts', '/proc/swaps'].filter(exists).map((file) => readFileSync(file, 'utf8'));
  return tables.some((table) => `\n${table}`.includes(`\n${realPath(device)} `));
}

/**
 * A device is blank if it has at least `leastBytes`, has no signature, partition or volume, is not in use, and has only
 * zeros at its start and end. A device that cannot be inspected is not blank.
 */
export async function isBlank(exec: Exec, device: string, leastBytes = 32 * megabyte): Promise<boolean> {
  const bytes = Number((await askProgram(exec, ['blockdev', '--getsize64', device])) ?? 0);
  if (!(bytes >= leastBytes) || isInUse(device) || !(await hasNoSignature(exec, device))) return false;
  if (!(await hasNoParts(exec, device))) return false;
  const hasZeros = (from: number, count: number) =>
    succeeds(exec, ['cmp', '-s', '-n', String(count), '-i', `${from}:0`, device, '/dev/zero']);
  return (await hasZeros(0, leastBytes / 2)) && hasZeros((Math.floor(bytes / megabyte) - 1) * megabyte, megabyte);
}

export async function requireBlank(exec: Exec, device: string, leastBytes?: number): Promise<void> {
  if (!(await isBlank(exec, device, leastBytes)))
    throw new OperationalError(`${device} is not blank: nothing was done`);
}

/** Whether cfha has created the volume group, on this device. */
async function hasOwnGroup(exec: Exec, { device, group, tag }: Disk): Promise<boolean> {
  if (group === '') return false;
  const { stdout } = await exec({ argv: ['vgs', '--noheadings', '-o', 'vg_tags,pv_name', group] });
  return stdout.split('\n').some((line) => line.trim().replace(/ +/, ' ') === `${tag} ${realPath(device)}`);
}

const locateFileSystem = ({ device, group, volume }: Disk): string =>
  group === '' ? device : `/dev/${group}/${volume}`;

async function hasOwnFileSystem(exec: Exec, disk: Disk): Promise<boolean> {
  return (await askProgram(exec, ['blkid', '-p', '-o', 'value', '-s', 'UUID', locateFileSystem(disk)])) === disk.uuid;
}

/** `point`: where the file system belongs. */
export async function readStorageFacts(exec: Exec, disk: Disk, point: string): Promise<StorageFacts> {
  const { device, uuid } = disk;
  if (!isBlockDevice(device)) return { state: 'absent', mounted: false, is: '' };
  if (await hasOwnFileSystem(exec, disk)) {
    const { stdout } = await exec({ argv: ['findmnt', '-n', '-o', 'UUID', '--mountpoint', point] });
    const mounted = stdout.split('\n').includes(uuid);
    return { state: 'made', mounted, is: mounted ? uuid : '' };
  }
  if ((await isBlank(exec, device)) || (await hasOwnGroup(exec, disk)))
    return { state: 'blank', mounted: false, is: '' };
  const { stdout } = await exec({ argv: ['wipefs', '-n', '--noheadings', '--output', 'TYPE,LABEL', device] });
  const is = stdout.trim().replaceAll(/\s+/g, ' ') || 'unknown data, partitions, or in use';
  return { state: 'foreign', mounted: false, is };
}

async function createVolume(exec: Exec, disk: Disk): Promise<void> {
  const { device, group, volume, tag } = disk;
  if (!(await hasOwnGroup(exec, disk))) {
    await requireBlank(exec, device);
    await runChecked(exec, ['vgcreate', '-q', '--addtag', tag, group, device]);
  }
  if (!exists(locateFileSystem(disk)))
    await runChecked(exec, ['lvcreate', '-q', '-y', '-W', 'y', '-l', '100%FREE', '-n', volume, group]);
}

/** Creates the logical volume and the file system, if they are missing. */
export const formatDiskCall = defineNodeCall({
  name: 'format-disk',
  request: diskSchema,
  answer: z.void(),
  run: async (disk, { exec }) => {
    const { group, filesystem, uuid } = disk;
    const target = locateFileSystem(disk);
    if (group !== '') await createVolume(exec, disk);
    if (await hasOwnFileSystem(exec, disk)) return;
    // A volume of cfha's own group need not have zeros.
    if (group === '' || !(await hasNoSignature(exec, target))) await requireBlank(exec, target);
    const identity = filesystem === 'ext4' ? ['-U', uuid] : ['-m', `uuid=${uuid}`];
    await runChecked(exec, [`mkfs.${filesystem}`, '-q', ...identity, target]);
  },
});
