// Combines the statuses of both sites into one report. A site reports only its own gate, its own services, and the
// voters that it reaches. So only this report is complete. The functions have no side effects.
import type { SiteProblem } from '../../meta/status/site-problems.ts';
import { formatStatus } from '../../status/present/status-text.ts';
import { formatPairPromises } from '../rules/pair-promises.ts';
import type { PairStatus } from '../rules/pair-status.ts';
import { buildPairAnswers, toStatusObject, type PairAnswers } from './answers.ts';
import { formatPairAdvice, isInDoubt, judgePair, type PairJudgement } from './judge/judgement.ts';
import { derivePair, isServing } from './judge/pair.ts';
import type { ReportOf } from './judge/site-view.ts';
import { mayAcceptClients } from './judge/writing.ts';
import { listSiteProblems } from './site-problems.ts';
import { formatArchiveFindings, formatLag, formatOwnSite, formatPromotion } from './site-text.ts';

export type SiteReport = ReportOf<PairStatus>;

export type PairReport = Omit<PairAnswers, 'code' | 'problems'> & {
  /** 0: healthy. 1: unknown whether clients can write. 3: writable, but a failover would fail. 4: not writable. */
  readonly code: 0 | 1 | 3 | 4;
  /** Null if that is unknown, as when a site that may accept clients has not reported. */
  readonly writable: boolean | null;
  /** The sites that report a primary whose port is open to clients. */
  readonly serving: readonly string[];
  /** The findings of all conditions. `failover_problems` has those that a region calls `problems`. */
  readonly problems: readonly SiteProblem[];
  readonly failover_problems: PairAnswers['problems'];
  /** What an administrator should do; empty if no action is needed. */
  readonly todo: readonly string[];
  readonly sites: readonly SiteReport[];
};

const listStatuses = (sites: readonly SiteReport[]): readonly PairStatus[] =>
  sites.flatMap((site) => ('status' in site ? [site.status] : []));

/** `file`: the sites file, if the advice is to be typed on the administrator's host. */
export function combineSiteReports(sites: readonly SiteReport[], file?: string): PairReport {
  const statuses = listStatuses(sites);
  const judgement = judgePair(derivePair(sites));
  const answers = buildPairAnswers(judgement, file);
  const serving = statuses.filter(isServing).map(({ here }) => here.host);
  const isUnseen = serving.length === 0 && judgement.pair.silent.some((site) => mayAcceptClients(site, statuses));
  const code = serving.length > 0 ? answers.code : isUnseen ? 1 : 4;
  return {
    ...answers,
    code,
    writable: isUnseen || isInDoubt(judgement) ? null : code !== 4,
    serving,
    problems: listSiteProblems(judgement),
    failover_problems: answers.problems,
    todo: listPairActions(judgement, sites),
    sites,
  };
}

/** Only the report of both sites knows some causes, and that a watch repairs what the other site sees. */
function listPairActions(judgement: PairJudgement, sites: readonly SiteReport[]): readonly string[] {
  const { code, urgent } = judgement;
  const actions = sites.flatMap(listActions);
  if (code === 0 || urgent === undefined) return actions;
  const isCovered = urgent.isAboutRoles === true && urgent.todo?.kind !== 'wait' && actions.length > 0;
  return isCovered ? actions : [formatPairAdvice(judgement)];
}

function listActions(site: SiteReport): readonly string[] {
  if ('silent' in site) return [`find out why ${site.host} reports no status: run cfha sites status there`];
  const { todo } = site.status;
  const actions = [...(todo === 'nothing' ? [] : [todo]), ...formatArchiveFindings(site.status)];
  return actions.map((action) => `on ${site.host}: ${action}`);
}

function formatSite(site: SiteReport): string {
  if ('silent' in site) return `${site.host}   no status (${site.silent})`;
  const { here, witnesses, lease } = site.status;
  const voters = witnesses === undefined ? '' : `; ${witnesses.answer} of ${witnesses.of} witnesses answer`;
  const holder = lease === undefined ? '' : `; lease: ${lease.holder ?? 'no site'}`;
  return `${site.host}   ${formatOwnSite(here)}${voters}${holder}`;
}

export function toPairStatusObject({ code, failover_problems: problems, ...report }: PairReport) {
  return toStatusObject({ ...report, problems, code: code === 1 ? 3 : code });
}

/** Returns the answers in the layout of a region, and then the details. */
export function formatPairReport(report: PairReport, verbose = false): string {
  return `${formatStatus(toPairStatusObject(report), { verbose })}\n${formatPairDetails(report)}`;
}

/** Returns the lines that scripts read. */
export function formatPairDetails({ writable, serving, problems, todo, sites }: PairReport): string {
  const statuses = listStatuses(sites);
  const nowhere = writable === null ? 'unknown' : 'nowhere';
  const lines = [
    `writable   ${writable === true ? serving.join(' and ') : nowhere}`,
    ...sites.map(formatSite),
    ...(statuses.length > 0 ? [`lag   ${formatLag(statuses)}`] : []),
    ...statuses.flatMap(formatPromotion),
    ...formatPairPromises(statuses[0]?.promises),
    ...problems.map(({ code, says, todo: remedy }) => `problem   [${code}] ${says}${remedy && `. Remedy: ${remedy}`}`),
    ...(todo.length > 0 ? todo : ['nothing']).map((text) => `to do   ${text}`),
  ];
  return `${lines.join('\n')}\n`;
}
