// Runs the storage guard as a child of the watcher. The watcher reads the data disk synchronously, and so may hang with
// it.
import { runOwnCommand } from '../../lib/host/processes/own-executable.ts';
import type { WatcherContext } from '../region.ts';

/**
 * Returns when the guard has ended. Throws while the cluster does not answer, because the guard could not start then.
 */
export async function superviseStorageGuard(
  { readRegion, signal }: WatcherContext,
  limitSeconds: number,
): Promise<void> {
  const { view } = await readRegion();
  await runOwnCommand(
    ['watcher', '--storage-guard', `--resource=${view.resource}`, `--storage-limit=${limitSeconds}`],
    signal,
  );
}
