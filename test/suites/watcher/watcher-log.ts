// Follows the watcher by its log, and signals the postmaster that it watches.
import { primaryOf } from '../../harness/region/seen.ts';
import { untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { data, shell } from '../../harness/region/words.ts';
import { waitUntil } from '../../harness/waiting.ts';

export const readWatcherLog = (stage: Stage, node: string): Promise<string> =>
  shell(stage, node, 'journalctl -b -o cat --unit=cfha-watcher');

export const waitForLine = (stage: Stage, node: string, line: RegExp) =>
  waitUntil(`the watcher of ${node} logs ${line.source}`, async () => line.test(await readWatcherLog(stage, node)), 60);

/** Returns the primary, once its watcher has found the postmaster. */
export async function waitForWatcher(stage: Stage): Promise<string> {
  const primary = primaryOf(await untilHealthy(stage, 180)) ?? '';
  const pid = (await shell(stage, primary, `head -n1 ${data}/postmaster.pid`)).trim();
  await waitForLine(stage, primary, new RegExp(`watching the postmaster ${pid}\\n`));
  return primary;
}

export const signalPostmaster = (stage: Stage, node: string, signal: string) =>
  shell(stage, node, `kill -${signal} $(head -n1 ${data}/postmaster.pid)`);
