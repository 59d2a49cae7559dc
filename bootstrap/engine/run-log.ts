// Opens the log of a run that changes hosts, and tells the administrator where it is.
import { randomUUID } from 'node:crypto';
import { homedir, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { discardingLog, openLogFile, type Log } from '../../lib/host/log.ts';
import type { BootstrapRequest } from '../request.ts';

const rootLogFile = '/var/log/cfha/bootstrap.log';
const name = basename(rootLogFile);

/** Returns the places for the log, the best one first. */
export function listLogFiles(isRoot: boolean): readonly string[] {
  const own = join(homedir(), '.local/state/cfha', name);
  const temporary = join(tmpdir(), `cfha-log-${randomUUID()}`, name);
  return [...(isRoot ? [rootLogFile] : []), own, temporary];
}

export async function openRunLog(
  { logFiles, mode, printer }: Pick<BootstrapRequest, 'logFiles' | 'mode' | 'printer'>,
  secrets: readonly string[],
): Promise<Log> {
  if (mode !== 'apply') return discardingLog;
  for (const path of logFiles) {
    const log = await openLogFile(path, secrets);
    if (log === discardingLog) continue;
    printer.log(path);
    return log;
  }
  printer.hint(`This run has no log, because cfha cannot write ${logFiles.join(' or ')}`);
  return discardingLog;
}
