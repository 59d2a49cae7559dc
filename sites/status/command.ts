// `cfha sites status`: the status that one site sees, or the report of both sites.
import type { Hosts } from '../../lib/host/hosts.ts';
import { readOwnServer } from '../../status/collect/server/own-server.ts';
import type { CheckedState } from '../../status/present/check/services.ts';
import type { StatusQuestion } from '../../status/present/remote/remote-status.ts';
import { formatStatus } from '../../status/present/status-text.ts';
import { createPairStatusReader } from '../commands/status.ts';
import { siteNames } from '../config/site-name.ts';
import type { PairHost } from '../config/site.ts';
import { readPairHost, runAtSite, type CommandTerminal, type ConfigOption } from '../site-command.ts';
import { toStatusObject } from './answers.ts';
import { buildSiteContext } from './collect/server.ts';
import { readInstalledSite, readStatusOnSite } from './own-site.ts';
import { combineSiteReports, formatPairDetails, toPairStatusObject, type SiteReport } from './pair-report.ts';
import { querySiteStatus, withBothSites } from './site-access.ts';
import { formatPairStatus } from './site-text.ts';

type StatusOptions = ConfigOption &
  StatusQuestion & {
    readonly json: boolean;
    readonly both: boolean;
    /**
     * True if another host asks for the status of this site. This host must then ask no further host, or the calls
     * could form a loop.
     */
    readonly isOwnStatusOnly: boolean;
  };

export async function statusCommand(options: StatusOptions, terminal: CommandTerminal): Promise<number> {
  const found = readPairHost(options, terminal, false);
  if (found === undefined) return 2;
  const asksBothSites = !options.isOwnStatusOnly && (options.both || found.site === undefined);
  return asksBothSites ? printPairReport(found, options, terminal) : printOwnStatus(options, terminal);
}

async function printPairReport(
  pair: PairHost,
  { json, ...question }: StatusOptions,
  { out }: CommandTerminal,
): Promise<number> {
  const query = async (sites: Hosts, host: string): Promise<SiteReport> => {
    const region = siteNames
      .map((site) => pair.spec[site])
      .find(({ nodes }) => nodes?.some((node) => node.host === host));
    return { ...(await querySiteStatus(sites, host, question)), ...(region && { region: region.host }) };
  };
  const report = combineSiteReports(
    await withBothSites(pair, (sites) => Promise.all(sites.names.map((host) => query(sites, host)))),
  );
  out(
    json
      ? `${JSON.stringify(report)}\n`
      : `${formatPairDetails(report)}\n${formatStatus(toPairStatusObject(report), question)}`,
  );
  return report.code;
}

function printOwnStatus(
  { config, json, verbose, isOwnStatusOnly }: StatusOptions,
  terminal: CommandTerminal,
): Promise<number> {
  return runAtSite({ config }, terminal, {
    log: 'cfha-global-status',
    work: async (site) => {
      const found = await (isOwnStatusOnly
        ? createPairStatusReader({ commitsRemotely: false })(site)
        : readStatusOnSite(site));
      terminal.out(
        json
          ? `${JSON.stringify(found)}\n`
          : `${formatPairStatus(found)}\n${formatStatus(toStatusObject(found), { verbose })}`,
      );
      return found.code;
    },
  });
}

/** Returns the pair for `cfha check`. */
export async function readCheckedSite({ err }: Pick<CommandTerminal, 'err'>): Promise<CheckedState> {
  const site = await readInstalledSite((text) => err(`${text}\n`));
  const status = toStatusObject(await readStatusOnSite(site));
  const context = buildSiteContext(site);
  const { local: server, certificateExpiry } = await readOwnServer(context);
  return { status, parameters: context.call.parameters, own: { server, certificateExpiry }, now: new Date() };
}
