// Measures the room in every directory that a failover needs.
import { readFile, realpath, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { MeasureContext, Measurer } from '../../measurements/measurer.ts';
import { readAgentParameters } from '../../status/agent-parameters.ts';
import { runServiceScript } from '../service-access.ts';
import { disksTopic, findShortages, type DirectoryRoom, type Shortage } from './shortage.ts';

/** Fence agents need /tmp, and the cluster's daemons talk through /dev/shm. The directories of the logs differ between distributions. */
const systemDirectories = [
  ...['/tmp', '/run', '/dev/shm', '/var/lib/pacemaker', '/var/lib/corosync'],
  ...['/var/log/pacemaker', '/var/log/corosync', '/var/log/cluster'],
];

/** Reads the data directory and then further directories. current_logfiles names the server's log, wherever log_directory puts it. */
const roomScript = `add() { cd -P "$data" 2>&-; cd -P "$1" 2>&-; }
read -r data
log=.; [ ! -r "$data/current_logfiles" ] || read -r _ log <"$data/current_logfiles"
for one in "$data" "$data/pg_wal" "$data"/pg_tblspc/*; do add "$one" && set -- "$@" "$PWD"; done
[ "$log" != . ] && add "\${log%/*}" && set -- "$@" "$PWD"
while read -r one; do add "$one" && set -- "$@" "$PWD"; done
[ $# = 0 ] || exec stat --file-system --printf='%S %b %a %c %d %n\\0' "$@"`;

async function measureDataDirectories(context: MeasureContext): Promise<readonly DirectoryRoom[]> {
  const { pgdata, tmpdir, logfile } = readAgentParameters(context.view);
  const logs = logfile.startsWith('/dev/') ? [] : [dirname(logfile)];
  const output = await runServiceScript(context, roomScript, [pgdata, tmpdir, ...logs]);
  return output
    .split('\0')
    .slice(0, -1)
    .map((line) => {
      const words = line.split(' ');
      const [unit = 0, blocks = 0, available = 0, total = 0, free = 0] = words.map(Number);
      const space = { total: unit * blocks, free: unit * available };
      return { path: words.slice(5).join(' '), holdsData: true, space, inodes: { total, free } };
    });
}

async function measureSystemDirectory(directory: string): Promise<readonly DirectoryRoom[]> {
  try {
    const path = await realpath(directory);
    const { bsize, blocks, bavail, files, ffree } = await statfs(path);
    return [
      {
        path,
        holdsData: false,
        space: { total: bsize * blocks, free: bsize * bavail },
        inodes: { total: files, free: ffree },
      },
    ];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

export const disksMeasurer: Measurer<Shortage[]> = {
  ...{ topic: disksTopic, intervalMs: 5000, limitMs: 10_000 },
  measure: async (context) => {
    const rooms = [...(await measureDataDirectories(context))];
    // One call at a time, so that a disk that hangs holds only one of Node's four threads.
    for (const directory of systemDirectories) rooms.push(...(await measureSystemDirectory(directory)));
    // The watcher's own mounts are read-only because of its sandbox.
    return findShortages(rooms, await readFile('/proc/1/mountinfo', 'utf8'));
  },
};
