// Why the nodes cannot follow the old server, or why a cutover or its abort is refused. Pure.
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import { formatSize } from '../../../lib/units/size.ts';
import type { OldServer } from '../../../node/follower/old-server.ts';
import { nameSlot } from '../../../node/follower/record.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionContext } from '../../context.ts';
import type { Facts } from '../../look/facts.ts';
import { listNodeNames } from '../../plan/goals/nodes.ts';
import {
  findOldServer,
  findRecord,
  findStream,
  getLogin,
  hasMovedIn,
  isOldServerStopped,
  listFollowingNodes,
} from './facts.ts';
import { findFollowerProblem } from './follow-goals.ts';

/** `remedy` has no full stop. */
const refuse = (because: string, remedy: string): Message[] => [{ code: 'MOVE_REFUSED', because, remedy }];

const goBack = 'remove standby.signal from its data directory, and start it';

export function listMoveFindings(context: RegionContext, facts: Facts): Message[] {
  if (isOldServerStopped(context, facts)) return listLateFindings(context, facts);
  const old = facts.followers?.get(context.layout.first.name)?.oldServer ?? { problem: 'it was not read' };
  if ('problem' in old) return [describeUnusable(context, old.problem)];
  const problem = findOldServerProblem(old);
  return problem === undefined ? listEarlyFindings(context, facts, old) : [describeUnusable(context, problem)];
}

/** While the old server is the primary. */
function listEarlyFindings(context: RegionContext, facts: Facts, old: OldServer): Message[] {
  const { move, layout } = context;
  if (move === 'abort') return [];
  if (findRecord(facts, layout.first.name)?.stage === 'complete')
    return refuse(
      'the old server is a primary again, after an interrupted cutover had ended the stream',
      'Run cfha cutover with --abort, and then cfha bootstrap',
    );
  if (move === 'cutover') return listCutoverFindings(context, facts, old);
  return old.limitsSlots ? [] : [{ code: 'SOURCE_SLOTS_UNLIMITED', address: getLogin(context).address }];
}

/** From here on the copies may be the only complete data, so only the cutover may continue. */
function listLateFindings(context: RegionContext, facts: Facts): Message[] {
  if (context.move === 'cutover')
    return findOldServer(context, facts)?.isStandby === false
      ? refuse(
          'the old server accepts writes, and the data of the region follow it no more',
          'Each side may have commits that the other lacks. To stay on that server, let the region serve no client. To use the region, shut that server down, and run cfha cutover again',
        )
      : [];
  if (!hasMovedIn(context, facts))
    return refuse(
      'a cutover has stopped the old server',
      `Run cfha cutover again. To stay on the old server instead: ${goBack}; then run cfha cutover with --abort`,
    );
  return listFollowingNodes(facts).length > 0
    ? refuse('a cutover is unfinished', 'Run cfha cutover again')
    : refuse('the region has taken over already', 'Its data may be newer than those of the old server');
}

function describeUnusable(context: RegionContext, because: string): Message {
  return { code: 'SOURCE_UNUSABLE', host: context.layout.first.name, what: getLogin(context).address, because };
}

function findOldServerProblem({ isStandby, isSuperuser, hasServiceRole }: OldServer): string | undefined {
  if (isStandby) return 'it is a standby, and the nodes can follow only the primary';
  if (!isSuperuser) return 'with follow, its user must be a superuser, because the cutover shuts that server down';
  return hasServiceRole ? undefined : 'it lacks the role postgres. Run there: CREATE ROLE postgres SUPERUSER LOGIN';
}

function listCutoverFindings(context: RegionContext, facts: Facts, old: OldServer): Message[] {
  const nodes = listNodeNames(context);
  const problems = nodes.flatMap((node) => findFollowerProblem(context, facts, node) ?? []);
  if (problems.length > 0) return refuse(problems.join('; '), 'Run cfha bootstrap, which lets each node follow');
  const lag = Math.max(...nodes.map((node) => findStream(context, facts, node)?.lagBytes ?? 0));
  if (lag > lagLimits.cutover)
    return refuse(`the nodes are up to ${formatSize(lag)} behind`, 'Wait until cfha status shows a smaller lag');
  const own = nodes.map((node) => nameSlot(context.spec.region, node));
  const others = old.standbys.filter((name) => !own.includes(name));
  return others.length === 0 ? [] : [{ code: 'SOURCE_HAS_STANDBYS', names: others.join(', ') }];
}
