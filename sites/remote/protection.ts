// Decides whether a pair of two servers can do without one host for a while. Pure.
import type { SiteView } from '../status/judge/site-view.ts';

export type ReportedSite = Readonly<{ host: string; status?: SiteView | undefined }>;

export function findServingSite(sites: readonly ReportedSite[]): string | undefined {
  const open = sites.filter(({ status }) => status?.here.gate === 'open');
  return open.length === 1 ? open[0]?.host : undefined;
}

/**
 * Returns what is missing of one primary with a streaming standby. `except`: a host that may be down, and must not
 * serve.
 */
export function listRoleGaps(sites: readonly ReportedSite[], except?: string): readonly string[] {
  const serving = findServingSite(sites);
  if (serving === undefined) return ['not exactly one site reports that it accepts clients'];
  if (serving === except) return [`${serving} is the primary now`];
  return sites
    .filter(({ host }) => host !== except && host !== serving)
    .flatMap(({ host, status }) => {
      if (status === undefined) return `${host} reports no status`;
      return status.lag === undefined ? `${host} does not stream` : [];
    });
}

/** Like `listRoleGaps`, and also returns the services and the voters that are missing. */
export function listProtectionGaps(sites: readonly ReportedSite[], except?: string): readonly string[] {
  const ofServices = sites.flatMap(({ host, status }) =>
    host === except || status === undefined ? [] : listServiceGaps(status, except).map((gap) => `${host}: ${gap}`),
  );
  return [...listRoleGaps(sites, except), ...ofServices];
}

function listServiceGaps({ watch, guard, lease, witnesses }: SiteView, except = ''): readonly string[] {
  const { answer = 0, of = 0, silent = [] } = witnesses ?? {};
  const gaps = [
    [watch === 'stopped', 'the watch does not run'],
    [guard === 'stopped', 'the guard does not work'],
    [lease?.ownVoter === false, 'its own voter does not answer'],
    [answer + Number(silent.includes(except)) < of, `only ${answer} of ${of} witnesses answer`],
  ] as const;
  return gaps.flatMap(([applies, gap]) => (applies ? gap : []));
}
