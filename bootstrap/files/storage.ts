// Scripts that create file systems and mount them. Each script can run again after an interruption.
import { createHash } from 'node:crypto';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { rootScriptArgv } from '../../lib/host/files/owner-script.ts';
import { formatAssignments, quoted } from '../../lib/host/processes/shell.ts';
import { editFileFunctions } from '../../lib/host/system-files/foreign-file.ts';
import { serviceUser } from './data-directory.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { listArchiveMounts, type Mount } from '../../region/inventory/mounts.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import type { DiskKeys } from '../../region/file/schema/storage.ts';

export type NodeStorage = {
  readonly device: string;
  readonly filesystem: 'ext4' | 'xfs';
  readonly group: string;
  readonly volume: string;
  /**
   * Tag of the LVM volume group. The tag and the UUID of the file system show that cfha created this storage for this
   * node.
   */
  readonly tag: string;
  readonly uuid: string;
  readonly mount: Mount;
};

/** Returns device, file system and mount for a node's data; undefined without `storage` in the region file. */
export function deriveNodeStorage(
  { region, storage }: RegionSpec,
  { home }: NodeLayout,
  node: string,
): NodeStorage | undefined {
  if (storage === undefined) return undefined;
  const uuid = deriveUuid(`cfha storage of ${region} on ${node.toLowerCase()}`);
  return describeDisk(storage, { uuid, tag: `cfha-${region}`, at: storage.mount ?? home, options: 'defaults' });
}

/**
 * A node without its WAL disk still boots, votes and fences. `nofail` alone would let Pacemaker start before the mount.
 */
const walMountOptions = 'nofail,x-systemd.before=pacemaker.service';

/** Returns device, file system and mount for a node's WAL; undefined without `postgres.wal.storage`. */
export function deriveWalStorage({ region, postgres: { wal } }: RegionSpec, node: string): NodeStorage | undefined {
  if (wal?.storage === undefined) return undefined;
  const uuid = deriveUuid(`cfha WAL storage of ${region} on ${node.toLowerCase()}`);
  const disk = describeDisk(wal.storage, {
    uuid,
    tag: `cfha_wal-${region}`,
    at: wal.directory,
    options: walMountOptions,
  });
  return { ...disk, mount: { ...disk.mount, needsEmptyDirectory: true } };
}

function describeDisk(
  { device, filesystem, lvm }: DiskKeys,
  { uuid, tag, at, options }: Readonly<Record<'uuid' | 'tag' | 'at' | 'options', string>>,
): NodeStorage {
  return {
    device,
    filesystem,
    uuid,
    group: lvm?.group ?? '',
    volume: lvm?.volume ?? '',
    tag,
    mount: {
      at,
      from: `UUID=${uuid}`,
      type: filesystem,
      options,
      mode: '0755',
      pass: filesystem === 'ext4' ? '2' : '0',
    },
  };
}

/**
 * Returns a UUID that depends only on `text`, so that a later run recognises the file system that an earlier run has
 * created.
 */
function deriveUuid(text: string): string {
  const hex = createHash('sha256').update(text).digest('hex');
  return [hex.slice(0, 8), hex.slice(8, 12), `4${hex.slice(13, 16)}`, `8${hex.slice(17, 20)}`, hex.slice(20, 32)].join(
    '-',
  );
}

/**
 * The shell function `blank DEVICE [BYTES]`. A device is blank if it has no signature, partition or volume, is not in
 * use, and has only zeros at its start and end. The function also fails for a device smaller than BYTES (32 MB by
 * default).
 */
export const blankDeviceFunction = `
blank() {
  least=\${2:-33554432}
  size=$(blockdev --getsize64 "$1") && [ "$size" -ge "$least" ] || return 1
  [ -z "$(wipefs -n "$1")" ] && [ "$(lsblk -n -o NAME "$1" | wc -l)" = 1 ] || return 1
  grep -q "^$(readlink -f "$1") " /proc/mounts /proc/swaps && return 1
  cmp -s -n $((least / 2)) "$1" /dev/zero || return 1
  dd if="$1" bs=1048576 skip=$((size / 1048576 - 1)) count=1 2>/dev/null | cmp -s -n 1048576 - /dev/zero
}
`;

/**
 * Shell functions that test the storage device: `blank`, `grouped` (cfha created its volume group) and `made` (cfha
 * created its file system).
 */
const deviceCheckFunctions = `${blankDeviceFunction}# Whether cfha created the volume group, on this device.
grouped() { vgs --noheadings -o vg_tags,pv_name "$group" 2>/dev/null | grep -q "^ *$tag *$(readlink -f "$device")\\$"; }
made() { [ "$(blkid -p -o value -s UUID "$1" 2>/dev/null)" = "$uuid" ]; }
`;

/**
 * Returns the script that creates the logical volume and the file system if they are missing. The script refuses a
 * device that is not blank.
 */
export function formatStorageScript({ device, filesystem, group, volume, tag, uuid }: NodeStorage): string {
  // shellcheck disable=SC2154 -- the script below assigns uuid
  const mkfs = filesystem === 'ext4' ? 'mkfs.ext4 -q -U "$uuid"' : 'mkfs.xfs -q -m uuid="$uuid"';
  return `set -eu
${formatAssignments({ device, group, volume, tag, uuid })}${deviceCheckFunctions}
refuse() { echo "$1 is not blank: nothing was done" >&2; exit 1; }
target=$device
if [ -n "$group" ]; then
  grouped || { blank "$device" || refuse "$device"; vgcreate -q --addtag "$tag" "$group" "$device" >/dev/null; }
  target=/dev/$group/$volume
  [ -e "$target" ] || lvcreate -q -y -W y -l 100%FREE -n "$volume" "$group" >/dev/null
fi
made "$target" && exit 0
[ -n "$group" ] && [ -z "$(wipefs -n "$target")" ] || blank "$target" || refuse "$target"
${mkfs} "$target"
`;
}

// The shell function `mount_fault DIRECTORY` prints `silent` if the file server does not answer, and `stale` for a
// stale NFS handle. `stat -f` always queries the file server, whereas other calls may be answered from the cache.
// Without the timeout, stat would wait forever on a hard mount.
const mountFaultFunction = `
mount_fault() {
  said=$(LC_ALL=C timeout -s KILL 20 stat -f -- "$1" 2>&1)
  case $?:$said in 137:*) echo silent ;; *'Stale file handle'*) echo stale ;; esac
} 2>/dev/null
`;

// `fstab_word TEXT` prints a field with the octal escapes of fstab(5). `fstab_source DIRECTORY` prints the source of a
// mount point in that form. findmnt is not used, because it resolves paths, and so waits for a file server that does
// not answer.
export const fstabFunctions = String.raw`
fstab_word() { printf '%s\n' "$1" | sed -e 's/\\/\\134/g' -e 's/ /\\040/g' -e 's/\t/\\011/g'; }
fstab_source() {
  [ ! -e /etc/fstab ] || at=$(fstab_word "$1") awk '{ sub(/\/+$/, "", $2) } $1 !~ /^#/ && $2 == ENVIRON["at"] { print $1; exit }' /etc/fstab
}
`;

// The mount is refused if a user other than root can write to a directory above the mount point. With a symbolic link,
// that user could make root mount the file system elsewhere at each boot. NFS is mounted with `fg`. With the option
// `bg` from /etc/fstab, a failed mount would retry in the background and exit with 0. A new line gets into /etc/fstab
// only after mount(8) has used it, because a wrong one can stop the next boot.
const mountProgram = `${mountFaultFunction}${fstabFunctions}${editFileFunctions}roots_alone "$1" || {
  echo "$1 is in a directory that users other than root can write to: choose a mount point that only root can change" >&2
  exit 1
}
if [ "$6" = empty ] && ! mountpoint -q -- "$1" && [ -n "$(find "$1" -mindepth 1 -print -quit 2>/dev/null)" ]; then
  echo "$1 has files, which the mount would hide: move them to $2, then run the same command again" >&2
  exit 1
fi
table=/etc/fstab
if [ -z "$(fstab_source "$1")" ]; then
  table=$(mktemp /run/cfha-fstab.XXXXXX)
  trap 'rm -f -- "$table"' EXIT
  printf '%s %s %s %s 0 %s\\n' "$(fstab_word "$2")" "$(fstab_word "$1")" "$3" "$(fstab_word "$4")" "$5" >"$table"
fi
[ "$(set +e; mount_fault "$1")" != stale ] || umount -l "$1"
mkdir -p -- "$1"
mountpoint -q -- "$1" || case $3 in nfs*) mount --fstab "$table" -o fg "$1" ;; *) mount --fstab "$table" "$1" ;; esac
# With the option nofail, mount exits with 0 although the device is missing.
mountpoint -q -- "$1" || { echo "$2 was not mounted at $1: check that it exists" >&2; exit 1; }
[ "$table" = /etc/fstab ] || append_line /etc/fstab "$(cat "$table")"
systemctl daemon-reload`;

/**
 * Returns the command that adds a mount to /etc/fstab and mounts it, or replaces a mount with a stale NFS handle. The
 * command changes no line that /etc/fstab has already.
 */
export function mountArgv({ at, from, type, options, pass, needsEmptyDirectory }: Mount): Argv {
  const content = needsEmptyDirectory === true ? 'empty' : 'any';
  return rootScriptArgv(mountProgram, ['mount', at, from, type, options, pass, content]);
}

// The program tests the ownership by running chmod as the service user: chmod succeeds only for the owner, and always
// reaches the file server. stat is not used, because it prints the cached old owner for a minute after a change on the
// file server.
const changeOwnerProgram = `roots_alone "$1" || { echo "$1 is in a directory that users other than root can write to, so cfha does not change its owner" >&2; exit 1; }
as_user "$3" chmod -- "$2" "$1" 2>/dev/null && exit 0
chown -h -- "$3:" "$1" || {
  echo "root cannot change the owner of $1 to $3, perhaps because of root_squash. On the file server, change the owner of that directory to uid $(id -u "$3")" >&2
  exit 1
}
as_user "$3" chmod -- "$2" "$1"`;

/**
 * Returns the command that makes the service user the owner of a mount point, and sets the mode. If the owner is
 * correct already, the command only sets the mode, as the service user.
 */
export function changeOwnerArgv(at: string, mode: string, user = serviceUser): Argv {
  return rootScriptArgv(changeOwnerProgram, ['own', at, mode, user]);
}

// The shell function `place DIRECTORY SOURCE` prints the state of a mount point: its source, /etc/fstab entry, fault,
// owner and mode. findmnt prints the kernel's device name, and /etc/fstab may have a link, UUID= or LABEL=. Therefore
// both names are resolved to a device before they are compared.
//
// An NFS server that maps user ids can report an owner that is unknown on this node. With mode 0700 only the owner can
// write, so the service user counts as the owner if it can write. The function then repeats the test as `daemon`, a
// user who should have no access. If that user can write too, the NFS server maps all users to the owner (all_squash),
// and the fault is `squashed`.
const printMountFunction = `${mountFaultFunction}${fstabFunctions}
can_write() { as_user "$1" test -w "$2" 2>/dev/null; }
place() {
  fault=$(mount_fault "$1")
  source=$(timeout -s KILL 20 env LC_ALL=C.UTF-8 findmnt -n -o SOURCE --mountpoint "$1" | head -n 1)
  wanted=$(findfs "$2" 2>/dev/null) || wanted=$2
  if [ -b "$wanted" ] && [ "$(readlink -f "$wanted")" = "$(readlink -f "$source")" ]; then source=$2; fi
  rights=$([ -n "$fault" ] || stat -c '%U 0%a' "$1" 2>/dev/null)
  case $rights in
    '${serviceUser} '*) ;;
    *' 0700') if can_write ${serviceUser} "$1"; then rights='${serviceUser} 0700'; ! can_write daemon "$1" || fault=squashed; fi ;;
  esac
  point=$(fstab_word "$1")
  printf '%s\\n' "mount $point $(fstab_word "$source")" "fstab $point $(fstab_source "$1")" "fault $point $fault" "folder $point $rights"
}
`;

/** Returns shell code that prints the state of a device, in a line that begins with `key`. */
function formatDeviceStateScript(key: string, storage: NodeStorage | undefined): string {
  if (storage === undefined) return '';
  const { device, group, volume, tag, uuid, mount } = storage;
  return `${formatAssignments({ key, point: mount.at, device, group, volume, tag, uuid })}${deviceCheckFunctions}
target=$device; [ -z "$group" ] || target=/dev/$group/$volume
if [ ! -b "$device" ]; then echo "$key absent"
elif made "$target"; then echo "$key made $(findmnt -n -o UUID --mountpoint "$point" | grep -x "$uuid")"
elif blank "$device" || { [ -n "$group" ] && grouped; }; then echo "$key blank"
else
  is=$(wipefs -n --noheadings --output TYPE,LABEL "$device" | tr -s ' \\n' ' ')
  echo "$key foreign \${is:-unknown data, partitions, or in use}"
fi
`;
}

/**
 * Returns shell code for look-script.ts that prints the node's mounts, the state of its storage device, and its static
 * routes. The code needs `ownerShellFunctions`.
 */
export function formatStorageAndRoutesScript(spec: RegionSpec, layout: NodeLayout, node: string): string {
  const mounts = listMounts(spec, layout, node);
  return `${printMountFunction}
${mounts.map(({ at, from }) => `place ${quoted(at)} ${quoted(from)}\n`).join('')}
${formatDeviceStateScript('storage', deriveNodeStorage(spec, layout, node))}
${formatDeviceStateScript('wal-storage', deriveWalStorage(spec, node))}
{ ip -4 -o route show; ip -6 -o route show; } | sed -n 's/^\\([0-9a-f.:/]*\\) via \\([0-9a-f.:]*\\) dev \\([^ ]*\\).*/route \\1 \\2 \\3/p'
`;
}

/**
 * Returns the mounts that the region file defines for a node: the file systems for the data and the WAL, then the WAL
 * archives.
 */
export function listMounts(spec: RegionSpec, layout: NodeLayout, node: string): readonly Mount[] {
  const disks = [deriveNodeStorage(spec, layout, node), deriveWalStorage(spec, node)];
  return [...disks.flatMap((disk) => disk?.mount ?? []), ...listArchiveMounts(spec, node)];
}
