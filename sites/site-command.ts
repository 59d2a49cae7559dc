// Helpers for all `cfha sites` commands: read the configuration, check that the caller is root, and report errors.
import { createFileLog } from './log.ts';
import { configFile } from './config/site-name.ts';
import { readHostConfig, findServiceUser, type PairHost, type Site } from './config/site.ts';
import { formatLogLine } from './rules/log-line.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import { formatProblem } from '../lib/config-file/yaml-file.ts';
import { runReportingErrors, type Terminal } from '../lib/host/terminal.ts';

export type ConfigOption = { readonly config: string | undefined };
export type CommandTerminal = Pick<Terminal, 'out' | 'err' | 'stopping'> & { readonly root: boolean };

/** Returns the content of global.yaml, and which site this host is. If the file has problems, prints all of them and returns undefined. */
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

/** Runs a command that must run as root on one of the two sites. Returns the command's exit code. Errors are printed and logged. */
export async function runAtSite(
  options: ConfigOption,
  terminal: CommandTerminal,
  { log, work }: { log: string; work: (site: Site) => Promise<number> },
): Promise<number> {
  return runReportingErrors(terminal, async () => {
    const site = await loadOwnSite(options, terminal, log);
    if (site === undefined) return 2;
    try {
      return await work(site);
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      site.log(['ERROR', error.message]);
      return 1;
    }
  });
}

/** Returns the site that this host is. If this host is no site, or the caller is not root, prints the reason and returns undefined. */
async function loadOwnSite(options: ConfigOption, terminal: CommandTerminal, name: string): Promise<Site | undefined> {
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
  const file = createFileLog(name);
  const log: Site['log'] = (line) => {
    file(line);
    terminal.err(formatLogLine(line, new Date()));
  };
  return { ...found, site, exec, log, user: await findServiceUser(found.spec, exec) };
}
