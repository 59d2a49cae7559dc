// A server of the production suite as the only node of a major upgrade. The steps' commands run on this host, without
// Pacemaker.
import type { Procedure } from '../../../operate/update/procedure.ts';
import type { ConnectedRegion } from '../../../operate/update/region.ts';
import { ensureInstallation, type MajorVersion } from '../../harness/postgres/installations.ts';
import type { Instance } from '../../harness/postgres/instance.ts';
import type { Stage } from '../../harness/production/stage.ts';
import { say } from '../../harness/suite/case.ts';
import { planLocalUpgrade } from '../../harness/postgres/local-upgrade.ts';

/** Returns the stage with the programs of another version. */
export async function findStage(stage: Stage, major: MajorVersion): Promise<Stage> {
  return { ...stage, major, rig: { ...stage.rig, programs: await ensureInstallation(major, say) } };
}

export const findNextStage = (stage: Stage): Promise<Stage> =>
  findStage(stage, stage.next ?? (stage.major < 15 ? 15 : 18));

export type NodeUpgrade = Readonly<{ region: ConnectedRegion; procedure: Procedure; upgraded: Instance }>;

/** The upgraded data get another path, as with the packages' own directories. */
export async function planNodeUpgrade(
  stage: Stage,
  server: Instance,
  more: Partial<Procedure> = {},
): Promise<NodeUpgrade> {
  const { rig } = await findNextStage(stage);
  const upgraded = { ...server, rig, data: `${server.data}-upgraded` };
  stage.servers.push(upgraded);
  const { region, procedure } = planLocalUpgrade(server, upgraded);
  return { upgraded, region, procedure: { ...procedure, ...more } };
}
