// cfha feed repair and resync: the plan. Finding the rows takes as long as the repair, so only --plan lists them
// beforehand.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import type { InspectedRegion } from '../rules/findings/finding.ts';
import { findComparisonRefusal, planComparison, readComparisonFacts } from './comparison-plan.ts';
import { changeFeed } from './feed-command.ts';
import { compareFeeds, feedVerifyCommand, repairsAllTables, type VerifyOptions } from './verify.ts';

/** `plan`: a step for each of the `regions`. `obstacles`: why each other region cannot be repaired. */
type RepairSelection = Readonly<{ regions: number[]; plan: string[]; obstacles: string[] }>;

/** A region that cannot be repaired is left out, and the exit code is then 1. */
export async function feedRepairCommand(options: VerifyOptions, terminal: Terminal): Promise<number> {
  let selection: RepairSelection = { regions: [], plan: [], obstacles: [] };
  const code = await changeFeed(options, terminal, async (file, io) => {
    const facts = await readComparisonFacts(file, options);
    const refused = findComparisonRefusal(options.tables, facts);
    if (refused !== undefined) return { refused };
    selection = selectRepairs(facts.candidates, (region) => {
      const { renewsSlot } = planComparison(region, facts, repairsAllTables(options));
      const { wanted, present } = region.links;
      const move = `connect to ${wanted.address} (a slot at ${present.address} stays), `;
      return `${facts.moved.includes(region.number) ? move : ''}${renewsSlot ? 'replace the slot, then ' : ''}${describeRepair(region.number, options)}`;
    });
    const regions = file.spec.regions.filter(({ number }) => selection.regions.includes(number));
    return {
      plan: selection.plan,
      warnings: selection.obstacles.map((obstacle) => `Left out: ${obstacle}`),
      run: () => compareFeeds({ ...file, spec: { ...file.spec, regions } }, options, io),
    };
  });
  if (code !== 0) return code;
  const { regions, obstacles } = selection;
  const listed = options.plan ? await feedVerifyCommand({ ...options, regions, repair: false }, terminal) : 0;
  for (const obstacle of obstacles) terminal.err(`cfha: ${obstacle}\n`);
  return listed === 0 && obstacles.length > 0 ? 1 : listed;
}

/** `planRegion` throws a region's obstacle. Throws `OperationalError` if no region remains. */
function selectRepairs(
  candidates: readonly InspectedRegion[],
  planRegion: (region: InspectedRegion) => string,
): RepairSelection {
  const selection: RepairSelection = { regions: [], plan: [], obstacles: [] };
  for (const region of candidates)
    try {
      selection.plan.push(planRegion(region));
      selection.regions.push(region.number);
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      selection.obstacles.push(error.message);
    }
  if (selection.regions.length === 0) throw new OperationalError(selection.obstacles.join('\n'));
  return selection;
}

export function describeRepair(region: number, { tables, maxDeletions }: VerifyOptions): string {
  return `replace the global rows that differ from region ${region} in ${tables.join(', ') || 'all tables'}; delete ${maxDeletions} rows at most`;
}
