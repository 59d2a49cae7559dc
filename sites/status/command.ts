// `cfha sites status`: the status that one site sees, or the report of both sites.
import type { Hosts } from '../../lib/host/hosts.ts';
import { readPairStatus } from '../commands/status.ts';
import { siteNames } from '../config/site-name.ts';
import type { PairHost } from '../config/site.ts';
import { formatPairStatus } from '../rules/pair-status.ts';
import { readPairHost, runAtSite, type CommandTerminal, type ConfigOption } from '../site-command.ts';
import { combineSiteReports, formatPairReport, type SiteReport } from './pair-report.ts';
import { querySiteStatus, withBothSites } from './site-access.ts';

type StatusOptions = ConfigOption & {
  readonly json: boolean;
  readonly both: boolean;
  /** True if another host asks for the status of this site. This host must then ask no further host, or the calls could form a loop. */
  readonly isOwnStatusOnly: boolean;
};

export async function statusCommand(options: StatusOptions, terminal: CommandTerminal): Promise<number> {
  const found = readPairHost(options, terminal, false);
  if (found === undefined) return 2;
  const asksBothSites = !options.isOwnStatusOnly && (options.both || found.site === undefined);
  return asksBothSites ? printPairReport(found, options, terminal) : printOwnStatus(options, terminal);
}

async function printPairReport(pair: PairHost, { json }: StatusOptions, { out }: CommandTerminal): Promise<number> {
  const query = async (sites: Hosts, host: string): Promise<SiteReport> => {
    const region = siteNames
      .map((site) => pair.spec[site])
      .find(({ nodes }) => nodes?.some((node) => node.host === host));
    return { ...(await querySiteStatus(sites, host)), ...(region && { region: region.host }) };
  };
  const report = combineSiteReports(
    await withBothSites(pair, (sites) => Promise.all(sites.names.map((host) => query(sites, host)))),
  );
  out(json ? `${JSON.stringify(report)}\n` : formatPairReport(report));
  return report.code;
}

function printOwnStatus({ config, json }: StatusOptions, terminal: CommandTerminal): Promise<number> {
  return runAtSite({ config }, terminal, {
    log: 'cfha-global-status',
    work: async (site) => {
      const found = await readPairStatus(site);
      terminal.out(json ? `${JSON.stringify(found)}\n` : formatPairStatus(found));
      return found.code;
    },
  });
}
