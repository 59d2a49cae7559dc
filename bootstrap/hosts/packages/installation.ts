// Reads each node's distribution and installed programs (its survey), and installs missing packages. Both steps precede
// the preflight (bootstrap's checks before any other change), which needs programs from these packages.
import type { Connections } from '../../../lib/host/connections.ts';
import { findUnreachedGoals, type UnreachedGoal } from '../../engine/goal.ts';
import { findLockedNode, formatLockWarning } from '../../engine/nodes-lock.ts';
import { reportFailedPreflight, type ClassifiedFindings } from '../../preflight/classified-findings.ts';
import { selectUsableHosts } from '../../preflight/usable-hosts.ts';
import { surveyNodes } from '../../preflight/measure/preflight-scripts.ts';
import type { BootstrapRequest, ExitCode } from '../../request.ts';
import { openRunLog } from '../../engine/run-log.ts';
import { reportUnfinished } from '../../engine/output/run-result.ts';
import { listNodeDifferenceFindings } from '../../preflight/findings/node-differences.ts';
import { listHostFindings, type SurveyResult } from '../../preflight/findings/hosts.ts';
import { buildPackagesInstalledGoals, type SurveysByHost } from './goals.ts';
import { findUnfinishedProcedure, lockIdleNodes } from '../../engine/procedure-guard.ts';
import { reachGoals, type SideEffects } from '../../engine/goal-loop.ts';
import { listPasswords, type Passwords } from '../../../region/file/passwords.ts';
import type { Message } from '../../../region/messages.ts';
import { describeRegion, type RegionSpec } from '../../../region/file/schema.ts';
import { mergeNodeLines } from '../../engine/output/short-text.ts';
import { createCommandSideEffects } from '../../engine/side-effects.ts';

export type PackageInstallationInput = {
  readonly request: BootstrapRequest;
  readonly spec: RegionSpec;
  readonly passwords: Passwords;
  readonly hosts: Connections;
  /** An upgrade installs no packages. */
  readonly isUpgrade: boolean;
  readonly classify: (findings: readonly Message[]) => ClassifiedFindings;
};

/** Each node's survey after the package installation, or the exit code if the run ends before the preflight. */
export type SurveyOutcome =
  | { readonly surveys: Readonly<Record<string, SurveyResult>>; readonly installedPackages: boolean }
  | { readonly ended: ExitCode };

/** Preflight errors that disappear when the missing packages are installed. */
function isFixedByPackages(message: Message): boolean {
  if (message.code === 'SOFTWARE_MISSING') return message.part === 'programs';
  return message.code === 'NO_SERVER' || message.code === 'NO_SUCH_USER';
}

/**
 * Surveys the nodes. Installs missing packages if the region file has `packages: install` and no other finding blocks
 * the run. If one does, the run ends with it: the rest of the preflight would only report the missing programs.
 */
export async function surveyAndInstall(given: PackageInstallationInput): Promise<SurveyOutcome> {
  const { request, spec, hosts } = given;
  const busy = request.mode === 'check' ? undefined : await findLockedNode(hosts, hosts.names);
  if (busy !== undefined) {
    // The survey of a run would stall the other change. That of a plan takes no lock.
    if (request.mode !== 'plan') return refuse(request, busy);
    request.printer.hint(formatLockWarning(busy));
  }
  const surveys = await surveyNodes(spec, hosts);
  const first = selectUsableSurveys(surveys);
  // Halfway through an update, the preflight would report stopped servers and missing data, with remedies that do harm.
  const unfinished =
    request.mode === 'check' ? undefined : await findUnfinishedProcedure(hosts, request, Object.keys(first));
  if (unfinished !== undefined) return refuse(request, unfinished);
  const unreached = findUnreachedGoals(buildPackagesInstalledGoals(spec), first);
  if (unreached.length === 0 || request.mode === 'check' || given.isUpgrade)
    return { surveys, installedPackages: false };
  const findings = given.classify(listFindingsNotFixedByPackages(given, surveys));
  if (findings.blocking.length > 0)
    return { ended: reportFailedPreflight({ request, installedPackages: false }, findings) };
  return planOrInstall(given, unreached, first);
}

async function planOrInstall(
  given: PackageInstallationInput,
  unreached: readonly UnreachedGoal<SurveysByHost>[],
  first: SurveysByHost,
): Promise<SurveyOutcome> {
  const { request, spec } = given;
  const printPlan = (): void => {
    request.printer.plan(
      unreached.map((one) => ({ ...one, commands: one.goal.commands(first) })),
      undefined,
    );
    const says = `${describeRegion(spec)}: packages are missing, and the other goals can be planned only after their installation; nothing was changed. To see the whole plan first, install them yourself, and run this again`;
    request.printer.end('plan', says, { goals: unreached.length });
  };
  let outcome: SurveyOutcome | undefined;
  const run = async (): Promise<ExitCode> => {
    outcome = await installPackages(given, first);
    return 'ended' in outcome ? outcome.ended : 0;
  };
  if (request.mode === 'apply') request.printer.hint(describeInstallation(unreached, first));
  const ended = await request.perform({ summary: `install packages for ${describeRegion(spec)}`, printPlan, run });
  return outcome ?? { ended };
}

function describeInstallation(unreached: readonly UnreachedGoal<SurveysByHost>[], surveys: SurveysByHost): string {
  const lines = unreached.flatMap(({ goal }) => goal.commands(surveys)).map(({ on, summary }) => `${on}: ${summary}`);
  return `Before the plan can be made: ${mergeNodeLines(lines).join('; ')}`;
}

function refuse({ printer, file }: BootstrapRequest, message: Message): SurveyOutcome {
  printer.messages(`${file.name}: nothing was changed`, [message]);
  return { ended: 2 };
}

function listFindingsNotFixedByPackages(
  { request: { arch }, spec }: PackageInstallationInput,
  surveys: Readonly<Record<string, SurveyResult>>,
): Message[] {
  const all = [
    ...Object.entries(surveys).flatMap(([host, one]) => listHostFindings(host, one, { spec, arch })),
    ...listNodeDifferenceFindings(spec, selectUsableHosts(surveys), undefined),
  ];
  return all.filter((message) => !isFixedByPackages(message));
}

const selectUsableSurveys = (surveys: Readonly<Record<string, SurveyResult>>): SurveysByHost =>
  Object.fromEntries(selectUsableHosts(surveys).map((one) => [one.host, one]));

async function installPackages(given: PackageInstallationInput, first: SurveysByHost): Promise<SurveyOutcome> {
  const { request, spec, hosts } = given;
  const names = spec.nodes.map(({ name }) => name);
  const lock = await lockIdleNodes(hosts, request, names);
  if ('code' in lock) return refuse(request, lock);
  const secrets = listPasswords(given.passwords);
  const log = await openRunLog(request, secrets);
  try {
    let seen: Readonly<Record<string, SurveyResult>> = {};
    const sideEffects: SideEffects<SurveysByHost> = {
      ...createCommandSideEffects({
        hosts,
        log,
        secrets,
        printer: request.printer,
        stopping: request.shouldStop,
        mayRestart: request.mayRestart,
      }),
      collectFacts: async () => {
        seen = await surveyNodes(spec, hosts);
        const lost = names.find((name) => !Object.hasOwn(selectUsableSurveys(seen), name));
        if (lost === undefined) return { facts: selectUsableSurveys(seen) };
        return { lost: { code: 'UNREACHABLE', host: lost, because: 'the survey script failed' } };
      },
      clusterStatus: () => Promise.resolve(''),
    };
    const outcome = await reachGoals(buildPackagesInstalledGoals(spec), first, sideEffects);
    return outcome.ended === 'done'
      ? { surveys: seen, installedPackages: true }
      : { ended: reportUnfinished(request, spec, outcome) };
  } finally {
    await log.close();
    await lock.release();
  }
}
