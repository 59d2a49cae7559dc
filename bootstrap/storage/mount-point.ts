// Inspects a mount point of a node, mounts it, and gives it to the service user. Each call can run again after an
// interruption.
import * as z from 'zod';
import { isRootControlledPath } from '../../lib/host/files/as-owner.ts';
import { createTemporaryDirectory, removeOwnDirectory } from '../../lib/host/files/directories.ts';
import { createFile, exists, listDirectory, makeDirectory, realPath } from '../../lib/host/files/disk.ts';
import { requireUser, execAs, findUser } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { appendSystemLine } from '../../lib/host/system-files/foreign-file.ts';
import { findFstabSource, findMountFault, isMountPoint } from '../../lib/node/facts/mounts.ts';
import { findNameOfId, readRights } from '../../lib/node/facts/owners.ts';
import { isBlockDevice } from './block-device.ts';
import { askProgram } from '../../lib/host/processes/ask.ts';
import { runChecked, succeeds } from '../../lib/host/processes/checked.ts';

export const mountPointFactsSchema = z
  .object({
    /** The source that is mounted now. */
    from: z.string().exactOptional(),
    /** The source that /etc/fstab names. */
    fstab: z.string().exactOptional(),
    /** As `findMountFault` has it; or `squashed`: the file server maps all users to the owner of the directory. */
    fault: z.enum(['silent', 'stale', 'squashed']).exactOptional(),
    owner: z.string(),
    mode: z.string(),
  })
  .readonly();
export type MountPointFacts = z.infer<typeof mountPointFactsSchema>;

export const placeSchema = z.object({ at: z.string(), from: z.string() });
type Place = z.infer<typeof placeSchema>;

const unknownRights = { owner: '', mode: '0000' };

export async function readMountPoint(exec: Exec, place: Place, user: string): Promise<MountPointFacts> {
  const [fault, from] = await Promise.all([findMountFault(exec, place.at), findMountedSource(exec, place)]);
  const fstab = findFstabSource(place.at);
  return {
    ...(from === '' ? {} : { from }),
    ...(fstab === undefined ? {} : { fstab }),
    ...(fault === undefined ? await readOwnership(exec, place.at, user) : { fault, ...unknownRights }),
  };
}

/**
 * findmnt prints the kernel's name of a device, and the region file may have a link, UUID= or LABEL=. So both names are
 * resolved before they are compared. Returns an empty text if nothing is mounted.
 */
async function findMountedSource(exec: Exec, { at, from }: Place): Promise<string> {
  const argv = ['findmnt', '-n', '-o', 'SOURCE', '--mountpoint', at] as const;
  const [source = ''] = (await exec({ argv, env: { LC_ALL: 'C.UTF-8' }, timeoutMs: 20_000 })).stdout.split('\n');
  if (source === '' || source === from) return source;
  const wanted = (await askProgram(exec, ['findfs', from])) ?? from;
  return isBlockDevice(wanted) && realPath(wanted) === realPath(source) ? from : source;
}

/**
 * An NFS server that maps user ids can report an owner that is unknown on this node. With mode 0700 only the owner can
 * write, so the service user counts as the owner if it can write. If `daemon`, who should have no access, can write
 * too, then the server maps all users to the owner (all_squash).
 */
async function readOwnership(exec: Exec, at: string, user: string): Promise<MountPointFacts> {
  const rights = readRights(at);
  if (rights === undefined) return unknownRights;
  const { uid, mode } = rights;
  const owner = await findNameOfId(exec, 'passwd', uid);
  if (owner === user || mode !== '0700' || !(await canWrite(exec, user, at))) return { owner, mode };
  return { owner: user, mode, ...((await canWrite(exec, 'daemon', at)) ? { fault: 'squashed' } : {}) };
}

/** access(2) tests the real user of a process, so a change of the effective user is not enough. */
async function canWrite(exec: Exec, name: string, path: string): Promise<boolean> {
  const user = await findUser(name, exec);
  return user !== undefined && succeeds(execAs(user, exec), ['test', '-w', path]);
}

const fstabPath = '/etc/fstab';
const ofRoot = { uid: 0, gid: 0 };

const mountSchema = placeSchema.extend({
  type: z.string(),
  options: z.string(),
  pass: z.string(),
  needsEmptyDirectory: z.boolean().optional(),
});
type WantedMount = z.infer<typeof mountSchema>;

/** Returns a line with the octal escapes of fstab(5). */
function formatFstabLine({ at, from, type, options, pass }: WantedMount): string {
  const escape = (character: string): string => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
  return [from, at, type, options, '0', pass].map((field) => field.replaceAll(/[\\ \t]/g, escape)).join(' ');
}

async function mountFromTable(exec: Exec, { at, from, type }: WantedMount, table: string): Promise<void> {
  if ((await findMountFault(exec, at)) === 'stale') await runChecked(exec, ['umount', '-l', at]);
  if (isMountPoint(at)) return;
  if (!exists(at)) makeDirectory(at, { ...ofRoot, mode: 0o755 });
  // With the option `bg` from the table, a failed mount of NFS would retry in the background and exit with 0.
  await runChecked(exec, ['mount', '--fstab', table, ...(type.startsWith('nfs') ? ['-o', 'fg'] : []), at]);
  // With the option nofail, mount exits with 0 although the device is missing.
  if (!isMountPoint(at)) throw new OperationalError(`${from} was not mounted at ${at}: check that it exists`);
}

/** A line gets into /etc/fstab only after mount(8) has used it, because a wrong one can stop the next boot. */
async function mountWithNewLine(exec: Exec, mount: WantedMount): Promise<void> {
  const line = formatFstabLine(mount);
  const folder = createTemporaryDirectory('/run/cfha-fstab.', { ...ofRoot, mode: 0o700 });
  try {
    createFile(`${folder}/fstab`, `${line}\n`, { ...ofRoot, mode: 0o600 });
    await mountFromTable(exec, mount, `${folder}/fstab`);
  } finally {
    removeOwnDirectory(folder);
  }
  appendSystemLine(fstabPath, line);
}

/** Mounts a file system now and at each boot, or replaces a stale mount. Changes no line that /etc/fstab has already. */
export const mountCall = defineNodeCall({
  name: 'mount',
  request: mountSchema,
  answer: z.void(),
  run: async (mount, { exec }) => {
    const { at, from, needsEmptyDirectory } = mount;
    // With a symbolic link, another user could make root mount the file system elsewhere at each boot.
    if (!isRootControlledPath(at))
      throw new OperationalError(
        `${at} is in a directory that users other than root can write to: choose a mount point that only root can change`,
      );
    if (needsEmptyDirectory === true && !isMountPoint(at) && listDirectory(at).length > 0)
      throw new OperationalError(
        `${at} has files, which the mount would hide: move them to ${from}, then run the same command again`,
      );
    await (findFstabSource(at) === undefined ? mountWithNewLine(exec, mount) : mountFromTable(exec, mount, fstabPath));
    await runChecked(exec, ['systemctl', 'daemon-reload']);
  },
});

/** Makes a user the owner of a mount point, and sets the mode as that user. */
export const ownMountPointCall = defineNodeCall({
  name: 'own-mount-point',
  request: z.object({ at: z.string(), mode: z.string(), user: z.string() }),
  answer: z.void(),
  run: async ({ at, mode, user: name }, { exec }) => {
    if (!isRootControlledPath(at))
      throw new OperationalError(
        `${at} is in a directory that users other than root can write to, so cfha does not change its owner`,
      );
    const user = await requireUser(name, exec);
    // chmod succeeds only for the owner, and always reaches the file server. stat would report the cached old owner for
    // a minute after a change on the file server.
    const chmod = ['chmod', '--', mode, at] as const;
    if (await succeeds(execAs(user, exec), chmod)) return;
    const { code, stderr } = await exec({ argv: ['chown', '-h', '--', `${name}:`, at] });
    if (code !== 0)
      throw new OperationalError(
        `${stderr}root cannot change the owner of ${at} to ${name}, perhaps because of root_squash. On the file server, change the owner of that directory to uid ${user.uid}`,
      );
    await runChecked(execAs(user, exec), chmod);
  },
});
