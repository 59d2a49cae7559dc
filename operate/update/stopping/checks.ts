// What must hold before a major upgrade or a restore stops the region. The plan checks it, and so does the step that
// stops, because hours may lie between the two. Each function throws `OperationalError`, and changes nothing.
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { expectMovableConfiguration } from '../configuration.ts';
import { refuseIf, type Procedure } from '../procedure.ts';
import type { ConnectedRegion } from '../region.ts';
import { runSwapSteps } from '../replacement.ts';
import { runUpgradeFilesStep } from '../upgrade-data.ts';

/**
 * `first` will be the only node with data, so a constraint against its promotion would leave the region without a
 * primary.
 */
export function expectPromotable({ bans, clone }: View, first: string): void {
  const ids = bans
    .filter(({ avoids, isAdvisory, node = first }) => avoids && isAdvisory !== true && isSameNode(node, first))
    .map(({ id }) => id);
  refuseIf(
    ids.length > 0,
    `location constraints would keep ${first} from becoming the primary: ${ids.join(', ')}. Run pcs resource clear ${clone}, or pcs constraint delete ID`,
  );
}

/**
 * Throws unless the data of all nodes can be replaced. `mayHaveCopy`: this restore may have made DATA.cfha-next
 * already.
 */
export async function expectReplaceable(
  region: ConnectedRegion,
  procedure: Procedure,
  mayHaveCopy: boolean,
): Promise<void> {
  await runSwapSteps(region, procedure, () => (mayHaveCopy ? 'checkBesideNext' : 'check'));
  await expectMovableConfiguration(region, procedure);
  if (procedure.kind === 'major upgrade') await runUpgradeFilesStep(region, procedure, 'expectVacantTablespaces');
}
