// Asks `cfha status` for its verdict at the end of a run. The goals cover what bootstrap builds; the status also
// measures whether it works.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { monotonicMs } from '../../../lib/host/clock.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { parseJson } from '../../../lib/json.ts';
import { executablePath } from '../../../region/inventory/paths.ts';
import type { BootstrapRunContext } from '../../request.ts';

const findings = z.array(z.object({ code: z.string(), says: z.string() }));
const statusSchema = z.object({
  code: z.number(),
  not_writable: z.string().nullable(),
  problems: findings,
  warnings: findings,
  todo: z.string(),
});
type Status = z.infer<typeof statusSchema>;

/** Within this time the watchers have measured what the run has changed. */
const measuringMs = 20_000;

/** Returns what `cfha status` on the node objects to, with its advice; undefined for a healthy region. */
export async function readStatusObjection(
  { hosts, context: { spec } }: BootstrapRunContext,
  node: string,
): Promise<string | undefined> {
  const argv = [executablePath, 'status', '--json', spec.cluster.resources.postgresql] as const;
  const deadline = monotonicMs() + (spec.cluster.watcher ? measuringMs : 0);
  for (;;) {
    const { data: status } = statusSchema.safeParse(
      parseJson((await hosts.run(node, { argv, timeoutMs: 30_000 })).stdout),
    );
    if (status === undefined) return `cfha status gives no report on ${node}`;
    if (status.code !== 4 && status.problems.length + status.warnings.length === 0) return undefined;
    if (!mayBeOutdated(status) || monotonicMs() >= deadline) return describeObjection(status);
    await sleep(1000);
  }
}

function mayBeOutdated({ problems, warnings }: Status): boolean {
  return (
    problems.some(({ code }) => code !== 'FENCING_UNPROVED') ||
    warnings.some(({ code }) => ['RESTART_PENDING', 'PRIMARY_UNFIT', 'NODE_REPORTS'].includes(code))
  );
}

function describeObjection({ not_writable: code, problems, warnings, todo }: Status): string {
  const lines = [...problems, ...warnings].map(
    (one) => `${one.says.replace(/^(no|not yet|unsure|unknown): /, '')} [${one.code}]`,
  );
  return cleanLine(`cfha status reports: ${[code ?? [], lines.slice(0, 3)].flat().join('; ')}. To do: ${todo}`, 1000);
}
