// Keeps a procedure away from hosts whose cfha is too old for this one.
import type { Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeTooOldBuild, findTooOldBuild, oldHostRemedy } from '../../meta/program-version.ts';
import { executablePath } from '../../region/inventory/paths.ts';

/** A node call refuses such a host too, but the first steps of a procedure may need none. */
export async function refuseOldHosts({ run }: Pick<Hosts, 'run'>, nodes: readonly string[]): Promise<void> {
  const argv = [executablePath, '--version'] as const;
  const answers = await Promise.all(nodes.map((node) => run(node, { argv, timeoutMs: 60_000 })));
  for (const [at, node] of nodes.entries()) {
    const tooOld = findTooOldBuild(answers[at]?.stdout ?? '');
    if (tooOld !== undefined) throw new OperationalError(`${node}: ${describeTooOldBuild(tooOld)}. ${oldHostRemedy}`);
  }
}
