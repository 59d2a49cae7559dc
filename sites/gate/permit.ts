// The permit with which the guard extends a running lease. The watch gives it while the local database answers as the
// primary.
import { monotonicMs } from '../../lib/host/clock.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { parseJson } from '../../lib/json.ts';
import { writePublicFile } from '../site/public-file.ts';

import * as z from 'zod';

const permitFile = '/run/cfha-global/permit.json';

/** A permit outlasts a slow look, and a restart of the watch. */
export const permitMs = 20_000;

const permitSchema = z.union([
  z.object({ epoch: z.number(), untilMs: z.number() }),
  z.object({ withdrawn: z.string() }),
]);
type Permit = z.infer<typeof permitSchema>;

const writePermit = (permit: Permit): void => writePublicFile(permitFile, `${JSON.stringify(permit)}\n`);

export const permitExtensions = (epoch: number): void => writePermit({ epoch, untilMs: monotonicMs() + permitMs });

export const withdrawPermit = (because: string): void => writePermit({ withdrawn: because });

export function readPermit(): Permit {
  const { data: permit } = permitSchema.safeParse(parseJson(readText(permitFile)));
  return permit !== undefined && ('withdrawn' in permit || monotonicMs() < permit.untilMs)
    ? permit
    : { withdrawn: `the service cfha-global-watch has not checked the local database for ${permitMs / 1000} s` };
}

export function explainEndOfLease(): string {
  const permit = readPermit();
  return 'withdrawn' in permit
    ? permit.withdrawn
    : 'neither the other site nor a majority of the witnesses has renewed it in time';
}
