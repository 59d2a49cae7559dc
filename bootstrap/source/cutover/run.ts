// Adapts a run of bootstrap to a move: `cfha bootstrap --prepare`, nodes that follow the old server, and `cfha cutover`.
import { callNode } from '../../../lib/host/hosts.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { followerFactsCall, type FollowerFacts } from '../follower/state.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { getClientAddress } from '../../../region/inventory/virtual-ips.ts';
import type { Message } from '../../../region/messages.ts';
import type { SideEffects } from '../../engine/goal-loop.ts';
import { reportUnfinished } from '../../engine/output/run-result.ts';
import type { MoveStage, RegionContext } from '../../context.ts';
import type { RunSteps } from '../../engine/goal-run.ts';
import type { Facts } from '../../look/facts.ts';
import { isRegionBuilt } from '../../preflight/preflight.ts';
import type { BootstrapRequest, BootstrapRunContext } from '../../request.ts';
import { getLogin, hasMovedIn, isOldServerStopped, listFollowingNodes, hasEndedStream } from './facts.ts';
import { listMoveFindings } from './findings.ts';
import { listMoveGoals } from './plan.ts';
import { listContinuedFindings } from '../findings/old-server.ts';

const hasFollowKey = ({ postgres }: RegionSpec): boolean => postgres.source?.clone?.follow === true;

const mayMoveIn = ({ spec, adoption }: RegionContext): boolean =>
  spec.postgres.source !== undefined && adoption === undefined;

/** Returns a problem if `cfha cutover` gets a region file whose nodes follow no server. */
export function findMoveProblems({ move = 'prepare' }: BootstrapRequest, spec: RegionSpec) {
  return move === 'prepare' || hasFollowKey(spec)
    ? []
    : [{ path: 'postgres.source.clone.follow', given: 'nothing', expected: 'true, as when the region was built' }];
}

/** Returns the run with the stage of its move, and with the facts that this stage needs. */
export async function findMoveStage(given: BootstrapRunContext): Promise<BootstrapRunContext> {
  const { request, context } = given;
  if (request.move === undefined && !mayMoveIn(context)) return given;
  const sideEffects = hasFollowKey(context.spec) ? addFollowerFacts(given) : given.sideEffects;
  const seen = await sideEffects.collectFacts();
  // The preflight reports a node that does not answer.
  const move = request.move ?? ('lost' in seen ? undefined : selectStage(context, seen.facts));
  if (move === undefined) return given;
  return { ...given, context: { ...context, move }, sideEffects: announceWritable(given, sideEffects) };
}

function selectStage(context: RegionContext, facts: Facts): MoveStage | undefined {
  if (isRegionBuilt(context, facts)) return undefined;
  return facts.followers === undefined ? 'copy' : 'follow';
}

function addFollowerFacts({ request, context, hosts, sideEffects }: BootstrapRunContext): SideEffects {
  let needsOldServer = true;
  // An administrator may have made the old server a primary again since an earlier run.
  let isUnchecked = request.move !== undefined;
  const read = async (on: string): Promise<[string, FollowerFacts] | Message> => {
    const login = needsOldServer && on === context.layout.first.name ? getLogin(context) : undefined;
    try {
      return [on, await callNode(hosts, { on, seconds: 660 }, followerFactsCall, { login })];
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      return { code: 'UNREACHABLE', host: on, because: error.message };
    }
  };
  const collectFacts: SideEffects['collectFacts'] = async () => {
    const names = context.spec.nodes.map(({ name }) => name);
    const [seen, answers] = await Promise.all([sideEffects.collectFacts(), Promise.all(names.map(read))]);
    if ('lost' in seen) return seen;
    const lost = answers.find((answer) => 'code' in answer);
    if (lost !== undefined) return { lost };
    needsOldServer =
      Object.hasOwn(seen.facts.hosts, context.layout.first.name) && (isUnchecked || !hasMovedIn(context, seen.facts));
    return { facts: { ...seen.facts, followers: new Map(answers.filter((answer) => Array.isArray(answer))) } };
  };
  const act: SideEffects['act'] = (command) => {
    isUnchecked = request.move === 'abort';
    return sideEffects.act(command);
  };
  return { ...sideEffects, collectFacts, act };
}

function announceWritable({ request, context: { spec } }: BootstrapRunContext, sideEffects: SideEffects): SideEffects {
  return {
    ...sideEffects,
    report: (progress, state, lacks) => {
      sideEffects.report(progress, state, lacks);
      if (progress.goal.id === 'region/writable' && state !== 'started')
        request.printer.hint(
          `Clients may start now, at ${getClientAddress(spec)} port ${spec.postgres.port}. The remaining steps do not interrupt them.`,
        );
    },
  };
}

/** Before the data are copied, their source may still be in use on the first node, or may not exist yet. */
const isAboutLiveSource = ({ code }: Message): boolean => code === 'SOURCE_UNUSABLE' || code === 'PORT_USED';

const isAboutSpace = ({ code }: Message): boolean => code === 'SOURCE_SPACE_SHORT' || code === 'SPACE_SHORT';

async function collectMoveFindings(
  context: RegionContext,
  facts: Facts,
  collectUsual: () => Promise<Message[]>,
): Promise<Message[]> {
  const { move } = context;
  if (move === 'prepare') return (await collectUsual()).filter((one) => !isAboutLiveSource(one));
  if (move === 'copy')
    return [...(await collectUsual()), ...(hasMovedIn(context, facts) ? listContinuedFindings(context) : [])];
  const own = listMoveFindings(context, facts);
  if (move === 'abort' || own.some(isRefusal)) return own;
  if (isRegionBuilt(context, facts)) return collectUsual();
  // Once the old server has been stopped, the slow tests would be downtime.
  if (isOldServerStopped(context, facts) || hasEndedStream(context, facts)) return own;
  // A copy has taken its room already.
  const hasCopies = listFollowingNodes(facts).length > 0;
  return [...(await collectUsual()).filter((one) => !(hasCopies && isAboutSpace(one))), ...own];
}

const isRefusal = ({ code }: Message): boolean => code === 'MOVE_REFUSED' || code === 'SOURCE_UNUSABLE';

export function adaptStepsToMove(run: BootstrapRunContext, steps: RunSteps<Facts>): RunSteps<Facts> {
  const { request, context, log } = run;
  const { move } = context;
  if (move === undefined) return steps;
  const ending = describeEnding(run);
  return {
    ...steps,
    collectFindings: (facts) => collectMoveFindings(context, facts, () => steps.collectFindings(facts)),
    // The question may have stayed open for hours.
    findObstacle: (facts) =>
      steps.findObstacle(facts) ??
      (facts.followers === undefined || move === 'prepare'
        ? undefined
        : listMoveFindings(context, facts).find(isRefusal)),
    listGoals: listMoveGoals,
    reportOutcome: (outcome, first) => {
      if (ending === undefined) return steps.reportOutcome(outcome, first);
      log.write('end', { outcome: outcome.ended });
      if (outcome.ended !== 'done') return reportUnfinished(request, context.spec, outcome);
      request.printer.end('done', `region ${context.spec.region}: ${ending}`, { executed: outcome.executed });
      return 0;
    },
  };
}

/** Returns undefined for a stage that ends with a running region. */
function describeEnding({ request, context }: BootstrapRunContext): string | undefined {
  const file = quoted(request.file.name);
  switch (context.move) {
    case 'prepare':
      return `prepared; only the data are missing. Stop the application, and run: cfha bootstrap ${file}`;
    case 'follow':
      return `the nodes follow ${getLogin(context).address}, which still serves the clients. To try the move: cfha cutover ${file} --rehearse. To move the clients: cfha cutover ${file}`;
    case 'abort':
      return `the move is given up, and ${getLogin(context).address} has no slot of it. To begin again: cfha bootstrap ${file}. To remove the cluster: cfha remove ${file} --confirm ${context.spec.region}`;
    default:
      return undefined;
  }
}
