// Asks all nodes of a region for their status over ssh, and selects the worst report.
import { setTimeout as sleep } from 'node:timers/promises';
import { askPatiently } from '../../../lib/command/patience.ts';
import { findLastLine, type Hosts } from '../../../lib/host/hosts.ts';
import { stoppedRegionMessage } from '../../../lib/pacemaker/stop-record.ts';
import {
  parseObject,
  type NodeReport,
  type RemoteAnswer,
  type RemoteRegion,
  type StatusQuestion,
} from './remote-status.ts';

/**
 * A quiet node answers within two seconds, but the status is needed most on an overloaded one. ssh gives up a lost host
 * earlier.
 */
const answerTimeoutMs = 30_000;

/** The exit codes with which `cfha status` reports a region. Any other exit code means that the node has no report. */
const reportExitCodes: readonly (number | undefined)[] = [0, 3, 4];

/** How long the other nodes may take after a report that names a problem. */
const extraWaitMs = 700;

type Silence = Readonly<{ node: string; problem: string; slow: boolean }>;

export function createSshRegion(
  nodes: Hosts & { readonly region: string },
  question: StatusQuestion = {},
): RemoteRegion {
  return { name: nodes.region, query: (json) => queryNodes(nodes, json, question) };
}

/** True if the report names only the code of a problem whose details another node has. */
const refersToPeer = ({ stdout }: NodeReport): boolean => stdout.includes('NODE_REPORTS');

/**
 * Only the primary reports the warnings about its archive and its slots. A healthy report shows that all nodes run and
 * should answer. After code 4, no other report can be worse.
 */
const needsAllReports = (report: NodeReport): boolean =>
  report.code === 0 || (report.code === 3 && refersToPeer(report));

function readReport(node: string, answer: Awaited<ReturnType<typeof askPatiently>>): NodeReport | Silence {
  if ('slow' in answer) return { node, problem: answer.slow, slow: true };
  const { code, stdout, stderr, failure } = answer;
  if (code !== undefined && reportExitCodes.includes(code)) return { code, node, stdout };
  return { node, problem: failure ?? findLastLine(stderr) ?? '', slow: false };
}

/**
 * Queries all nodes at the same time, and returns the worst report. Among equals, the order of the answers does not
 * matter.
 */
async function queryNodes({ names, run }: Hosts, json: boolean, question: StatusQuestion): Promise<RemoteAnswer> {
  const textOptions = question.verbose === true ? ['--verbose'] : [];
  const call = { argv: ['cfha', 'status', ...(json ? ['--json'] : textOptions)], timeoutMs: answerTimeoutMs } as const;
  const reports: NodeReport[] = [];
  const silences: Silence[] = [];
  const enough = Promise.withResolvers<undefined>();
  const ask = async (host: string): Promise<void> => {
    const answer = readReport(host, await askPatiently({ run, host }, call, question));
    if ('problem' in answer) return void silences.push(answer);
    reports.push(answer);
    if (!needsAllReports(answer)) enough.resolve(sleep(answer.code === 4 ? 0 : extraWaitMs, undefined, { ref: false }));
  };
  await Promise.race([Promise.all(names.map(ask)), enough.promise]);
  const [worst] = reports.toSorted(
    (a, b) =>
      b.code - a.code ||
      Number(refersToPeer(a)) - Number(refersToPeer(b)) ||
      names.indexOf(a.node) - names.indexOf(b.node),
  );
  if (worst === undefined) return summariseSilences(silences);
  const [silence] = silences;
  return worst.code === 0 && silence !== undefined ? addMissingReportWarning(worst, silence, json) : worst;
}

function summariseSilences(silences: readonly Silence[]): RemoteAnswer {
  // A node without a report has only its error message to tell that the region is stopped.
  if (silences.every(({ problem }) => problem.endsWith(stoppedRegionMessage)))
    return { code: 1, problem: stoppedRegionMessage, slow: false, stopped: true };
  const groups = [...Map.groupBy(silences, ({ problem }) => problem)].map(([problem, group]) => {
    const nodes = group.map(({ node }) => node).toSorted();
    return `${nodes.join(', ')}: ${problem}`;
  });
  return { code: 1, problem: groups.join('; '), slow: silences.some(({ slow }) => slow) };
}

/** A healthy report of one node lacks the warnings of other nodes, such as a failing archive. */
function addMissingReportWarning(
  { node, stdout }: NodeReport,
  { node: silent, slow }: Silence,
  json: boolean,
): NodeReport {
  const [says, todo] = slow
    ? [`${silent} is slow`, 'the same command with a longer --timeout']
    : [`${silent} sends no report over ssh`, `ssh ${silent} cfha status`];
  const warnings = [{ code: 'ENDPOINT_SILENT', node: silent, says, todo }];
  const text = json
    ? JSON.stringify({ ...parseObject(stdout), code: 3, warnings, todo, has_todo: true })
    : `${stdout}Warning: ${says}, so its warnings are missing [ENDPOINT_SILENT]. Run: ${todo}\n`;
  return { code: 3, node, stdout: text };
}
