// cfha status FILE…: prints the status of the regions that these region files describe. The command runs on any host that reaches the
// nodes.
import { setTimeout as sleep } from 'node:timers/promises';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import type { Output } from '../../../lib/host/terminal.ts';
import { parseJson } from '../../../lib/json.ts';
import { stoppedRegionMessage } from '../../../lib/pacemaker/stop-record.ts';
import { describeVerdict } from '../../report/status-object.ts';

export type RemoteRegion = {
  /** The name of the region, or its file. */
  readonly name: string;
  /** Returns the report of `cfha status`, as JSON or as text. */
  readonly query: (json: boolean) => Promise<RemoteAnswer>;
};

/** `cfha status` on a node answers within two seconds. This time limit adds a margin for ssh and for a slow node. */
const answerTimeoutMs = 6000;

/** The exit codes with which `cfha status` reports a region. Any other exit code means that the node has no report. */
const reportExitCodes: readonly (number | undefined)[] = [0, 3, 4];

type Report = { readonly code: number; readonly node: string; readonly stdout: string };
export type RemoteAnswer = Report | { readonly code: 1; readonly problem: string };

/**
 * Prints the whole status of one region, or one line for each region if there are several. Returns the worst exit code of all. Code 0 means
 * healthy, and 4 means not writable. Code 1 means that no node of a region answers. Code 3 means writable, but there is a warning, or a
 * failover would fail or lose data.
 */
export async function remoteStatusCommand(
  regions: readonly RemoteRegion[],
  { json }: { readonly json: boolean },
  { out, err }: Output,
): Promise<number> {
  const isSingle = regions.length === 1;
  const pending = regions.map(({ name, query }) => ({ name, answering: query(json || !isSingle) }));
  const codes: number[] = [];
  for (const { name, answering } of pending) {
    const answer = await answering;
    if (!isSingle || json) out(json ? formatJsonLine(name, answer) : formatRegionSummary(name, answer));
    else if ('problem' in answer) err(`cfha: ${name}: ${describeMissingReport(answer.problem)}\n`);
    else out(answer.stdout);
    codes.push(answer.code);
  }
  return findWorstExitCode(codes);
}

/**
 * Returns the worst exit code. An unreachable region (code 1) might be down, so it ranks worse than a writable region with a problem (code
 * 3).
 */
export function findWorstExitCode(codes: readonly number[]): number {
  return [4, 1, 3].find((code) => codes.includes(code)) ?? 0;
}

export function createSshRegion(nodes: Hosts & { readonly region: string }): RemoteRegion {
  return { name: nodes.region, query: (json) => queryNodes(nodes, json ? ['--json'] : []) };
}

/**
 * How long to wait for the other nodes after the first report, in ms. The key is the exit code of that report. The wait is needed because
 * only the primary reports the warnings about its archive and its slots. A healthy report (code 0) shows that all nodes run and should
 * answer, so the wait is the full `answerTimeoutMs`. After code 4 (not writable), no other report can be worse, so there is no wait.
 */
const extraWaitMsByExitCode: Readonly<Record<number, number>> = { 0: answerTimeoutMs, 3: 700, 4: 0 };

/** True if the report names only the code of a problem whose details another node has. */
const refersToPeer = ({ stdout }: Report): boolean => stdout.includes('NODE_REPORTS');

function selectExtraWaitMs(first: Report | undefined): number | undefined {
  return first?.code === 3 && refersToPeer(first) ? answerTimeoutMs : extraWaitMsByExitCode[first?.code ?? 4];
}

/** Queries all nodes at the same time, and returns the worst report. Among equals, the order of the answers does not matter. */
async function queryNodes({ names, run }: Hosts, options: readonly string[]): Promise<RemoteAnswer> {
  const problems: string[] = [];
  const ask = async (node: string): Promise<Report> => {
    const { code, stdout, stderr, failure } = await run(node, {
      argv: ['cfha', 'status', ...options],
      timeoutMs: answerTimeoutMs,
    });
    if (code !== undefined && reportExitCodes.includes(code)) return { code, node, stdout };
    problems.push(`${node}: ${failure ?? stderr.trim().split('\n').at(-1) ?? ''}`);
    throw new Error('no report');
  };
  const reports: Report[] = [];
  const pending = names.map((node) => ask(node).then((report) => reports.push(report)));
  await Promise.any(pending).catch(() => undefined);
  await Promise.race([Promise.allSettled(pending), sleep(selectExtraWaitMs(reports[0]), undefined, { ref: false })]);
  const [worst] = reports.toSorted(
    (a, b) =>
      b.code - a.code ||
      Number(refersToPeer(a)) - Number(refersToPeer(b)) ||
      names.indexOf(a.node) - names.indexOf(b.node),
  );
  if (worst === undefined) return { code: 1, problem: summariseProblems(problems) };
  const silent = names.find((name) => !reports.some(({ node }) => node === name));
  return worst.code === 0 && silent !== undefined ? addMissingReportWarning(worst, silent, options.length > 0) : worst;
}

const summariseProblems = (problems: readonly string[]): string =>
  problems.every((problem) => problem.endsWith(stoppedRegionMessage)) ? stoppedRegionMessage : problems.join('; ');

const describeMissingReport = (problem: string): string =>
  problem === stoppedRegionMessage ? problem : `no node answers: ${problem}`;

/**
 * Adds a warning about a node that has not answered. A healthy report of one node lacks the warnings of other nodes, such as a failing
 * archive.
 */
function addMissingReportWarning({ node, stdout }: Report, silent: string, json: boolean): Report {
  const [says, todo] = [`${silent} sends no report over ssh`, `ssh ${silent} cfha status`];
  const warnings = [{ code: 'ENDPOINT_SILENT', node: silent, says, todo }];
  const text = json
    ? JSON.stringify({ ...parseObject(stdout), code: 3, warnings, todo })
    : `${stdout}Warning: ${says}, so its warnings are missing [ENDPOINT_SILENT]. Run: ${todo}\n`;
  return { code: 3, node, stdout: text };
}

function formatJsonLine(region: string, answer: RemoteAnswer): string {
  const content = 'problem' in answer ? answer : { reported_by: answer.node, ...parseObject(answer.stdout) };
  return `${JSON.stringify({ region, ...content })}\n`;
}

/** Returns one line: the region, its verdict, the primary and what to do. */
function formatRegionSummary(name: string, answer: RemoteAnswer): string {
  const format = (verdict: string, text: string) => `${name.padEnd(16)} ${verdict.padEnd(16)} ${cleanLine(text)}\n`;
  if ('problem' in answer)
    return format(answer.problem === stoppedRegionMessage ? 'STOPPED' : 'NO ANSWER', answer.problem);
  const { primary, todo, problems } = parseObject(answer.stdout);
  const at = typeof primary === 'string' ? `primary ${primary}` : 'no primary';
  const next = typeof todo === 'string' && todo !== 'nothing' ? `; ${todo}` : '';
  return format(describeVerdict({ code: answer.code, problems }), at + next);
}

function parseObject(text: string): Readonly<Record<string, unknown>> {
  const value = parseJson(text);
  return typeof value === 'object' ? { ...value } : {};
}
