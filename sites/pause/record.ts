// The pause of this host, in `pauseFile`. A pause outlasts a reboot, and ends by this host's clock.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { parseJson } from '../../lib/json.ts';
import type { Pause } from '../../lib/pacemaker/cib/pause.ts';
import { pauseFile } from '../paths.ts';
import { writePublicFile } from '../site/public-file.ts';

import * as z from 'zod';

const pauseSchema = z.object({ since: z.number(), until: z.number(), by: z.string(), why: z.string() });

/**
 * Undefined without a pause, and after its end. A file that is not understood is a pause without an end, and gives no
 * keys.
 */
export function readSitePause(file = pauseFile): Partial<Pause> | undefined {
  const text = readText(file);
  if (text === undefined) return undefined;
  const { data: pause } = pauseSchema.safeParse(parseJson(text));
  if (pause === undefined) return {};
  return timeOfDayMs() < pause.until ? pause : undefined;
}

export function writeSitePause(pause: Pause): void {
  writePublicFile(pauseFile, `${JSON.stringify(pause)}\n`);
}
