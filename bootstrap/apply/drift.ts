// Finds how a running region differs from its region file (drift), for `cfha verify`. The comparison is the same as that of
// `cfha bootstrap --check`: it checks each goal that bootstrap establishes.
import type { Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { selectUsableHosts, buildContextFromSurveys } from '../preflight/usable-hosts.ts';
import { surveyNodes } from '../look/preflight-scripts.ts';
import { separateOffers } from '../defaults/offers.ts';
import type { UnreachedGoal } from './run-result.ts';
import type { CfhaExecutable } from '../context.ts';
import { listGoals } from '../plan/plan.ts';
import { createPrinter } from './printer.ts';
import type { Certificates } from '../certificates/certificate.ts';
import type { Passwords } from '../region-file/passwords.ts';
import type { RegionSpec } from '../region-file/schema.ts';
import { createSideEffects } from './side-effects.ts';

type DriftCheckInput = {
  readonly spec: RegionSpec;
  readonly passwords: Passwords;
  readonly certificates: Certificates;
  readonly hosts: Hosts;
  /** The expected cfha executable; undefined if the executable on the nodes is not to be checked. */
  readonly executable: CfhaExecutable | undefined;
};

const silentPrinter = createPrinter({ out: () => undefined, err: () => undefined, json: false });

/** One line "GOAL: PROBLEM" for each difference. `drift` is undefined if the facts of a node could not be collected. */
export type Differences = { readonly drift: readonly string[] | undefined; readonly offers?: readonly string[] };

const listLines = (unreached: readonly UnreachedGoal[]): readonly string[] =>
  unreached.flatMap(({ goal, lacks }) => lacks.map((lack) => `${goal.id}: ${lack}`));

export async function findDrift({ hosts, ...given }: DriftCheckInput): Promise<Differences> {
  const usable = selectUsableHosts(await surveyNodes(given.spec, hosts));
  const context = buildContextFromSurveys(given, usable);
  if ('code' in context || usable.length < given.spec.nodes.length) return { drift: undefined };
  const log = { write: () => undefined, close: () => Promise.resolve() };
  const run = { context, hosts, printer: silentPrinter, log, stopping: () => false, mayRestart: false };
  const names = usable.map(({ host }) => host);
  try {
    const seen = await createSideEffects(run, names).collectFacts();
    if ('lost' in seen) return { drift: undefined };
    const goals = listGoals(context).filter(({ id }) => given.executable !== undefined || id !== 'nodes/executable');
    const { drift, offers } = separateOffers(context, goals, seen.facts);
    return { drift: listLines(drift), offers: listLines(offers) };
  } catch (error) {
    if (error instanceof OperationalError) return { drift: undefined };
    throw error;
  }
}
