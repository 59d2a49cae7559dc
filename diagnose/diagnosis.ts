// Finds, step by step, what is wrong with a region, from the facts that `cfha verify` has collected. No function here
// does I/O.
import { quoted } from '../lib/host/processes/shell.ts';
import { getOwn } from '../lib/own-property.ts';
import { isSameNode } from '../lib/pacemaker/node-name.ts';
import type { ReportedProblem, StatusObject } from '../status/report/status-object.ts';
import { readCause, wordFinding } from '../status/report/wording.ts';
import { judgeRegion, type RegionStatus } from '../status/report/region-status.ts';
import { isFailedCheck, judgeStaticChecks } from '../verify/static/checks.ts';
import { conditionChecks } from '../verify/static/checks/conditions.ts';
import type { VerifyFacts } from '../verify/static/facts.ts';
import { diagnosisSteps, stepForOtherCodes, type DiagnosisStep } from './steps.ts';

/**
 * One reason why a diagnosis step fails. `command`: the remedy that `cfha status` recommends; undefined if there is
 * none.
 */
export type DiagnosedProblem = {
  readonly code: string;
  readonly says: string;
  readonly node: string | undefined;
  readonly command: string | undefined;
};

/** A diagnosis step with its verdict and the problems found. */
export type JudgedStep = Pick<DiagnosisStep, 'section' | 'says'> & {
  /** `held`: passed. `broken`: failed. `unknown`: none of the step's checks could be evaluated. */
  readonly verdict: 'held' | 'broken' | 'unknown';
  readonly found: readonly DiagnosedProblem[];
  /** The command that an administrator should run; undefined unless the step has failed. */
  readonly command: string | undefined;
};

/** What Pacemaker would do if the node were lost now. */
export type NodeLossPrediction = { readonly node: string; readonly says: string };

export type Diagnosis = {
  readonly losses?: readonly NodeLossPrediction[];
  readonly steps: readonly JudgedStep[];
  /** The command that an administrator should run first; undefined if nothing is wrong. */
  readonly first: string | undefined;
};

/**
 * Returns the verdict of every diagnosis step. `file` is the path of the region file, if there is one; the suggested
 * commands use it.
 */
export function diagnoseRegion(facts: VerifyFacts, file: string | undefined, now: Date): Diagnosis {
  const checks = judgeStaticChecks(facts).filter(({ code }) => conditionChecks.every((one) => one.code !== code));
  const findings = listStatusFindings(facts, now);
  const names = facts.cib.view.nodes.map(({ name }) => name);
  const observations = [
    ...findings.map(describeFinding),
    ...checks
      .filter(isFailedCheck)
      .flatMap(({ code, evidence }) =>
        evidence.map((says) => ({ code, says, node: findNodeInEvidence(says, names), command: undefined })),
      ),
  ];
  const judged = checks.filter(({ verdict }) => verdict !== 'unknown').map(({ code }) => code);
  const known = diagnosisSteps.flatMap(({ codes }) => codes);
  const others = [...checks, ...observations].map(({ code }) => code).filter((code) => !known.includes(code));
  const steps = [...diagnosisSteps, { ...stepForOtherCodes, codes: others }].map(
    ({ section, says, codes, command }): JudgedStep => {
      const found = observations.filter(({ code }) => codes.includes(code));
      const isJudged = codes.some((code) => judged.includes(code));
      const placeholders = { REGION: file, CLONE: facts.cib.view.clone, NODE: found.find(({ node }) => node)?.node };
      return {
        section,
        says,
        found,
        verdict: found.length > 0 ? 'broken' : isJudged ? 'held' : 'unknown',
        command:
          found.length === 0 ? undefined : (findRecommendedCommand(found) ?? fillPlaceholders(command, placeholders)),
      };
    },
  );
  const worst = findings.find((one) => one.todo !== '' && (one.answer ?? 'unknown') !== 'unknown')?.todo;
  const first = worst ?? steps.find(({ command }) => command !== undefined)?.command;
  const blocking =
    findings.find((one) => one.code === 'FENCING_FAILED' && one.answer === 'no') ??
    findings.find(({ remedy }) => remedy?.owner != null);
  return blocking === undefined
    ? { steps, first }
    : { steps: steps.map((step) => deferTo(describeFinding(blocking), step)), first: blocking.todo };
}

/**
 * While a fencing fails, Pacemaker recovers nothing, and the lost node runs no command. And no remedy may disturb a
 * colleague's change.
 */
function deferTo({ command }: DiagnosedProblem, step: JudgedStep): JudgedStep {
  return step.verdict === 'broken' ? { ...step, command, found: step.found.map((one) => ({ ...one, command })) } : step;
}

/**
 * Judges the region as `cfha status` does. A PostgreSQL server counts as not responding if Pacemaker reports it as
 * running but it did not answer the local query.
 */
function judgeStatus({ cib: { view }, nodes }: VerifyFacts, now: Date): RegionStatus {
  const silent = nodes.filter(
    ({ node, server }) => server === undefined && view.nodes.some(({ name, role }) => role && isSameNode(name, node)),
  );
  const because = Object.fromEntries(silent.map(({ node }) => [node, 'a local query timed out']));
  return judgeRegion(view, { local: undefined, fencing: undefined, silent: because, now });
}

/**
 * The nodes know most, and some problems show only on one of them. The judgement of the CIB adds to that, and serves
 * nodes without cfha.
 */
function listStatusFindings(facts: VerifyFacts, now: Date): readonly ReportedProblem[] {
  const { notWritable, problems } = judgeStatus(facts, now).judgement;
  const ofNodes = facts.nodes.flatMap(({ status }) => (status === undefined ? [] : listReported(status)));
  const ofCib = [...problems, notWritable ?? []].flat().map((one) => ({ ...wordFinding(one), node: one.node ?? null }));
  const all = [...ofNodes, ...ofCib];
  return all.filter(
    (one) => one === all.find(({ code, node }) => code === one.code && (one.node === null || node === one.node)),
  );
}

/** A problem with the same code as the obstacle to writing has the remedy. */
function listReported({
  conditions = [],
  not_writable: code,
  problems,
  warnings,
}: StatusObject): readonly ReportedProblem[] {
  const obstacles = conditions
    .filter(({ effect }) => effect === 'writing')
    .flatMap(({ findings }) => findings.filter((one) => one.code === code));
  return [...obstacles.filter(({ todo }) => todo !== ''), ...problems, ...obstacles, ...warnings];
}

function describeFinding(finding: ReportedProblem): DiagnosedProblem {
  const { code, node, todo } = finding;
  return { code, says: readCause(finding), node: node ?? undefined, command: todo === '' ? undefined : todo };
}

/**
 * Returns the node that a line such as `db2: …`, `db2 has …` or `db1 → db2: …` is about. In all three examples that
 * node is db2.
 */
function findNodeInEvidence(line: string, names: readonly string[]): string | undefined {
  const [, node] = /^(?:\S+ → )?([^\s:]+)[: ]/.exec(line) ?? [];
  return names.find((name) => node !== undefined && isSameNode(name, node));
}

function findRecommendedCommand(found: readonly DiagnosedProblem[]): string | undefined {
  return found.find(({ command }) => command !== undefined)?.command;
}

/** Replaces the placeholders REGION, CLONE and NODE in a command. A placeholder whose value is unknown stays. */
function fillPlaceholders(command: string, names: Readonly<Record<string, string | undefined>>): string {
  return command.replaceAll(/\b[A-Z]{4,}\b/g, (word) => quoted(getOwn(names, word) ?? word));
}
