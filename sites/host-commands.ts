// The commands `cfha sites install`, `remove` and `witness-secret`, and the jobs such as `cfha sites check-start`. A
// job is a command that replaces one of Red Hat's `pgsql-*` scripts.
import { resolve } from 'node:path';
import { findOwnRegion, proposeInstallation } from './commands/installation.ts';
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
import { runReportingErrors } from '../lib/host/terminal.ts';
import {
  readPairHost,
  printRefusal,
  createProgressOutput,
  hideUnrequestedPlan,
  type ConfigOption,
  type CommandTerminal,
  type SiteChangeOptions,
  type SiteTerminal,
} from './site-command.ts';
import { performChange } from '../lib/command/change.ts';
import { createReporter, type Report } from '../lib/command/plan.ts';
import { archiveWalFile } from './commands/wal-archive.ts';
import { createJobLog } from './log.ts';
import { becomeUser, getOwnIdentity } from '../lib/host/identity.ts';
import { exists } from '../lib/host/files/disk.ts';
import { listPossibleHostFiles } from './rules/host-files.ts';
import { hasStartCheck } from './start-at-boot.ts';

export async function jobCommand(
  name: string,
  { config, rest, ...options }: SiteChangeOptions & { rest: readonly string[] },
  terminal: CommandTerminal,
): Promise<number> {
  const job = jobs.find((one): one is Job => one === name);
  const found = readPairHost({ config }, terminal, job !== 'archive-wal');
  if (found === undefined || job === undefined) return 2;
  const refusal = findJobRefusal(job, found, terminal.root);
  if (refusal !== undefined) return printRefusal(terminal, refusal);
  return runReportingErrors(terminal, async () => {
    if (job !== 'archive-wal') return runJob(found, { ...options, job }, terminal);
    // If root calls the job, the job drops its privileges and continues as the service user.
    if (getOwnIdentity().uid === 0) becomeUser(await findServiceUser(found.spec, createSpawnExec()));
    return archiveWalFile({ ...found, say: createJobLog(job, terminal.out) }, rest);
  });
}

/**
 * Returns why a job must not run on this host; undefined if the job is allowed. The two jobs that return the primary's
 * role to the first site would bypass Pacemaker. So both are refused if either site is a region (a Pacemaker cluster).
 */
function findJobRefusal(job: Job, { spec, site }: PairHost, isRoot: boolean): string | undefined {
  const isFailback = job === 'standby-release' || job === 'primary-initialize';
  if (isFailback ? hasRegion(spec) : site !== undefined && isRegion(spec[site]))
    return `${job} does not work on a region: use cfha rejoin and cfha switchover, with ${configFile} as their file`;
  return isRoot || job === 'archive-wal' ? undefined : `${job} needs root: run sudo cfha sites ${job}`;
}

export async function installCommand(
  { config, cron, ...options }: SiteChangeOptions & { cron: boolean },
  terminal: SiteTerminal,
): Promise<number> {
  if (config !== undefined && resolve(config) !== configFile)
    return printRefusal(terminal, `the installed services read only ${configFile}: copy ${config} there`);
  const found = readPairHost({ config }, terminal);
  if (found === undefined) return 2;
  const cfha = findOwnExecutable();
  if (cfha === undefined || !terminal.root)
    return printRefusal(terminal, 'install needs root and the built executable: run sudo cfha sites install');
  const out = createProgressOutput(createReporter(options.json, terminal));
  const host = { ...found, cron, cfha, exec: createSpawnExec(), out };
  const plan = async () => hideUnrequestedPlan(await proposeInstallation(host), options);
  return performChange({ plan, consent: 'implied' }, options, terminal);
}

export async function removeCommand(options: SiteChangeOptions, terminal: SiteTerminal): Promise<number> {
  const found = readPairHost(options, terminal, false);
  if (found === undefined) return 2;
  const cfha = findOwnExecutable();
  if (cfha === undefined || !terminal.root)
    return printRefusal(terminal, 'remove needs root and the built executable: run sudo cfha sites remove');
  const { service } = found.spec.postgres;
  const run = async (report: Report): Promise<number> => {
    const out = createProgressOutput(report);
    const exec = createSpawnExec();
    const dropSlot = async (): Promise<void> => {
      if (found.site !== undefined)
        await dropRetentionSlot({ ...found, site: found.site, user: await findServiceUser(found.spec, exec) });
    };
    const region = findOwnRegion({ ...found, exec });
    const ofRegion = region === undefined ? [] : await removeTicketRequirement(region);
    const hadStartCheck = hasStartCheck();
    const removed = await removeInstallation({ service, cfha, exec, dropSlot });
    const gone = removed.gone;
    const left = [...removed.left, ...ofRegion];
    out(gone.length === 0 ? 'Nothing to do.\n' : gone.map((what) => `${what}\n`).join(''));
    out(
      `${configFile} is not removed: cfha serve answers 503 as long as this file exists. /var/lib/cfha, which records which site was the primary last, is not removed either.\n`,
    );
    if (hadStartCheck)
      out(`Nothing starts PostgreSQL at boot now. If this host is to keep it: systemctl enable ${service}\n`);
    if (found.spec.gate.firewall !== 'nftables')
      out(`${found.spec.gate.firewall} still allows connections to the PostgreSQL port.\n`);
    for (const what of left) terminal.err(`cfha: not removed: ${what}\n`);
    return left.length === 0 ? 0 : 1;
  };
  const listSteps = () => [
    'stop the services of the pair, and remove the gate, the links and the replication slot of cfha',
    ...listPossibleHostFiles({ cfha, service }).flatMap(({ path }) => (exists(path) ? `remove ${path}` : [])),
  ];
  return performChange(
    { plan: () => ({ plan: [...new Set(listSteps())], warnings: [removalWarningText], run }) },
    options,
    terminal,
  );
}

/**
 * Prints the secret or the whole file of one witness to standard output. The command must run on a site, because it
 * derives the witness's secret from the secret that both sites share.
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
