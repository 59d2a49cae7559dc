// Finds cron jobs and boot scripts that still run the reference architecture's scripts. Those scripts promote a site without a vote of the
// witnesses.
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

/**
 * Returns a problem for each line in cron files and rc.local that calls a script of the reference architecture. A call is not reported if
 * the script is only a link to `cfha`. `root`: a prefix for all paths.
 */
export function findReferenceScriptCalls(cfha: string, root = ''): readonly string[] {
  const inFolders = cronFolders.flatMap((folder) => listDirectory(root + folder).map((name) => `${folder}/${name}`));
  // On Enterprise Linux, /etc/rc.local is a link to /etc/rc.d/rc.local. Links are resolved so that no file is reported twice.
  const files = new Set([...cronAndBootFiles, ...inFolders].map((file) => realPath(root + file)));
  return [...files].flatMap((file) => {
    const read = readSmallFile(file);
    return ('text' in read ? read.text.split('\n') : []).flatMap((line, n) => {
      const [, folder = '/usr/sbin/', name] = scriptCallPattern.exec(line) ?? [];
      if (name === undefined || realPath(root + folder + name) === realPath(cfha)) return [];
      return `${file}, line ${n + 1}, runs the former script ${name}, which ignores cfha and its witnesses: both sites could be primary. Remove that line, then run cfha sites install again`;
    });
  });
}
