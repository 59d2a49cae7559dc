// What a run is about to change, and what clients will notice. Printed before the notes, the question and the progress.
import type { Difference } from '../../../lib/changes/difference.ts';
import type { Review } from '../applied/review.ts';
import { predictPendingRestarts } from '../applied/settings.ts';
import type { RegionContext } from '../../context.ts';
import type { Facts } from '../../look/facts.ts';
import { describeLacks, type Goal } from '../goal.ts';
import { isRegionBuilt } from '../../preflight/preflight.ts';
import { describeRegion } from '../../../region/file/schema.ts';
import type { BootstrapRunContext } from '../../request.ts';
import type { WantedFile } from '../wanted-file.ts';
import type { Overview } from './plan-text.ts';
import { mergeNodeLines } from './short-text.ts';

/** Whether the nodes have neither the region's data nor its cluster, and so lack almost everything. */
export function isNewRegion(context: RegionContext, facts: Facts): boolean {
  if (context.move === 'cutover' || context.move === 'abort') return false;
  return !isRegionBuilt(context, facts) && Object.values(facts.hosts).every(({ data }) => data.state !== 'ours');
}

/** `later`: the goals that follow a change of the nodes. */
type Planned<F> = Readonly<{ facts: F; goals: readonly Goal<F>[]; later: readonly Goal<F>[] }>;

export function buildOverview<F extends Facts>(
  { request, context }: Pick<BootstrapRunContext, 'request' | 'context'>,
  { facts, goals, later }: Planned<F>,
  review: Pick<Review, 'changes' | 'effects' | 'settings'>,
): Overview {
  const predicted = predictPendingRestarts(facts, review.settings);
  const selectOpen = (all: readonly Goal<F>[]) => all.filter((goal) => goal.lacks(predicted).length > 0);
  const mayRestart = request.mayRestart || request.switchover === true;
  const effects = selectOpen([...goals, ...later]).flatMap((goal) => listEffects(goal, predicted, mayRestart));
  // A joining node lacks almost everything, as does a region before its cutover.
  const isListed = context.joining === undefined && context.move !== 'cutover';
  // The values of the settings say more than the name of their file.
  const rest = review.settings.length === 0 ? facts : assumeWritten(facts, context.settingsFile);
  const lacks = isListed ? goals.flatMap((goal) => describeLacks(goal, rest)) : [];
  return {
    subject: describeRegion(context.spec),
    changes: review.changes,
    differences: mergeNodeLines(lacks),
    effects: mergeNodeLines([...review.changes.flatMap(listHarms), ...review.effects, ...effects]),
    goals: selectOpen(goals).map(({ id }) => id),
  };
}

function assumeWritten<F extends Facts>(facts: F, file: WantedFile): F {
  const hosts = Object.entries(facts.hosts).map(
    ([name, host]) => [name, { ...host, files: { ...host.files, [file.path]: file } }] as const,
  );
  return { ...facts, hosts: Object.fromEntries(hosts) };
}

/** The settings that need no restart, and still take something from the clients. */
const harms = [
  [/^default_transaction_read_only=(on|true|yes|1)$/i, 'clients can no longer write'],
  [/^synchronous_commit=(off|false|no|0|local)$/i, 'a failure can lose acknowledged commits'],
  [/^(fsync|full_page_writes)=(off|false|no|0)$/i, 'a power loss can damage the data'],
] as const;

function listHarms({ key, after = '' }: Difference): readonly string[] {
  const assignment = `${key.replace('postgres.settings.', '')}=${after}`;
  return harms.flatMap(([pattern, harm]) => (pattern.test(assignment) ? `with ${assignment}, ${harm}` : []));
}

function listEffects<F>(goal: Goal<F>, facts: F, mayRestart: boolean): readonly string[] {
  const effects = goal.effects?.(facts) ?? [];
  const waits = !mayRestart && (goal.restarts?.(facts) ?? []).length > 0;
  return waits ? effects.map((effect) => `${effect} (only with --restart)`) : effects;
}

export function printOverview(
  { request: { printer, mode }, context }: Pick<BootstrapRunContext, 'request' | 'context'>,
  facts: Facts,
  overview: Overview,
): void {
  const nodes = context.spec.nodes.map(({ name }) => name).join(', ');
  if (isNewRegion(context, facts))
    printer.hint(`${overview.subject} is new: PostgreSQL ${context.layout.version} on ${nodes}`);
  else if (!isEmptyOverview(overview)) printer.overview(overview, mode === 'plan');
}

export const isEmptyOverview = ({ changes, goals }: Overview): boolean => changes.length + goals.length === 0;
