// The private node attribute in which a node publishes what it has measured about itself. Pacemaker logs each change,
// so the value has no heartbeat. Instead the publisher renews a stamp on its own node, and the agent's monitor
// withdraws the value if the stamp is old.
import { existsSync, statSync } from 'node:fs';
import { measurerDirectory, watcherDirectory } from '../../meta/watcher.ts';
import { monotonicMs } from '../host/clock.ts';
import { deleteFile, replaceFile, setFileTime } from '../host/files/disk.ts';
import { getOwnIdentity } from '../host/identity.ts';
import type { Argv, Exec } from '../host/processes/exec.ts';
import { publishPrivatelyArgv } from './private-attributes.ts';

export const measurementAttribute = 'cfha-measured';
const maxStampAgeMs = 15_000;

export function publishMeasurementsArgv(value: string): Argv {
  return publishPrivatelyArgv(measurementAttribute, value);
}

export const withdrawMeasurementsArgv = publishMeasurementsArgv('withdrawn');

/** For the publisher's systemd unit, in case the publisher is killed. */
export const withdrawalDirective = `ExecStopPost=-/usr/sbin/${withdrawMeasurementsArgv.join(' ')}`;

const locateStamp = (directory: string): string => `${directory}/measured`;

/**
 * Records that the publisher works. The file's time holds the monotonic clock, so a renewal needs no room in a full
 * /run.
 */
export function renewMeasurementStamp(directory: string, nowMs = monotonicMs()): void {
  const file = locateStamp(directory);
  if (!existsSync(file)) replaceFile(file, '', { ...getOwnIdentity(), mode: 0o600 });
  setFileTime(file, nowMs);
}

/**
 * Withdraws this node's measurements if their publisher hangs. After a failure the stamp stays, so the next call tries
 * again.
 */
export async function withdrawStaleMeasurements(
  exec: Exec,
  directories: readonly string[] = [watcherDirectory, measurerDirectory],
): Promise<void> {
  for (const file of directories.map(locateStamp).filter((path) => existsSync(path))) {
    const renewedMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
    if (monotonicMs() - renewedMs <= maxStampAgeMs) continue;
    const { code } = await exec({ argv: withdrawMeasurementsArgv, timeoutMs: 2000 });
    if (code === 0) deleteFile(file);
  }
}
