// Asks Pacemaker's scheduler what follows the loss of the primary. The scheduler runs no agent, so their attributes are
// set for it.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { getOwn } from '../../lib/own-property.ts';
import { children, descendants } from '../../lib/pacemaker/cib/element.ts';
import { isResourceRunning } from '../../lib/pacemaker/cib/operations.ts';
import { buildRegionView, isPrimary, type NodeView } from '../../lib/pacemaker/cib/region-view.ts';
import type { Cib } from '../../lib/pacemaker/cib/sections.ts';
import { parseDurationSeconds, parseScore } from '../../lib/pacemaker/cib/values.ts';
import { isPromotedRole } from '../../lib/pacemaker/dialect.ts';
import type { Assumptions, Simulate } from './simulation.ts';
import { listStreamingSuccessors } from '../../lib/pacemaker/standbys.ts';
import { attributes } from '../../meta/attributes.ts';
import type { CibFacts } from '../facts/cib-facts.ts';
import { findMasterIp, findVip } from '../facts/cib-queries.ts';
import { isServed, type Forecast, type Loss, type Outcome } from '../facts/forecast.ts';

type Question = {
  readonly facts: CibFacts;
  readonly loss: Loss;
  readonly primary: NodeView;
  readonly successor: NodeView;
};

/** Returns a function that asks only if the CIB has changed, and gives undefined while no failover could start. */
export function createForecaster(): (cib: Cib, facts: CibFacts, simulate: Simulate) => Promise<Forecast | undefined> {
  let last: { readonly version: string; readonly forecast: Forecast } | undefined;
  return async (cib, facts, simulate) => {
    const questions = listQuestions(facts);
    if (questions.length === 0) return undefined;
    const version = describeVersion(cib);
    try {
      if (last?.version !== version)
        last = {
          version,
          forecast: { outcomes: await Promise.all(questions.map((one) => playLoss(cib, one, simulate))) },
        };
      return last.forecast;
    } catch (error) {
      return { failure: formatErrorMessage(error) };
    }
  };
}

/** A rule with a date changes its effect without a change of the CIB. */
function describeVersion({ attributes, configuration }: Cib): string {
  const minute = descendants(configuration, 'date_expression').length === 0 ? 0 : Math.floor(timeOfDayMs() / 60_000);
  return [attributes['admin_epoch'], attributes['epoch'], attributes['num_updates'], minute].join();
}

function listQuestions(facts: CibFacts): readonly Question[] {
  const { view } = facts;
  const primary = view.nodes.find((node) => isPrimary(view, node) && node.pendingOperation === undefined);
  if (primary === undefined || view.maintenance || !view.quorate) return [];
  return listStreamingSuccessors(view)
    .filter(({ standby, pendingOperation }) => !standby && pendingOperation === undefined)
    .flatMap((successor) => (['node', 'server'] as const).map((loss) => ({ facts, loss, primary, successor })));
}

/** A rule may tie an address to the attributes that follow the promotion, and then needs a second transition. */
async function playLoss(cib: Cib, question: Question, simulate: Simulate): Promise<Outcome> {
  const after = await simulate(cib, { attributes: assumeElection(question), events: [formatEvent(question)] });
  const outcome = readOutcome(after, question);
  if (outcome.primary === undefined || isServed(outcome)) return outcome;
  const { resource } = question.facts.view;
  const status = attributes.status.name(resource);
  const promoted = { [status]: 'PRI', [attributes.dataStatus.name(resource)]: 'LATEST' };
  const assumed = { [question.primary.name]: { [status]: 'STOP' }, [outcome.primary]: promoted };
  return readOutcome(await simulate(after, { attributes: assumed, events: [] }), question);
}

/** Of several standbys, none may have a promotion score before the election. */
function assumeElection({ facts: { view }, primary, successor }: Question): Assumptions['attributes'] {
  const name = `master-${view.resource}`;
  const hasScore = (parseScore(getOwn(successor.attributes, name)) ?? 0) > 0;
  const standbys = view.nodes.filter((node) => node !== primary && !(node === successor && hasScore));
  return Object.fromEntries(standbys.map((node) => [node.name, { [name]: node === successor ? '1000' : '-INFINITY' }]));
}

function formatEvent({ facts: { postgres }, loss, primary }: Question): string {
  if (loss === 'node') return `--node-fail=${primary.name}`;
  const monitor = postgres.operations.find(({ name, role }) => name === 'monitor' && isPromotedRole(role));
  const intervalMs = 1000 * (parseDurationSeconds(monitor?.['interval']) ?? 1);
  return `--op-inject=${postgres.id}_monitor_${intervalMs}@${primary.name}=7`;
}

export function findWorkingPrimary(after: Cib, resource: string): string | undefined {
  const { nodes } = buildRegionView(after, resource);
  return nodes.find(({ online, role, failing }) => online && role === 'Promoted' && !failing)?.name;
}

function readOutcome(after: Cib, { facts, loss, successor }: Question): Outcome {
  const primary = findWorkingPrimary(after, facts.view.resource);
  const state = children(after.status, 'node_state').find((one) => one.attributes['uname'] === primary);
  const strandedAddresses = [...new Set([findVip(facts) ?? [], findMasterIp(facts) ?? []].flat())]
    .filter(({ id }) => state === undefined || !isResourceRunning(state, id))
    .map((one) => one.attributes['ip'] ?? one.id);
  return { loss, successor: successor.name, primary, strandedAddresses };
}
