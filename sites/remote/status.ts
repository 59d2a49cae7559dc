// The status of a described pair, in the form in which `cfha status` asks a region.
import type { Connections } from '../../lib/host/connections.ts';
import type { Output } from '../../lib/host/terminal.ts';
import type { RemoteAnswer, RemoteRegion, StatusQuestion } from '../../status/present/remote/remote-status.ts';
import { formatStatus } from '../../status/present/status-text.ts';
import { combineSiteReports, formatPairReport, toPairStatusObject, type PairReport } from '../status/pair-report.ts';
import type { DescribedPair } from './described-pair.ts';
import { connectSites, querySiteReports, withSites } from './site-reports.ts';

export function openRemotePair(
  pair: DescribedPair,
  question: StatusQuestion = {},
): RemoteRegion & Pick<Connections, 'close'> {
  const sites = connectSites(pair, question.timeout);
  const query = async (json: boolean): Promise<RemoteAnswer> => {
    const report = combineSiteReports(await querySiteReports(pair, sites, question), pair.file);
    const node = report.sites.flatMap((site) => ('status' in site ? site.host : [])).join();
    return {
      code: report.code,
      node,
      stdout: json ? JSON.stringify(toRegionForm(report)) : formatAsRegion(report, question),
    };
  };
  return { name: pair.name, query, close: sites.close };
}

/** The lines about each site repeat the answers, so they count as evidence. */
function formatAsRegion(report: PairReport, { verbose = false }: StatusQuestion): string {
  return verbose ? formatPairReport(report, verbose) : formatStatus(toPairStatusObject(report));
}

/** A program that reads the status of regions finds the same keys, and the report of each site too. */
function toRegionForm(
  report: PairReport,
): Omit<ReturnType<typeof toPairStatusObject>, 'code' | 'writable'> & Pick<PairReport, 'code' | 'writable' | 'sites'> {
  const { code, writable, sites } = report;
  return { ...toPairStatusObject(report), code, writable, sites };
}

/** `cfha sites status` with a sites file. */
export async function printDescribedPair(
  pair: DescribedPair,
  { json, ...question }: StatusQuestion & { readonly json: boolean },
  { out }: Output,
): Promise<number> {
  const report = combineSiteReports(
    await withSites(pair, (sites) => querySiteReports(pair, sites, question), question.timeout),
    pair.file,
  );
  out(json ? `${JSON.stringify(report)}\n` : formatPairReport(report, question.verbose));
  return report.code;
}
