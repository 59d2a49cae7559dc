// Refuses an administrator's command on a site whose PostgreSQL is newer than cfha. lib/postgres/versions.ts has the
// rule.
import { printPlan } from '../../lib/command/plan.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { askVersionRefusal } from '../../lib/postgres/known-version.ts';
import { readHostConfig } from '../../sites/config/site.ts';
import { configFile } from '../../sites/config/site-name.ts';

/** Prints the refusal, and returns true. The command itself reports an invalid configuration. */
export async function refusesSiteVersion(
  { config = configFile, json = false }: Readonly<{ config?: string; json?: boolean }>,
  output: Output,
): Promise<boolean> {
  const found = readHostConfig(config, { readsSecret: false });
  const refused = 'problems' in found ? undefined : await askVersionRefusal(createSpawnExec(), found.spec.postgres);
  if (refused !== undefined) printPlan({ refused }, json, output);
  return refused !== undefined;
}
