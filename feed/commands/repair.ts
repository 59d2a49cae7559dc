// cfha feed repair and resync: the plan. Finding the rows takes as long as the repair, so only --plan lists them beforehand.
import type { Terminal } from '../../lib/host/terminal.ts';
import { findComparisonRefusal, planComparison, readComparisonFacts } from './comparison-plan.ts';
import { changeFeed } from './feed-command.ts';
import { compareFeeds, feedVerifyCommand, repairsAllTables, type VerifyOptions } from './verify.ts';

export async function feedRepairCommand(options: VerifyOptions, terminal: Terminal): Promise<number> {
  const code = await changeFeed(options, terminal, async (file, io) => {
    const facts = await readComparisonFacts(file, options);
    const refused = findComparisonRefusal(options.tables, facts);
    if (refused !== undefined) return { refused };
    const plan = facts.candidates.map((region) => {
      const { renewsSlot } = planComparison(region, facts, repairsAllTables(options));
      const { wanted, present } = region.links;
      const move = `connect to ${wanted.address} (a slot at ${present.address} stays), `;
      return `${facts.moved.includes(region.number) ? move : ''}${renewsSlot ? 'replace the slot, then ' : ''}${describeRepair(region.number, options)}`;
    });
    return { plan, run: () => compareFeeds(file, options, io) };
  });
  return code === 0 && options.plan ? feedVerifyCommand({ ...options, repair: false }, terminal) : code;
}

export function describeRepair(region: number, { tables, maxDeletions }: VerifyOptions): string {
  return `replace the global rows that differ from region ${region} in ${tables.join(', ') || 'all tables'}; delete ${maxDeletions} rows at most`;
}
