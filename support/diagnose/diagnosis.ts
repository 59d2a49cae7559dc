// Finds, step by step, what is wrong with a region, from the facts that `cfha verify` has collected. No function here does I/O.
import { quoted } from '../../lib/host/processes/shell.ts';
import { getOwn } from '../../lib/own-property.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { readAnswer } from '../../status/report/status-object.ts';
import { readCause } from '../../status/report/wording.ts';
import { judgeRegion, type RegionStatus } from '../../status/report/region-status.ts';
import { isFailedCheck, judgeStaticChecks } from '../../verify/static/checks.ts';
import type { VerifyFacts } from '../../verify/static/facts.ts';
import { diagnosisSteps, stepForOtherCodes, type DiagnosisStep } from './steps.ts';

/** One reason why a diagnosis step fails. `command`: the remedy that `cfha status` recommends; undefined if there is none. */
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

/** The facts of `cfha verify`. `reported` adds the problems that `cfha status` reports on each node. */
export type DiagnosisFacts = VerifyFacts & { readonly reported?: readonly DiagnosedProblem[] };

export type Diagnosis = {
  readonly losses?: readonly NodeLossPrediction[];
  readonly steps: readonly JudgedStep[];
  /** The command that an administrator should run first; undefined if nothing is wrong. */
  readonly first: string | undefined;
};

/** Returns the verdict of every diagnosis step. `file` is the path of the region file, if there is one; the suggested commands use it. */
export function diagnoseRegion(facts: DiagnosisFacts, file: string | undefined, now: Date): Diagnosis {
  const checks = judgeStaticChecks(facts);
  const status = judgeStatus(facts, now);
  const names = facts.cib.view.nodes.map(({ name }) => name);
  const observations = [
    ...listStatusProblems(status, facts.reported),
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
  const worst = status.problems.find(({ todo }) => todo !== '')?.todo;
  const first = worst ?? steps.find(({ command }) => command !== undefined)?.command;
  const blocking = facts.reported?.find((one) => one.code === 'FENCING_FAILED' && readAnswer(one) === 'no');
  return blocking === undefined
    ? { steps, first }
    : { steps: steps.map((step) => deferTo(blocking, step)), first: blocking.command };
}

/** While a fencing fails, Pacemaker recovers nothing, and the lost node runs no command. So no other remedy can work yet. */
function deferTo({ command }: DiagnosedProblem, step: JudgedStep): JudgedStep {
  return step.verdict === 'broken' ? { ...step, command, found: step.found.map((one) => ({ ...one, command })) } : step;
}

/**
 * Judges the region as `cfha status` does. A PostgreSQL server counts as not responding if Pacemaker reports it as running but it did not
 * answer the local query.
 */
function judgeStatus({ cib: { view }, nodes }: VerifyFacts, now: Date): RegionStatus {
  const silent = nodes.filter(
    ({ node, server }) => server === undefined && view.nodes.some(({ name, role }) => role && isSameNode(name, node)),
  );
  const because = Object.fromEntries(silent.map(({ node }) => [node, 'a local query timed out']));
  return judgeRegion(view, { local: undefined, fencing: undefined, silent: because, now });
}

function listStatusProblems(
  { notWritable, write, problems }: RegionStatus,
  reported: readonly DiagnosedProblem[] = [],
): readonly DiagnosedProblem[] {
  const isReported = notWritable === undefined || problems.some(({ code }) => code === notWritable);
  return [
    ...(isReported ? [] : [{ code: notWritable, says: write, node: undefined, command: undefined }]),
    ...problems.map(({ code, says, node, todo }) => ({ code, says, node, command: todo === '' ? undefined : todo })),
    ...reported.filter(
      (one, n) =>
        ![...problems, ...reported.slice(0, n)].some(({ code, node }) => code === one.code && node === one.node),
    ),
  ].map((one) => ({ ...one, says: readCause(one) }));
}

/** Returns the node that a line such as `db2: …`, `db2 has …` or `db1 → db2: …` is about. In all three examples that node is db2. */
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
