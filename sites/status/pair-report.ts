// Combines the statuses of both sites into one report. A site reports only its own gate, its own services, and the voters that it reaches.
// So only this report is complete. The functions have no side effects.
import type { SiteProblem } from '../../meta/site-problems.ts';
import { formatPairPromises } from '../rules/pair-promises.ts';
import {
  formatArchiveFindings,
  formatLag,
  formatOwnSite,
  formatPromotion,
  type PairStatus,
} from '../rules/pair-status.ts';
import { listSiteProblems } from './site-problems.ts';

/** The status that a site has reported, or in `silent` why there is none. A region has one report for each node. */
export type SiteReport = { readonly host: string; readonly region?: string } & (
  { readonly status: PairStatus } | { readonly silent: string }
);

export type PairReport = {
  /** 0: healthy. 1: unknown whether clients can write. 3: writable, but a failover would fail. 4: not writable. */
  readonly code: 0 | 1 | 3 | 4;
  /** Null if a site that may accept clients has not reported. */
  readonly writable: boolean | null;
  /** The sites that report a primary whose port is open to clients. */
  readonly serving: readonly string[];
  readonly problems: readonly SiteProblem[];
  /** What an administrator should do; empty if no action is needed. */
  readonly todo: readonly string[];
  readonly sites: readonly SiteReport[];
};

const listStatuses = (sites: readonly SiteReport[]): readonly PairStatus[] =>
  sites.flatMap((site) => ('status' in site ? [site.status] : []));

export function combineSiteReports(sites: readonly SiteReport[]): PairReport {
  const statuses = listStatuses(sites);
  const serving = statuses.filter(({ writable }) => writable === 'here').map(({ here }) => here.host);
  const writable = serving.length > 0 || (sites.some((site) => maySilentSiteBeWritable(site, statuses)) ? null : false);
  const isHealthy = serving.length === 1 && sites.every((site) => 'status' in site && site.status.code === 0);
  const twoGates = `${serving.join(' and ')} both accept clients: run cfha sites status again; if that stays so, stop PostgreSQL on one site`;
  return {
    code: selectExitCode(writable, isHealthy),
    writable,
    serving,
    problems: statuses.flatMap(listSiteProblems),
    todo: [...(serving.length > 1 ? [twoGates] : []), ...sites.flatMap(listActions)],
    sites,
  };
}

/**
 * Whether a site that has not reported may accept clients. A failed ssh login proves nothing, and neither does a failed check by the other
 * site. The result is false only if another host reports that this site is a standby, or has no valid lease.
 */
function maySilentSiteBeWritable(site: SiteReport, statuses: readonly PairStatus[]): boolean {
  const holder = site.region ?? site.host;
  // `there.host` names a whole site, never one node of a region. So only the lease can prove that such a node accepts no clients.
  const provesClosed = ({ there, lease, witnesses }: PairStatus): boolean =>
    (there.host === site.host && there.server === 'standby') ||
    (lease !== undefined && lease.holder !== holder && witnesses?.answer === witnesses?.of);
  return 'silent' in site && !statuses.some(provesClosed);
}

function selectExitCode(writable: boolean | null, isHealthy: boolean): PairReport['code'] {
  if (writable === null) return 1;
  if (!writable) return 4;
  return isHealthy ? 0 : 3;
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

export function formatPairReport({ writable, serving, problems, todo, sites }: PairReport): string {
  const statuses = listStatuses(sites);
  const nowhere = writable === null ? 'unknown' : 'nowhere';
  // Only the standby reports its lag in seconds.
  const measured = statuses.find(({ lag }) => lag?.seconds !== undefined) ?? statuses.find(({ lag }) => lag);
  const lines = [
    `writable   ${serving.length > 0 ? serving.join(' and ') : nowhere}`,
    ...sites.map(formatSite),
    ...(statuses.length > 0 ? [`lag   ${formatLag(measured?.lag)}`] : []),
    ...statuses.flatMap(formatPromotion),
    ...formatPairPromises(statuses[0]?.promises),
    ...problems.map(({ code, says, todo: remedy }) => `problem   [${code}] ${says}. Remedy: ${remedy}`),
    ...(todo.length > 0 ? todo : ['nothing']).map((text) => `to do   ${text}`),
  ];
  return `${lines.join('\n')}\n`;
}
