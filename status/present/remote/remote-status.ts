// cfha status FILE…: prints the status of the regions that these region files describe. The command runs on any host
// that reaches the nodes.
import type { Patience } from '../../../lib/command/patience.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import type { Output } from '../../../lib/host/terminal.ts';
import { parseJson } from '../../../lib/json.ts';
import { formatBriefTodo, describeVerdict } from '../../report/status-object.ts';

export type RemoteRegion = {
  /** The name of the region, or its file. */
  readonly name: string;
  /** Returns the report of `cfha status`, as JSON or as text. */
  readonly query: (json: boolean) => Promise<RemoteAnswer>;
};

/** The options of a status from another host. */
export type StatusQuestion = Patience & Readonly<{ verbose?: boolean | undefined }>;

export type NodeReport = { readonly code: number; readonly node: string; readonly stdout: string };
/** `slow`: a node is reached, but its status takes too long. `stopped`: the region was stopped with `cfha stop`. */
type MissingReport = { readonly code: 1; readonly problem: string; readonly slow: boolean; readonly stopped?: true };

export type RemoteAnswer = NodeReport | MissingReport;

/**
 * Prints the whole status of one region, or one line for each region if there are several. Returns the worst exit code
 * of all. Code 0 means healthy, and 4 means not writable. Code 1 means that no node of a region answers. Code 3 means
 * writable, but there is a warning, or a failover would fail or lose data.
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
    else if ('problem' in answer) err(`cfha: ${name}: ${describeMissingReport(answer)}\n`);
    else out(answer.stdout);
    codes.push(answer.code);
  }
  return findWorstExitCode(codes);
}

/**
 * Returns the worst exit code. An unreachable region (code 1) might be down, so it ranks worse than a writable region
 * with a problem (code 3).
 */
export function findWorstExitCode(codes: readonly number[]): number {
  return [4, 1, 3].find((code) => codes.includes(code)) ?? 0;
}

function describeMissingReport({ problem, slow, stopped }: MissingReport): string {
  if (stopped) return problem;
  return `${slow ? 'no status in time' : 'no node answers'}: ${problem}`;
}

function formatJsonLine(region: string, answer: RemoteAnswer): string {
  const content = 'problem' in answer ? answer : { reported_by: answer.node, ...parseObject(answer.stdout) };
  return `${JSON.stringify({ region, ...content })}\n`;
}

/** Returns one line: the region, its verdict, the primary and what to do. */
function formatRegionSummary(name: string, answer: RemoteAnswer): string {
  const format = (verdict: string, text: string) => `${name.padEnd(16)} ${verdict.padEnd(16)} ${cleanLine(text)}\n`;
  if ('problem' in answer) {
    if (answer.stopped) return format('STOPPED', answer.problem);
    return format(answer.slow ? 'SLOW' : 'NO ANSWER', answer.problem);
  }
  const { code } = answer;
  const { primary, problems, ...status } = parseObject(answer.stdout);
  const at = typeof primary === 'string' ? `primary ${primary}` : 'no primary';
  return format(describeVerdict({ code, problems }), at + formatBriefTodo({ ...status, code }));
}

export function parseObject(text: string): Readonly<Record<string, unknown>> {
  const value = parseJson(text);
  return typeof value === 'object' ? { ...value } : {};
}
