// Measures the size of a host: processors, memory, and the disk space for the operating system, the data and the WAL
// archive.
import { ownerShellFunctions } from '../../lib/host/files/owner-script.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { serviceUser } from '../files/data-directory.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { parseScriptOutput } from '../../lib/host/processes/script-output.ts';

/** All sizes are bytes. A value is undefined if the host has not reported it. */
export type Capacity = {
  readonly processors: number | undefined;
  readonly memory: number | undefined;
  readonly swap: number;
  /** The part of the memory that is reserved for huge pages. */
  readonly hugePages: number;
  /** The free space of the file systems with /var/lib and /var/log, by mount point. */
  readonly systemSpace: Readonly<Record<string, number>>;
  /** The size of `storage.device`. */
  readonly device: number | undefined;
  /**
   * The size to which the WAL archive can grow: its files and the free space. Measured only with
   * `postgres.archive.space`.
   */
  readonly archiveRoom: number | undefined;
};

/**
 * Prints the free and the used bytes of the WAL archive ($1). Runs as the service user, because root may have no access
 * to an NFS export. $2: whether the directory must be a mount point.
 */
const measureArchiveSpaceProgram = `[ "$2" = no ] || mountpoint -q -- "$1" || exit 0
echo "archive-free $(df -B1 --output=avail -- "$1" | tail -n 1)"
echo "archive-used $(du -sx -B1 -- "$1/." | cut -f 1)"`;

const capacityProgram = `echo "processors $(nproc)"
awk '$3 == "kB" { print $1, $2 }' /proc/meminfo
df -B1 --output=avail,target /var/lib /var/log | awk 'NR > 1 { print "system", $1, $2 }'
[ -b "$device" ] && echo "device $(blockdev --getsize64 "$device")"
[ -n "$archive" ] && as_user "$user" timeout -k 5 60 sh -c "$room" room "$archive" "$mounted"
echo end
`;

/** Returns the script that measures a host. The script changes nothing. */
export function formatCapacityScript({ storage, postgres }: RegionSpec): string {
  const { directory = '', space, mount } = postgres.archive ?? {};
  const variables = {
    device: storage?.device ?? '',
    archive: space === undefined ? '' : directory,
    mounted: mount === undefined ? 'no' : 'yes',
    user: serviceUser,
    room: measureArchiveSpaceProgram,
  };
  return formatAssignments(variables) + ownerShellFunctions + capacityProgram;
}

/** Parses the output of the capacity script. Throws `OperationalError` if the output is truncated. */
export function parseCapacity(result: Result): Capacity {
  const answer = parseScriptOutput(result);
  const read = (key: string, unit = 1): number | undefined => {
    const text = answer.one(key) ?? '';
    return /^ *\d+$/.test(text) ? Number(text) * unit : undefined;
  };
  const [free, used] = [read('archive-free'), read('archive-used')];
  const systems = answer.all('system').map((line) => line.split(' '));
  return {
    processors: read('processors'),
    memory: read('MemTotal:', 1024),
    swap: read('SwapTotal:', 1024) ?? 0,
    hugePages: read('Hugetlb:', 1024) ?? 0,
    systemSpace: Object.fromEntries(systems.map(([bytes, at = '']) => [at, Number(bytes)])),
    device: read('device'),
    archiveRoom: free === undefined || used === undefined ? undefined : free + used,
  };
}
