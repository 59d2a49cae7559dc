// Reads the facts and the states of both sites over ssh.
import { runScript, type Hosts } from '../../lib/host/hosts.ts';
import { querySiteStatus } from '../../sites/status/site-access.ts';
import { parseStatus } from '../../sites/status/status-json.ts';
import { decodeBase64, parseScriptOutput, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
import type { HostStates } from '../drills/drill.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import type { PairHost } from '../../sites/config/site.ts';
import type { PairStatus } from '../../sites/rules/pair-status.ts';
import { queryClock } from '../static/facts-collection.ts';
import { clockScript } from '../static/node-script.ts';
import type { ObservedSite, PairFacts, SiteAnswer } from './observation.ts';
import { createSiteScript } from './site-script.ts';

const bootIdFile = '/proc/sys/kernel/random/boot_id';

const siteScriptKeys = [
  'cfha',
  'server',
  'system',
  'watch',
  'cron',
  'boot',
  'passfile',
  'archived',
  'readable',
  'bytes',
] as const;

/** Returns the scripts that `readPairFacts` runs on a site. */
export function listFactScripts({ spec, site }: PairHost): readonly string[] {
  return site === undefined ? [] : [clockScript, createSiteScript(spec, site)];
}

async function readSiteFacts(hosts: Hosts, host: string, spec: PairSpec): Promise<SiteAnswer> {
  try {
    const clockSeconds = (await queryClock(hosts, host)).clockMs / 1000;
    const text = createSiteScript(spec, host === spec.first.host ? 'first' : 'second');
    const answer = parseScriptOutput(await runScript(hosts, host, { text, seconds: 60 }));
    return { host, answers: selectScriptValues(answer), status: requireSiteStatus(answer), clockSeconds };
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    return { host, silent: error.message };
  }
}

function selectScriptValues(answer: ScriptOutput): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(siteScriptKeys.map((key) => [key, answer.one(key)?.trim()]));
}

function requireSiteStatus(answer: ScriptOutput): PairStatus {
  const status = parseStatus(decodeBase64(answer.one('status')) ?? '');
  if (status === undefined) throw new OperationalError('cfha sites status --json printed no status on that site');
  return status;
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
