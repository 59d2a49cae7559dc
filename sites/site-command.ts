// Helpers for all `cfha sites` commands: read the configuration, check that the caller is root, and report errors.
import { createFileLog } from './log.ts';
import { configFile } from './config/site-name.ts';
import { readHostConfig, findServiceUser, type PairHost, type Site } from './config/site.ts';
import { formatLogLine } from './rules/log-line.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import { formatProblem } from '../lib/config-file/yaml-file.ts';
import { runReportingErrors, type Terminal } from '../lib/host/terminal.ts';
import type { ChangeOptions, Proposal } from '../lib/command/change.ts';
import type { Report } from '../lib/command/plan.ts';

export type ConfigOption = { readonly config: string | undefined };
export type SiteChangeOptions = ConfigOption & ChangeOptions;
export type SiteTerminal = Terminal & { readonly root: boolean };
export type CommandTerminal = Pick<SiteTerminal, 'out' | 'err' | 'stopping' | 'root'>;

/**
 * Returns the content of global.yaml, and which site this host is. If the file has problems, prints all of them and
 * returns undefined.
 */
export function readPairHost(
  { config = configFile }: ConfigOption,
  { err }: Pick<CommandTerminal, 'err'>,
  readsSecret = true,
): PairHost | undefined {
  const found = readHostConfig(config, { readsSecret });
  if (!('problems' in found)) return found;
  for (const problem of found.problems)
    err(`${config}: ${formatProblem(problem)}
`);
  return undefined;
}

/** Prints why a command does not run, and returns the exit code for a refusal. */
export function printRefusal({ err }: Pick<CommandTerminal, 'err'>, text: string): 2 {
  err(`cfha: ${text}\n`);
  return 2;
}

/**
 * Runs a command that must run as root on one of the two sites. Returns the command's exit code. `log`: the name of the
 * log file, if any.
 */
export async function runAtSite(
  options: ConfigOption,
  terminal: CommandTerminal,
  { log, work }: { log: string | undefined; work: (site: Site) => Promise<number> },
): Promise<number> {
  return runReportingErrors(terminal, async () => {
    const site = await loadOwnSite(options, terminal, log);
    return site === undefined ? 2 : runLoggingErrors(site, work);
  });
}

/** Returns the exit code of `work`, or logs its `OperationalError` and returns 1. */
export async function runLoggingErrors(site: Site, work: (site: Site) => Promise<number>): Promise<number> {
  try {
    return await work(site);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    site.log(['ERROR', error.message]);
    return 1;
  }
}

/** Returns a function that prints whole lines; with `--json` as the event `progress`. */
export function createProgressOutput(report: Report): (text: string) => void {
  return (text) => report('progress', { says: text.trimEnd() }, text.trimEnd());
}

/** Cron and scripts read the text of the commands that do not ask, so these print their plan only on request. */
export function hideUnrequestedPlan(proposal: Proposal, { plan, json }: ChangeOptions): Proposal {
  return plan || json || !('run' in proposal) ? proposal : { ...proposal, print: () => undefined };
}

/**
 * Returns the site that this host is. If this host is no site, or the caller is not root, prints the reason and returns
 * undefined.
 */
async function loadOwnSite(
  options: ConfigOption,
  terminal: CommandTerminal,
  name: string | undefined,
): Promise<Site | undefined> {
  const found = readPairHost(options, terminal);
  if (found === undefined) return undefined;
  const { site, spec } = found;
  if (site === undefined || !terminal.root) {
    const [first, second] = [spec.first, spec.second].map(({ host, address }) => `${host} (${address})`);
    printRefusal(
      terminal,
      site === undefined
        ? `this host is neither ${first} nor ${second} by address or by name: run the command on one of those hosts, or correct global.yaml`
        : 'this command needs root: run sudo cfha sites …',
    );
    return undefined;
  }
  const exec = createSpawnExec();
  const file = name === undefined ? undefined : createFileLog(name);
  const log: Site['log'] = (line) => {
    file?.(line);
    terminal.err(formatLogLine(line, new Date()));
  };
  return { ...found, site, exec, log, user: await findServiceUser(found.spec, exec) };
}
