// Runs a command from the administrator's host on one host of a pair, with its questions and its Ctrl-C.
import { quoted } from '../../lib/host/processes/shell.ts';
import { openNodeRelay } from '../../lib/host/relay/node-relay.ts';
import { getLocalDialogue, surviveWriteErrors, type Output } from '../../lib/host/terminal.ts';
import { findOwnPairSite, listPairServers, type DescribedPair } from '../../sites/remote/described-pair.ts';
import { chooseSiteHost } from '../../sites/remote/host-choice.ts';
import { querySiteReports, withSites } from '../../sites/remote/site-reports.ts';
import type { SiteReport, SiteView } from '../../sites/status/judge/site-view.ts';
import type { PreferredRole } from '../declaration.ts';

type SiteRequest = Readonly<{
  /** The site or host that must run the command. Among several hosts, `role` decides. */
  name: string | undefined;
  role: PreferredRole;
  args: readonly string[];
  timeout?: number | undefined;
  /** Returns an exit code if the reports make the relay needless or impossible. */
  settle?: (chosen: SiteView, reports: readonly SiteReport[]) => Promise<number> | number | undefined;
}>;

/** Returns the command's exit code on the site; 1 if no site answers, or if the connection is lost. */
export async function relayToSite(pair: DescribedPair, request: SiteRequest, output: Output): Promise<number> {
  surviveWriteErrors();
  const { name, timeout } = request;
  const reports = await withSites(
    pair,
    (sites) => querySiteReports(pair, sites, { name, timeout, err: output.err }),
    timeout,
  );
  const answering = listPairServers(pair).flatMap(({ host, address }) =>
    reports.flatMap((one) => (one.host === host && 'status' in one ? { ...one.status.here, ...one, address } : [])),
  );
  const chosen = chooseSiteHost(answering, request.role);
  if (chosen === undefined) return reportUnreached(pair, describeSilentSites(reports), output);
  const settled = request.settle?.(chosen.status, reports);
  if (settled !== undefined) return settled;
  const { host, address, server } = chosen;
  // The status has identified the host, so the greeting and its resource do not matter.
  const login = { name: host, address, ssh: pair.ssh, folder: '/', timeout };
  const relay = openNodeRelay(login, ['cfha', 'answer-relay', 'none'], { ...getLocalDialogue(), output });
  const reply = await relay.reply;
  if ('problem' in reply) {
    relay.close();
    return reportUnreached(pair, `${host}: ${reply.problem}`, output);
  }
  output.err(`cfha: on ${host} of pair ${pair.name} (${server})\n`);
  return (await relay.run(request.args)) ?? reportLoss(pair, host, output);
}

export const describeSilentSites = (reports: readonly SiteReport[]): string =>
  reports.flatMap((one) => ('silent' in one ? `${one.host}: ${one.silent}` : [])).join('; ');

export function reportUnreached(pair: DescribedPair, problem: string, { err }: Output): 1 {
  // The key of a site may permit only the calls between the sites.
  const remedy = findOwnPairSite(pair) === undefined ? '' : '. Run the command on that site';
  err(
    `cfha: the command has not reached its site of pair ${pair.name}, and nothing was changed: ${problem}${remedy}\n`,
  );
  return 1;
}

function reportLoss({ file }: DescribedPair, host: string, { err }: Output): 1 {
  err(
    `cfha: the connection to ${host} is lost, so the outcome is unknown. The command may still run there. Before you repeat it: cfha status ${quoted(file)}\n`,
  );
  return 1;
}
