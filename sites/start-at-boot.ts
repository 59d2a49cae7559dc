// Sets whether systemd itself starts this site's PostgreSQL at boot.
import { exists } from '../lib/host/files/disk.ts';
import { unitFilePath } from '../lib/host/processes/systemd.ts';
import type { Site } from './config/site.ts';
import { startCheckUnitName } from './rules/host-files.ts';
import { runProgram } from './site/programs.ts';

type Host = Pick<Site, 'spec' | 'exec'>;

/**
 * The installed unit decides, and not global.yaml: a second site gets that unit only with the next
 * `cfha sites install`.
 */
export const hasStartCheck = (): boolean => exists(unitFilePath(startCheckUnitName));

/** Returns the answer of `systemctl is-enabled` for PostgreSQL's service. */
export async function readBootState({ spec, exec }: Host): Promise<string> {
  const argv = ['systemctl', 'is-enabled', `${spec.postgres.service}.service`] as const;
  return (await exec({ argv, timeoutMs: 20_000 })).stdout.trim();
}

/**
 * The service stays disabled where the job `check-start` starts PostgreSQL, because systemd would not ask who is the
 * primary.
 */
export async function setStartAtBoot(host: Host, isWanted: boolean): Promise<void> {
  const verb = isWanted && !hasStartCheck() ? 'enable' : 'disable';
  await runProgram(host, ['systemctl', verb, '--quiet', `${host.spec.postgres.service}.service`], 600);
}
