// The part of the preflight's probe that tests `postgres.source.upgrade`. It runs on the node, as root.
import { z } from 'zod';
import { findLastLine } from '../../../../lib/host/hosts.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { recordOf } from '../../../../lib/record-schema.ts';
import type { RegionContext } from '../../../context.ts';
import { serviceUser } from '../../data-directory.ts';
import { checkUpgradeArgv } from '../upgrade.ts';
import { checkUpgradableProgram, runningCode } from './copy.ts';
import { confineToDataArgv, listOldDataWords } from './old-data.ts';

export const upgradeProbeSchema = z.object({
  source: z.object({ data: z.string(), programs: z.string().optional(), config: z.string().optional() }),
  settings: recordOf(z.union([z.string(), z.number()])),
  bindir: z.string(),
  building: z.string(),
  version: z.number(),
});

type UpgradeProbe = z.infer<typeof upgradeProbeSchema>;

/** Returns undefined if the region has no `postgres.source.upgrade`. */
export function buildUpgradeProbe({ spec, layout }: Pick<RegionContext, 'spec' | 'layout'>): UpgradeProbe | undefined {
  const key = spec.postgres.source?.upgrade;
  if (key === undefined) return undefined;
  const { settings = {}, ...source } = key;
  return { source, settings, bindir: layout.bindir, building: layout.building, version: layout.version };
}

/**
 * Returns why the data cannot be upgraded; undefined if they can. While the old server runs, the text has the verdict
 * of `pg_upgrade --check`, so that an administrator learns it before the downtime.
 */
export async function findUpgradeObstacle(probe: UpgradeProbe, exec: Exec): Promise<string | undefined> {
  const { source, settings, bindir, building, version } = probe;
  const words = ['upgradable', ...listOldDataWords(source, bindir), building, String(version)];
  const found = await exec({
    argv: ['runuser', '-u', serviceUser, '--', 'sh', '-euc', checkUpgradableProgram, ...words],
  });
  if (found.code === 0) return undefined;
  const reason = findLastLine(found.stderr) ?? '';
  if (found.code !== runningCode) return reason.slice(0, 1000);
  const argv = confineToDataArgv('read', checkUpgradeArgv(source, { bindir, settings }, 'running'));
  const { stdout, stderr } = await exec({ argv });
  return `${reason}. ${(stdout + stderr).replaceAll('\n', ' ').slice(0, 1000)}`;
}
