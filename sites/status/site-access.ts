// Runs commands on both sites, from any host that has global.yaml, and reads their statuses.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { localExec, type CommandWithInputFile } from '../../lib/host/processes/local.ts';
import { buildSshTarget, openSshConnections } from '../../lib/host/processes/ssh.ts';
import { limits } from '../../lib/limits.ts';
import { listSiteHosts, type SiteHost } from '../config/site-hosts.ts';
import { siteNames } from '../config/site-name.ts';
import { findOwnHost, type PairHost } from '../config/site.ts';
import { ownStatusVariable, remoteCommand } from '../paths.ts';
import type { SiteReport } from './pair-report.ts';
import { parseStatus } from './status-json.ts';

export type SiteAccess = {
  readonly names: readonly string[];
  readonly run: (host: string, command: CommandWithInputFile) => Promise<Result>;
};

/** Calls `work` with access to all hosts of both sites. Commands run over ssh, except that root on a site runs that site's commands directly. */
export async function withBothSites<T>(
  { spec, site: own }: Pick<PairHost, 'spec' | 'site'>,
  work: (sites: SiteAccess) => Promise<T>,
): Promise<T> {
  const ssh = openSshConnections({ aliveSeconds: 2, aliveCount: 5 });
  const local = own !== undefined && getOwnIdentity().uid === 0 ? findOwnHost({ spec, site: own }).host : undefined;
  const connect = ({ host, address }: SiteHost) => (host === local ? localExec : ssh.to(buildSshTarget(address, spec.ssh)).exec); // prettier-ignore
  const execs = new Map(siteNames.flatMap((site) => listSiteHosts(spec[site])).map((one) => [one.host, connect(one)]));
  const run: SiteAccess['run'] = (host, command) => {
    const exec = execs.get(host);
    if (exec === undefined) throw new Error(`${host} is not a site of the pair`);
    return exec(command);
  };
  try {
    return await work({ names: [...execs.keys()], run });
  } finally {
    await ssh.close();
  }
}

/**
 * The time limit for `cfha sites status` on a site. If PostgreSQL hangs there, up to four queries each time out after 5 s. The rest is a
 * margin for the witnesses and ssh.
 */
const statusTimeoutMs = 35_000;

/** Returns the status that a site reports, or why there is none. */
export async function querySiteStatus({ run }: Pick<SiteAccess, 'run'>, host: string): Promise<SiteReport> {
  const result = await run(host, {
    ...{ argv: [...remoteCommand, 'status', '--json'], env: { [ownStatusVariable]: '1' } },
    ...{ timeoutMs: statusTimeoutMs, maxOutputChars: limits.siteStatus.max },
  });
  const status = parseStatus(result.stdout);
  if (status === undefined) return { host, silent: describeMissingStatus(result) };
  return status.here.host === host
    ? { host, status }
    : { host, silent: `the host at its address reports as ${status.here.host}: compare the copies of global.yaml` };
}

function describeMissingStatus({ stderr, failure }: Result): string {
  const lastLine = cleanLine(stderr.trim().split('\n').at(-1) ?? '');
  return failure ?? (lastLine === '' ? 'its answer is not a status' : lastLine);
}
