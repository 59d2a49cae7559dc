// Reads the facts and the states of both sites over ssh.
import { callNode, type Hosts } from '../../lib/host/hosts.ts';
import { querySiteStatus } from '../../sites/status/site-access.ts';
import type { InspectedSite } from '../../sites/status/judge/inspection.ts';
import { siteNames, type SiteName } from '../../sites/config/site-name.ts';
import { buildCallCommand } from '../../lib/host/node-calls/call.ts';
import type { HostStates } from '../drills/drill.ts';
import { OperationalError, type Command } from '../../lib/host/processes/exec.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import type { PairHost } from '../../sites/config/site.ts';
import { clockArgv } from '../../lib/host/clock.ts';
import { queryClock } from '../static/clock.ts';
import type { ObservedSite } from './observation.ts';
import { buildSiteRequest, siteFactsCall } from './site-facts.ts';

const bootIdFile = '/proc/sys/kernel/random/boot_id';

/** Returns the commands that `inspectSites` runs on a site. */
export function listFactCommands({ spec, site }: PairHost): readonly Command[] {
  return site === undefined ? [] : [{ argv: clockArgv }, buildCallCommand(siteFactsCall, buildSiteRequest(spec, site))];
}

async function inspectSite(hosts: Hosts, spec: PairSpec, site: SiteName): Promise<InspectedSite> {
  const { host } = spec[site];
  try {
    const clockSeconds = (await queryClock(hosts, host)).clockMs / 1000;
    const [setup, report] = await Promise.all([
      callNode(hosts, { on: host, seconds: 60 }, siteFactsCall, buildSiteRequest(spec, site)),
      querySiteStatus(hosts, host),
    ]);
    return 'silent' in report ? report : { ...report, setup, clockSeconds };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { host, silent: error.message };
  }
}

export function inspectSites(hosts: Hosts, spec: PairSpec): Promise<readonly InspectedSite[]> {
  return Promise.all(siteNames.map((site) => inspectSite(hosts, spec, site)));
}

/** Returns each site's own status; undefined for a site that does not answer. */
export async function readSiteStatuses(hosts: Hosts): Promise<HostStates<ObservedSite>> {
  const readStatus = async (host: string): Promise<readonly [string, ObservedSite | undefined]> => {
    const report = await querySiteStatus(hosts, host);
    if ('silent' in report) return [host, undefined];
    const { code, stdout } = await hosts.run(host, { argv: ['cat', bootIdFile], timeoutMs: 20_000 });
    return [host, { ...report.status, boot: code === 0 ? stdout.trim() : undefined }];
  };
  return Object.fromEntries(await Promise.all(hosts.names.map(readStatus)));
}
