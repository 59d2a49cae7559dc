// The commands `cfha sites install`, `remove` and `witness-secret`, and the jobs such as `cfha sites check-start`. A job is a command that
// replaces one of Red Hat's `pgsql-*` scripts.
import { resolve } from 'node:path';
import { findOwnRegion, installOnHost } from './commands/installation.ts';
import { removeTicketRequirement } from './region/membership.ts';
import { parseWitnessAddress } from './lease/voter-keys.ts';
import { buildWitnessSpec, formatWitnessFile } from './witness/witness-file.ts';
import { configFile } from './config/site-name.ts';
import { hasRegion, isRegion } from './config/site-hosts.ts';
import { findServiceUser, type PairHost } from './config/site.ts';
import { jobs, type Job } from './paths.ts';
import { runJob } from './commands/job.ts';
import { dropRetentionSlot } from './wal-retention/slot.ts';
import { removeInstallation } from './commands/removal.ts';
import { findOwnExecutable } from '../lib/host/processes/own-executable.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import { askToContinue, runReportingErrors, type Terminal } from '../lib/host/terminal.ts';
import { readPairHost, printRefusal, type ConfigOption, type CommandTerminal } from './site-command.ts';

export async function jobCommand(
  name: string,
  { config, rest }: ConfigOption & { rest: readonly string[] },
  terminal: CommandTerminal,
): Promise<number> {
  const job = jobs.find((one): one is Job => one === name);
  const found = readPairHost({ config }, terminal, job !== 'archive-wal');
  if (found === undefined || job === undefined) return 2;
  const refusal = findJobRefusal(job, found, terminal.root);
  if (refusal !== undefined) return printRefusal(terminal, refusal);
  return runReportingErrors(terminal, () =>
    runJob(job, rest, { ...found, exec: createSpawnExec(), out: terminal.out }),
  );
}

/**
 * Returns why a job must not run on this host; undefined if the job is allowed. The two jobs that return the primary's role to the first
 * site would bypass Pacemaker. So both are refused if either site is a region (a Pacemaker cluster).
 */
function findJobRefusal(job: Job, { spec, site }: PairHost, isRoot: boolean): string | undefined {
  const isFailback = job === 'standby-release' || job === 'primary-initialize';
  if (isFailback ? hasRegion(spec) : site !== undefined && isRegion(spec[site]))
    return `${job} does not work on a region: use cfha sites rejoin and cfha sites switchover`;
  return isRoot || job === 'archive-wal' ? undefined : `${job} needs root: run sudo cfha sites ${job}`;
}

export async function installCommand(
  { config, cron }: ConfigOption & { cron: boolean },
  terminal: CommandTerminal,
): Promise<number> {
  if (config !== undefined && resolve(config) !== configFile)
    return printRefusal(terminal, `the installed services read only ${configFile}: copy ${config} there`);
  const found = readPairHost({ config }, terminal);
  if (found === undefined) return 2;
  const cfha = findOwnExecutable();
  if (cfha === undefined || !terminal.root)
    return printRefusal(terminal, 'install needs root and the built executable: run sudo cfha sites install');
  return runReportingErrors(terminal, () =>
    installOnHost({ ...found, cron, cfha, exec: createSpawnExec(), out: terminal.out }),
  );
}

export async function removeCommand(
  { config, yes }: ConfigOption & { yes: boolean },
  terminal: CommandTerminal & Terminal,
): Promise<number> {
  const found = readPairHost({ config }, terminal, false);
  if (found === undefined) return 2;
  const cfha = findOwnExecutable();
  if (cfha === undefined || !terminal.root)
    return printRefusal(terminal, 'remove needs root and the built executable: run sudo cfha sites remove');
  if (!(await askToContinue(yes, terminal, removalWarningText))) return 2;
  return runReportingErrors(terminal, async () => {
    const exec = createSpawnExec();
    const dropSlot = async (): Promise<void> => {
      if (found.site !== undefined)
        await dropRetentionSlot({ ...found, site: found.site, user: await findServiceUser(found.spec, exec) });
    };
    const region = findOwnRegion({ ...found, exec });
    const ofRegion = region === undefined ? [] : await removeTicketRequirement(region);
    const removed = await removeInstallation({ service: found.spec.postgres.service, cfha, exec, dropSlot });
    const [gone, left] = [removed.gone, [...removed.left, ...ofRegion]];
    terminal.out(gone.length === 0 ? 'Nothing to do.\n' : gone.map((what) => `${what}\n`).join(''));
    terminal.out(
      `${configFile} is not removed: cfha serve answers 503 as long as this file exists. /var/lib/cfha, which records which site was the primary last, is not removed either.\n`,
    );
    if (found.spec.gate.firewall !== 'nftables')
      terminal.out(`${found.spec.gate.firewall} still allows connections to the PostgreSQL port.\n`);
    for (const what of left) terminal.err(`cfha: not removed: ${what}\n`);
    return left.length === 0 ? 0 : 1;
  });
}

/**
 * Prints the secret or the whole file of one witness to standard output. The command must run on a site, because it derives the witness's
 * secret from the secret that both sites share.
 */
export function printWitnessCommand(
  host: string,
  { part, ...options }: ConfigOption & { part: 'secret' | 'file' },
  terminal: CommandTerminal,
): number {
  const found = readPairHost(options, terminal);
  if (found === undefined) return 2;
  const { spec, secret = '', site } = found;
  const witness = buildWitnessSpec(spec, secret, host);
  if (witness === undefined) return printRefusal(terminal, `${host} is not listed in witnesses.hosts of global.yaml`);
  if (site === undefined || parseWitnessAddress(secret) !== undefined)
    return printRefusal(
      terminal,
      'this host does not have the secret of the sites: run the command on one of the two sites',
    );
  terminal.out(part === 'file' ? formatWitnessFile(witness) : `${witness.secret}\n`);
  return 0;
}

const removalWarningText = `This host leaves the pair: cfha no longer promotes it, and all clients can reach its PostgreSQL port, even on a standby.
PostgreSQL and its data stay as they are. Run the command on the other hosts of the pair as well.`;
