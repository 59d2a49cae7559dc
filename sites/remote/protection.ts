// Decides whether a pair of two servers can do without one host for a while. Reads only values that every release
// reports. Pure.
import type { PairStatus } from '../rules/pair-status.ts';

type Reported = Pick<PairStatus, 'lag' | 'lease' | 'watch' | 'guard'> &
  Readonly<{
    here: { readonly gate: string };
    witnesses?: Readonly<{ answer: number; of: number; silent?: readonly string[] }>;
  }>;

export type ReportedSite = Readonly<{ host: string; status?: Reported | undefined }>;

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

function listServiceGaps(
  { watch, guard, lease, witnesses = { answer: 0, of: 0 } }: Reported,
  except = '',
): readonly string[] {
  const { answer, of, silent = [] } = witnesses;
  const gaps = [
    [watch === 'stopped', 'the watch does not run'],
    [guard === 'stopped', 'the guard does not work'],
    [lease?.ownVoter === false, 'its own voter does not answer'],
    [answer + Number(silent.includes(except)) < of, `only ${answer} of ${of} witnesses answer`],
  ] as const;
  return gaps.flatMap(([applies, gap]) => (applies ? gap : []));
}
