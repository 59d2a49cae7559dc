// Repeats a reading of the hosts until its result is good, or a time limit has passed.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../lib/host/clock.ts';

type Polling<Reading> = {
  readonly read: () => Promise<Reading>;
  readonly isGood: (reading: Reading) => boolean;
  readonly seconds: number;
};

const realClock = { nowMs: monotonicMs, pause: () => sleep(1000) };

/**
 * Returns the first good reading; otherwise the first reading that began after the time limit. On a slow host, one
 * reading can last longer than the whole limit. Such a reading may show a state from long before the limit, so one more
 * reading follows.
 */
export async function pollUntilGood<Reading>(
  { read, isGood, seconds }: Polling<Reading>,
  { nowMs, pause } = realClock,
): Promise<Reading> {
  for (const endMs = nowMs() + seconds * 1000; ; await pause()) {
    const isLast = nowMs() > endMs;
    const reading = await read();
    if (isLast || isGood(reading)) return reading;
  }
}
