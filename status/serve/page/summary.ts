// Decides what the page says: the recorder's status, unless the local server shows something worse. Pure.
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { selectSite, type SiteSummary } from '../../../lib/pair/site-record.ts';
import { formatSize } from '../../../lib/units/size.ts';
import { combineStatus, nodeStatusSchema, type NodeStatus } from '../../present/remote/endpoint-status.ts';
import { describeVerdict, type ReportedNode, type StatusObject } from '../../report/status-object.ts';
import { listAnswers, type StatusLine } from '../../present/status-text.ts';
import type { HealthCheckResult } from '../answer.ts';
import { buildNodeStatusBody } from '../node-status.ts';
import type { Tone } from './parts.ts';

type Verdict = Readonly<{ tone: Tone; headline: string; answers: readonly StatusLine[] }>;

export type Summary = Verdict &
  Readonly<{
    /** The node that serves the page. */
    node: string;
    /** Undefined without a current status of the region. Then `nodes` has only the local server. */
    status: StatusObject | undefined;
    nodes: readonly ReportedNode[];
  }>;

export function summarize(check: HealthCheckResult, host: string): Summary {
  const own = readOwnStatus(check, host);
  if (own.region !== null) {
    const status = addOwnServer(own.region, own);
    return { ...judgeRegion(status), node: own.node, status, nodes: status.nodes };
  }
  const site = own.cluster_problem === null ? selectSite(check.siteRecord) : undefined;
  const verdict = site === undefined ? explainMissingStatus(own) : judgeSite(site, own);
  const status = site && selectSiteStatus(own);
  if (status !== undefined)
    return { ...verdict, answers: listAnswers(status), node: own.node, status, nodes: status.nodes };
  return { ...verdict, node: own.node, status, nodes: combineStatus([own], []).nodes };
}

/** Returns undefined if the local server has failed since a record that knows of no problem. */
function selectSiteStatus({ site, server }: NodeStatus): StatusObject | undefined {
  const hasFailed = server.failure !== null || (server.role === 'primary' && !server.writable);
  return hasFailed && site?.status?.code === 0 ? undefined : site?.status;
}

function readOwnStatus(check: HealthCheckResult, host: string): NodeStatus {
  const body = buildNodeStatusBody(check, host);
  const unreadable = { ...body, region: null, cluster_problem: 'the recorded status is unreadable' };
  return nodeStatusSchema.safeParse(body).data ?? nodeStatusSchema.parse(unreadable);
}

/**
 * The record is some seconds old, while the local server has just been asked. The other nodes' endpoints are not asked.
 */
function addOwnServer(recorded: StatusObject, own: NodeStatus): StatusObject {
  // Neither writes nor a failover depend on a reader, so the recorder alone judges its server.
  const isReader = recorded.nodes.some(({ name, reader }) => reader === true && isSameNode(name, own.node));
  const combined = isReader ? recorded : combineStatus([{ ...own, region: { ...recorded, nodes: [] } }], []);
  const endsSafeFailover = recorded.writable && recorded.problems.length === 0 && combined.problems.length > 0;
  const worse = combined.code > recorded.code || endsSafeFailover ? combined : recorded;
  const nodes = recorded.nodes.map((node) => (isSameNode(node.name, own.node) ? correctOwnNode(node, own) : node));
  // A standby's record of its streaming outlives the primary.
  const hasPrimary = nodes.some(({ name, answers }) => name === recorded.primary && answers);
  return { ...worse, warnings: combined.warnings, nodes: hasPrimary ? nodes : nodes.map(disconnect) };
}

const disconnect = (node: ReportedNode): ReportedNode => ({ ...node, data_status: null, lag_bytes: null });

function correctOwnNode(node: ReportedNode, { server }: NodeStatus): ReportedNode {
  if (node.role === null) return node;
  if (server.failure !== null) return { ...disconnect(node), answers: false };
  return server.lag_bytes === null ? disconnect(node) : node;
}

const exitCodeTones = { 0: 'good', 3: 'warning', 4: 'bad' } as const;

function judgeRegion(status: StatusObject): Verdict {
  const headline = status.code === 4 && status.primary === null ? 'no primary' : describeVerdict(status).toLowerCase();
  return { tone: exitCodeTones[status.code], headline, answers: listAnswers(status) };
}

const answer = (label: string, text: string): StatusLine => ({ label, texts: [text] });

function listWarnings({ server }: NodeStatus): readonly StatusLine[] {
  return [
    ...(server.failure === null ? [] : [answer('Warning', `PostgreSQL on this host: ${server.failure}`)]),
    ...server.warnings.map(({ says, code }) => answer('Warning', `${says} [${code}]`)),
  ];
}

function explainMissingStatus(own: NodeStatus): Verdict {
  const { node, server, cluster_problem: problem } = own;
  const todo =
    problem === null
      ? (server.warnings.at(-1)?.todo ?? `cfha serve --install, if ${node} is a node or a site`)
      : `open the page of another node; systemctl status pacemaker cfha-status, on ${node}`;
  const cause = answer('Cause', problem ?? 'no recorder supplies a status on this host');
  return { tone: 'unknown', headline: 'state unknown', answers: [cause, ...listWarnings(own), answer('To do', todo)] };
}

function judgeSite(site: SiteSummary, own: NodeStatus): Verdict {
  const writable = judgeSiteWritability(site, own);
  const warnings = listWarnings(own);
  const verdict = selectSiteHeadline(writable, site, warnings);
  const answers = [
    answer('Writable', writable),
    answer('Lost on a failure now', site.lossBytes === null ? 'unknown' : `${formatSize(site.lossBytes)} of WAL`),
    answer('Failover works', site.isFailoverReady && own.server.failure === null ? 'yes' : 'no'),
    ...warnings,
    answer('To do', site.todo ?? (verdict.tone === 'good' ? 'nothing' : 'cfha status, on both sites')),
  ];
  return { ...verdict, answers };
}

type Writability = 'yes' | 'no' | 'unknown';

function judgeSiteWritability({ writable }: SiteSummary, { server }: NodeStatus): Writability {
  if (writable === false) return 'no';
  return writable === true && (server.writable || server.role === 'standby') ? 'yes' : 'unknown';
}

function selectSiteHeadline(
  writable: Writability,
  site: SiteSummary,
  warnings: readonly StatusLine[],
): Omit<Verdict, 'answers'> {
  if (writable === 'no') return { tone: 'bad', headline: 'not writable' };
  if (!site.isFailoverReady) return { tone: 'warning', headline: 'no safe failover' };
  if (warnings.length > 0) return { tone: 'warning', headline: 'warning' };
  return writable === 'yes'
    ? { tone: 'good', headline: 'healthy' }
    : { tone: 'unknown', headline: 'see the other site' };
}
