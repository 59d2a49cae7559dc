// What `cfha pause` and `cfha resume` exchange with each host. The two ends may have different versions, so only add to
// these messages.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import type { Hosts } from '../../lib/host/hosts.ts';
import { formatLastOutputLines } from '../../lib/jobs/programs.ts';
import { parseJson } from '../../lib/json.ts';
import { limits } from '../../lib/limits.ts';
import { unitMs } from '../../lib/units/duration.ts';
import { remoteCommand } from '../paths.ts';

import * as z from 'zod';

const line = z.string().transform((text) => cleanLine(text));

export const pauseRequestSchema = z.union([
  z.object({ do: z.enum(['look', 'resume']) }),
  z.object({
    do: z.literal('pause'),
    ms: z
      .number()
      .min(0)
      .max(limits.pause.max * unitMs.days),
    by: line,
    why: line,
  }),
]);

export const pauseStateSchema = z.object({
  host: line,
  server: z.enum(['stopped', 'starting', 'standby', 'primary', 'hung']),
  isPaused: z.boolean(),
  /** What the watch would do without a pause. */
  reaction: z.enum(['takeover', 'give way', 'restart', 'rejoin']).optional(),
  /** A program that was changing the site when the pause began, and continues. */
  busyWith: line.optional(),
});

export type PauseRequest = z.infer<typeof pauseRequestSchema>;
export type PauseState = z.infer<typeof pauseStateSchema>;

export type PauseAnswer = PauseState | Readonly<{ host: string; problem: string }>;

export async function sendPauseRequest({ run }: Hosts, host: string, request: PauseRequest): Promise<PauseAnswer> {
  const input = JSON.stringify(request);
  const result = await run(host, { argv: [...remoteCommand, 'pause-step'], input, timeoutMs: 120_000 });
  const { data: state } = pauseStateSchema.safeParse(parseJson(result.stdout));
  if (state?.host === host) return state;
  if (state !== undefined) return { host, problem: `that host is ${state.host}` };
  return { host, problem: result.failure ?? formatLastOutputLines(result) };
}
