// Reads the facts and the states of both sites over ssh.
import { callNode, type Hosts } from '../../lib/host/hosts.ts';
import { querySiteStatus } from '../../sites/status/site-access.ts';
import { parseStatus } from '../../sites/status/status-json.ts';
import { buildCallCommand } from '../../lib/host/node-calls/call.ts';
import type { HostStates } from '../drills/drill.ts';
import { OperationalError, type Command } from '../../lib/host/processes/exec.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import type { PairHost } from '../../sites/config/site.ts';
import { clockArgv } from '../../lib/host/clock.ts';
import { queryClock } from '../static/clock.ts';
import type { ObservedSite, PairFacts, SiteAnswer } from './observation.ts';
import { buildSiteRequest, siteFactsCall } from './site-facts.ts';

const bootIdFile = '/proc/sys/kernel/random/boot_id';

/** Returns the commands that `readPairFacts` runs on a site. */
export function listFactCommands({ spec, site }: PairHost): readonly Command[] {
  return site === undefined ? [] : [{ argv: clockArgv }, buildCallCommand(siteFactsCall, buildSiteRequest(spec, site))];
}

async function readSiteFacts(hosts: Hosts, host: string, spec: PairSpec): Promise<SiteAnswer> {
  try {
    const clockSeconds = (await queryClock(hosts, host)).clockMs / 1000;
    const request = buildSiteRequest(spec, host === spec.first.host ? 'first' : 'second');
    const { answers, statusJson } = await callNode(hosts, { on: host, seconds: 60 }, siteFactsCall, request);
    const status = parseStatus(statusJson);
    if (status === undefined) return { host, silent: 'cfha sites status --json printed no status on that site' };
    return { host, answers, status, clockSeconds };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { host, silent: error.message };
  }
}

export async function readPairFacts(hosts: Hosts, spec: PairSpec): Promise<PairFacts> {
  const { first, second, witnesses, archive } = spec;
  const answers = await Promise.all([readSiteFacts(hosts, first.host, spec), readSiteFacts(hosts, second.host, spec)]);
  const [one, other] = answers;
  return { first: one, second: other, hasWitnesses: witnesses !== undefined, hasArchive: archive !== undefined };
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
