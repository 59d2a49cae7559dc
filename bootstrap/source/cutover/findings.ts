// Why the nodes cannot follow the old server, or why a cutover or its abort is refused. Pure.
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import { formatSize } from '../../../lib/units/size.ts';
import type { OldServer } from '../../../lib/node/follower/old-server.ts';
import { nameSlot } from '../../../lib/node/follower/record.ts';
import type { Message } from '../../../region/messages.ts';
import type { RegionContext } from '../../context.ts';
import { listNodeNames } from '../../engine/requirements.ts';
import type { Facts } from '../../look/facts.ts';
import { goBackCommand, openReadOnlyCommand } from '../shutdown/bar.ts';
import {
  findOldServer,
  hasStopRecord,
  findStream,
  getLogin,
  hasEndedStream,
  hasMovedIn,
  listFollowingNodes,
} from './facts.ts';
import { findFollowerProblem } from './follow-goals.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { isManagedByPacemaker } from '../../database/standby-goals.ts';

/** `remedy` has no full stop. */
const refuse = (because: string, remedy: string): Message[] => [{ code: 'MOVE_REFUSED', because, remedy }];

const goBack = `run \`${goBackCommand}\` in its data directory, start it, and run cfha cutover with --abort`;

export function listMoveFindings(context: RegionContext, facts: Facts): Message[] {
  const old = facts.followers?.get(context.layout.first.name)?.oldServer ?? { problem: 'it was not read' };
  const isPrimary = findOldServer(context, facts)?.isStandby === false;
  if (isPrimary && context.move === 'abort') return [];
  if (hasEndedStream(context, facts) || (hasStopRecord(context, facts) && !isPrimary))
    return listLateFindings(context, facts);
  if ('problem' in old) return [describeUnusable(context, old.problem)];
  const problem = findOldServerProblem(old);
  return problem === undefined ? listEarlyFindings(context, facts, old) : [describeUnusable(context, problem)];
}

/** While the old server is the primary. */
function listEarlyFindings(context: RegionContext, facts: Facts, old: OldServer): Message[] {
  const slots = listNodeNames(context).map((node) => nameSlot(context.spec.region, node));
  if (context.move === 'cutover' || context.move === 'rehearse') return listCutoverFindings(context, facts, old, slots);
  const unlimited: Message[] = old.limitsSlots ? [] : [{ code: 'SLOTS_UNLIMITED', address: getLogin(context).address }];
  return [...unlimited, ...listPatroniSlotFindings(old, slots)];
}

/** An unpaused Patroni drops each idle slot that it does not know. The advice keeps the entries that it has. */
function listPatroniSlotFindings({ patroni }: OldServer, slots: readonly string[]): Message[] {
  if (patroni === null || patroni.isPaused) return [];
  const isIgnored = (slot: string): boolean =>
    patroni.ignoredSlots.some(
      ({ name = slot, type = 'physical', ...others }) =>
        name === slot && type === 'physical' && Object.keys(others).length === 0,
    );
  const missing = slots.filter((slot) => !isIgnored(slot)).map((name) => ({ name }));
  if (missing.length === 0) return [];
  const setting = quoted(`ignore_slots=${JSON.stringify([...patroni.ignoredSlots, ...missing])}`);
  return refuse(
    'Patroni manages the old server, and would drop the slots of the nodes',
    `Run \`patronictl edit-config --force --set ${setting}\`, and wait until Patroni has read that`,
  );
}

/** From here on the copies may be the only complete data, so only the cutover may continue. */
function listLateFindings(context: RegionContext, facts: Facts): Message[] {
  if (context.move === 'cutover') return listContinuationFindings(context, facts);
  if (findOldServer(context, facts)?.isStandby === false) return refuseAfterGoingBack(context, facts);
  if (!hasMovedIn(context, facts))
    return refuse(
      'a cutover has stopped the old server',
      `Run cfha cutover again. To stay on the old server instead, ${goBack}`,
    );
  return listFollowingNodes(facts).length > 0 || !isManagedByPacemaker(context, facts)
    ? refuse('a cutover is unfinished', 'Run cfha cutover again')
    : refuse(
        'the region has taken over already',
        `To go back to the old server, which lacks the region’s commits: run cfha stop, ${goBack}`,
      );
}

function refuseAfterGoingBack(context: RegionContext, facts: Facts): Message[] {
  const again = hasMovedIn(context, facts)
    ? `. Before another attempt, delete ${context.layout.data} on all nodes`
    : '';
  return refuse(
    'the old server has been a primary since a cutover stopped it, so the nodes lack its commits',
    `Give this attempt up: if the old server is no primary now, run \`${goBackCommand}\` in its data directory, and restart it. Then run cfha cutover with --abort${again}`,
  );
}

/** The old server may have been started, and written to, since the run that stopped it. */
function listContinuationFindings(context: RegionContext, facts: Facts): Message[] {
  const old = findOldServer(context, facts);
  const end = facts.followers?.get(context.layout.first.name)?.endPosition;
  if (old?.isStandby === false) return refuseAfterGoingBack(context, facts);
  // Clients may have written to the region, so the old server no longer decides.
  if (isManagedByPacemaker(context, facts)) return [];
  if (old !== undefined)
    return !hasEndedStream(context, facts) || old.position === end ? [] : refuseAfterGoingBack(context, facts);
  const remedy = `Run \`${openReadOnlyCommand}\` in its data directory, and start it: it comes up read-only. Then run this command again. If that host is lost, or the server has surely not run since, add --accept SOURCE_UNSEEN`;
  return [{ code: 'SOURCE_UNSEEN', because: 'an interrupted cutover has stopped it, and it does not answer', remedy }];
}

function describeUnusable(context: RegionContext, because: string): Message {
  return { code: 'SOURCE_UNUSABLE', host: context.layout.first.name, what: getLogin(context).address, because };
}

function findOldServerProblem({ isStandby, isSuperuser, hasServiceRole }: OldServer): string | undefined {
  if (isStandby) return 'it is a standby, and the nodes can follow only the primary';
  if (!isSuperuser) return 'with follow, its user must be a superuser, because the cutover shuts that server down';
  return hasServiceRole ? undefined : 'it lacks the role postgres. Run there: CREATE ROLE postgres SUPERUSER LOGIN';
}

function listCutoverFindings(context: RegionContext, facts: Facts, old: OldServer, own: readonly string[]): Message[] {
  const nodes = listNodeNames(context);
  const problems = nodes.flatMap((node) => findFollowerProblem(context, facts, node) ?? []);
  if (problems.length > 0) return refuse(problems.join('; '), 'Run cfha bootstrap, which lets each node follow');
  const lag = Math.max(...nodes.map((node) => findStream(context, facts, node)?.lagBytes ?? 0));
  if (lag > lagLimits.cutover)
    return refuse(`the nodes are up to ${formatSize(lag)} behind`, 'Wait until cfha status shows a smaller lag');
  if (context.move === 'cutover' && old.patroni?.isPaused === false)
    return refuse(
      'Patroni manages the old server, and would take its shutdown for a failure',
      'Run `patronictl pause --wait`',
    );
  const others = old.standbys.filter((name) => !own.includes(name));
  return others.length === 0 ? [] : [{ code: 'SOURCE_HAS_STANDBYS', names: others.join(', ') }];
}
