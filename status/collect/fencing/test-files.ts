// The files through which `cfha status` and the test of the fence devices on the same node inform each other.
import { statSync } from 'node:fs';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { exists, setFileTime } from '../../../lib/host/files/disk.ts';
import type { FenceProof } from '../../../lib/pacemaker/fencing/device.ts';
import { measurerDirectory, watcherDirectory } from '../../../meta/watcher.ts';
import { readJsonFile, writeJsonIfChanged } from '../../../lib/host/files/json-files.ts';

/** Returns the runtime directory of the service that measures on this node. */
export const findTestDirectory = (): string => (exists(watcherDirectory) ? watcherDirectory : measurerDirectory);

const locateResult = (): string => `${findTestDirectory()}/fence-test.json`;
const locateRequest = (): string => `${findTestDirectory()}/fence-test.asked`;

/** Returns the time and the duration of this node's last test; undefined if there is none. */
export function readFenceTestResult(): FenceProof | undefined {
  return exists(locateResult()) ? (readJsonFile(locateResult()) as FenceProof | undefined) : undefined;
}

export function saveFenceTestResult(proof: FenceProof): void {
  writeJsonIfChanged(locateResult(), proof);
  if (exists(locateRequest())) return;
  writeJsonIfChanged(locateRequest(), null);
  setFileTime(locateRequest(), 0);
}

/** Makes the next test come sooner. The file's time holds the monotonic clock. */
export function askForFenceTest(): void {
  try {
    setFileTime(locateRequest(), monotonicMs());
  } catch (error) {
    // No test runs here, or the caller may only read.
    if (!['ENOENT', 'EACCES', 'EROFS'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

export const readAskedMs = (): number => statSync(locateRequest(), { throwIfNoEntry: false })?.mtimeMs ?? 0;
