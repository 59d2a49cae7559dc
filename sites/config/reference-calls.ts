// Finds cron jobs and boot scripts that still run Red Hat's `pgsql-*` failover scripts, which cfha replaces. Those
// scripts promote a site without a vote of the witnesses.
import { listDirectory, realPath } from '../../lib/host/files/disk.ts';
import { readSmallFile } from '../../lib/host/files/transfer.ts';
import { jobsByScriptName } from '../paths.ts';

const cronAndBootFiles = [
  '/etc/rc.local',
  '/etc/rc.d/rc.local',
  '/etc/crontab',
  '/var/spool/cron/root',
  '/var/spool/cron/crontabs/root',
];
const cronFolders = ['/etc/cron.d', '/etc/cron.hourly', '/etc/cron.daily'];

const scriptCallPattern = new RegExp(`^[^#]*?(/[\\w./-]*/)?(${Object.keys(jobsByScriptName).join('|')})(?![\\w.-])`);

/** A line of a cron file or of rc.local that runs the script `name`. `line` counts from 1. */
export type ScriptCall = Readonly<{ file: string; line: number; name: string }>;

/** Returns the name and the path of the Red Hat script that a command line runs; undefined if it runs none. */
export function parseScriptCall(line: string): { name: string; path: string } | undefined {
  const [, folder = '/usr/sbin/', name] = scriptCallPattern.exec(line) ?? [];
  return name === undefined ? undefined : { name, path: folder + name };
}

/** Returns the lines of cron's files and of rc.local, by file. `root`: a prefix for all paths. */
export function readCronAndBootFiles(root = ''): readonly Readonly<{ file: string; lines: readonly string[] }>[] {
  const inFolders = cronFolders.flatMap((folder) => listDirectory(root + folder).map((name) => `${folder}/${name}`));
  // cron ignores a name that ends with ~.
  const active = [...cronAndBootFiles, ...inFolders].filter((file) => !file.endsWith('~'));
  // On Enterprise Linux, /etc/rc.local is a link to /etc/rc.d/rc.local. Links are resolved so that no file is reported
  // twice.
  return [...new Set(active.map((file) => realPath(root + file)))].flatMap((file) => {
    const read = readSmallFile(file);
    return 'text' in read ? { file, lines: read.text.split('\n') } : [];
  });
}

/**
 * Returns the lines in cron files and rc.local that call one of Red Hat's `pgsql-*` scripts, unless that script is a
 * link to `cfha`.
 */
export function findReferenceScriptCalls(cfha: string, root = ''): readonly ScriptCall[] {
  return readCronAndBootFiles(root).flatMap(({ file, lines }) =>
    lines.flatMap((text, n) => {
      const call = parseScriptCall(text);
      if (call === undefined || realPath(root + call.path) === realPath(cfha)) return [];
      return { file, line: n + 1, name: call.name };
    }),
  );
}
