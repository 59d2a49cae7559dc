// Prints what a run is about to change, before its notes and its progress.
import type { RegionContext } from '../context.ts';
import type { Facts } from '../look/facts.ts';
import { describeLacks, type Goal } from '../plan/goal.ts';
import { isRegionBuilt } from '../preflight/preflight.ts';
import { describeRegion } from '../region-file/schema.ts';
import type { BootstrapRunContext } from '../request.ts';
import { mergeNodeLines } from './short-text.ts';

/** Whether the nodes have neither the region's data nor its cluster, and so lack almost everything. */
export function isNewRegion(context: RegionContext, facts: Facts): boolean {
  return !isRegionBuilt(context, facts) && Object.values(facts.hosts).every(({ data }) => data.state !== 'ours');
}

const maxShownDifferences = 12;

/** Prints nothing if all goals are reached. A plan gets only the first line, because it lists the differences itself. */
export function printOverview<F extends Facts>(
  { request: { printer, mode }, context }: Pick<BootstrapRunContext, 'request' | 'context'>,
  facts: F,
  goals: readonly Goal<F>[],
): void {
  // A change of the nodes has printed its steps.
  if (context.joining !== undefined) return;
  const subject = describeRegion(context.spec);
  if (isNewRegion(context, facts)) {
    const nodes = context.spec.nodes.map(({ name }) => name).join(', ');
    return printer.hint(`${subject} is new: PostgreSQL ${context.layout.version} on ${nodes}`);
  }
  const differences = goals.flatMap((goal) => mergeNodeLines(describeLacks(goal, facts)));
  if (differences.length === 0) return;
  printer.hint(
    `${subject}: ${differences.length} ${differences.length === 1 ? 'difference' : 'differences'} to correct`,
  );
  if (mode === 'plan') return;
  for (const line of differences.slice(0, maxShownDifferences)) printer.hint(`  ${line}`);
  if (differences.length > maxShownDifferences) printer.hint(`  and ${differences.length - maxShownDifferences} more`);
}
