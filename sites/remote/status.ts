// The status of a described pair, in the form in which `cfha status` asks a region.
import type { Connections } from '../../lib/host/connections.ts';
import type { RemoteAnswer, RemoteRegion, StatusQuestion } from '../../status/present/remote/remote-status.ts';
import { buildPairAnswers } from '../status/answers.ts';
import { judgeSiteAlone } from '../status/judge/judgement.ts';
import type { SiteReport } from '../status/judge/site-view.ts';
import { combineSiteReports, formatPairReport, type PairReport } from '../status/pair-report.ts';
import { findOwnPairSite, type DescribedPair } from './described-pair.ts';
import { connectSites, querySiteReports } from './site-reports.ts';

export function openRemotePair(
  pair: DescribedPair,
  question: StatusQuestion = {},
): RemoteRegion & Pick<Connections, 'close'> {
  const sites = connectSites(pair, question.timeout);
  const query = async (json: boolean): Promise<RemoteAnswer> => {
    const report = judgeReports(pair, await querySiteReports(pair, sites, question));
    const node = report.sites.flatMap((site) => ('status' in site ? site.host : [])).join();
    return {
      code: report.code,
      node,
      stdout: json ? JSON.stringify(report) : formatPairReport(report, question.verbose),
    };
  };
  return { name: pair.name, query, close: sites.close };
}

/** On a site, the advice has no file. A site without a key of its own need not reach the others by ssh. */
function judgeReports(pair: DescribedPair, reports: readonly SiteReport[]): PairReport {
  const site = findOwnPairSite(pair);
  if (site === undefined) return combineSiteReports(reports, pair.file);
  const [own, ...others] = reports.flatMap((one) => ('status' in one ? one.status : []));
  if (pair.ssh.identity !== undefined || own?.here.site !== site || others.length > 0)
    return combineSiteReports(reports);
  return { ...buildPairAnswers(judgeSiteAlone(own)), sites: reports };
}
