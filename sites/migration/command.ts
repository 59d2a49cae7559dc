// `cfha sites migrate`: replaces Red Hat's `pgsql-*` failover scripts with cfha on both sites. `--release` undoes that.
// The command runs on the second site, because the scripts already have an ssh login from there to the first site.
import { resolve } from 'node:path';
import { takeFileLock } from '../../lib/host/files/file-lock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { localExec } from '../../lib/host/processes/spawn.ts';
import { findOwnExecutable } from '../../lib/host/processes/own-executable.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { parseJson } from '../../lib/json.ts';
import { runOnOtherSiteOrThrow } from '../commands/switchover.ts';
import type { PairSpec } from '../config/schema.ts';
import { hasRegion } from '../config/site-hosts.ts';
import { configFile } from '../config/site-name.ts';
import { lockFile } from '../paths.ts';
import { printRefusal, runAtSite, type SiteChangeOptions, type SiteTerminal } from '../site-command.ts';
import { planMigration, planRelease, stepNames, surveySchema, type MigrationPlan, type Surveys } from './plan.ts';
import { stepsByName, type MigratingSite } from './steps.ts';
import { surveySite } from './survey.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { performChange, type Proposal } from '../../lib/command/change.ts';

type MigrationOptions = SiteChangeOptions & { readonly release: boolean };

/**
 * The lock that allows only one migration at a time. The site's own lock is not used, because `cfha sites watch` needs
 * that lock to keep the primary's port open.
 */
const migrationLockFile = `${lockFile}-migration`;

export async function migrateCommand(options: MigrationOptions, terminal: SiteTerminal): Promise<number> {
  const { config = configFile } = options;
  if (resolve(config) !== configFile)
    return printRefusal(terminal, `the installed services read only ${configFile}: copy ${config} there`);
  return runAtMigratingSite(terminal, async (site) => {
    if (site.site !== 'second')
      return printRefusal(terminal, `this host is the first site: run the command on ${site.spec.second.host}`);
    return performChange({ plan: () => proposeMigration(site, options, terminal) }, options, terminal);
  });
}

/**
 * Runs the first site's part of a migration, which the second site requests over ssh. `name`: `survey`, or the name of
 * a step.
 */
export function migrationStepCommand(name: string, terminal: SiteTerminal): Promise<number> {
  return runAtMigratingSite(terminal, async (site) => {
    if (site.site !== 'first') return printRefusal(terminal, 'this host is not the first site: correct global.yaml');
    const step = stepNames.find((one) => one === name);
    if (step !== undefined) await stepsByName[step](site);
    else if (name === 'survey') terminal.out(`${JSON.stringify(await surveySite(site, site.cfha))}\n`);
    else return printRefusal(terminal, `there is no step ${name}: install the same version of cfha on both sites`);
    return 0;
  });
}

/**
 * Runs `work` with the migration's lock. The first site needs the lock too, because a step there keeps running if the
 * command on the second site is killed.
 */
async function runAtMigratingSite(
  terminal: SiteTerminal,
  work: (site: MigratingSite) => Promise<number>,
): Promise<number> {
  const cfha = findOwnExecutable();
  if (cfha === undefined) return printRefusal(terminal, 'migrate needs the built executable');
  // The steps start programs with `localExec`. Ctrl-C does not reach those programs, and so cannot interrupt a step
  // halfway.
  return runAtSite({ config: undefined }, terminal, {
    log: 'cfha-global',
    work: async (site) => {
      if (hasRegion(site.spec))
        return printRefusal(
          terminal,
          'a site is a region, which Red Hat’s pgsql-* scripts cannot run: use cfha sites install',
        );
      const lock = await takeFileLock(migrationLockFile, 'cfha sites migrate');
      if ('holder' in lock) return printRefusal(terminal, `${lock.holder} is running: wait until it has ended`);
      return work({ ...site, cfha, exec: localExec }).finally(lock.release);
    },
  });
}

async function proposeMigration(site: MigratingSite, options: MigrationOptions, terminal: Terminal): Promise<Proposal> {
  const plan = (options.release ? planRelease : planMigration)(await surveyBothSites(site));
  const text = formatPlan(plan, site.spec);
  const print = (): void => terminal.out(options.json ? `${JSON.stringify(plan)}\n` : text);
  if (plan.problems.length > 0) return { refused: text, print };
  if (plan.steps.length === 0) return { nothing: text, print };
  const notice = 'The command continues: the pair has no automatic failover until it ends.';
  return {
    plan: [text],
    summary: `migrate the pair to ${options.release ? 'the scripts' : 'cfha'}`,
    print: () => {
      print();
      if (!(options.plan && options.json)) terminal.err(`${describeConsequences(options, site.spec)}\n`);
    },
    run: () => terminal.runUninterrupted(notice, () => takePlannedSteps(plan, site)),
  };
}

async function surveyBothSites(site: MigratingSite): Promise<Surveys> {
  const { host } = site.spec.first;
  const answer = await runOnOtherSiteOrThrow(site, ['migrate-step', '--step', 'survey'], 120).catch(
    (error: unknown) => {
      if (!(error instanceof OperationalError)) throw error;
      throw new OperationalError(
        `${error.message}. Nothing was changed. ${host} needs this version of cfha, global.yaml, and a login for ssh.user with sudo`,
      );
    },
  );
  const first = surveySchema.safeParse(parseJson(answer)).data;
  if (first === undefined)
    throw new OperationalError(`the answer of ${host} is not valid: install the same version of cfha on both sites`);
  return { first, second: await surveySite(site, site.cfha) };
}

function formatPlan({ steps, problems }: MigrationPlan, spec: PairSpec): string {
  const lines = [
    ...steps.flatMap(({ site, changes }, n) => [
      `${n + 1}. On ${spec[site].host}:`,
      ...changes.map((one) => `   ${one}`),
    ]),
    ...problems.map(({ site, problem }) => `Refused: ${spec[site].host}: ${problem}`),
  ];
  return `${lines.join('\n') || 'Nothing to do.'}\n`;
}

function describeConsequences({ release }: MigrationOptions, { witnesses }: PairSpec): string {
  const during = 'Clients continue to write. The pair has no automatic failover until the last step has ended.';
  return release || witnesses === undefined
    ? `${during}\nAfterwards no witness votes, so a network failure between the sites can cause two primaries.`
    : during;
}

async function takePlannedSteps({ steps }: MigrationPlan, here: MigratingSite): Promise<0 | 1> {
  try {
    for (const [n, { site, step }] of steps.entries()) {
      here.log(['INFO', `Step ${n + 1} of ${steps.length}: ${step} on ${here.spec[site].host}`]);
      if (site === 'first') await runOnOtherSiteOrThrow(here, ['migrate-step', '--step', step]);
      else await stepsByName[step](here);
    }
  } catch (error) {
    here.log(['ERROR', formatErrorMessage(error)]);
    here.log(['ERROR', unfinishedText]);
    return 1;
  }
  here.log(['INFO', 'All steps are done']);
  return 0;
}

const unfinishedText =
  'The pair may have no automatic failover now. Run cfha sites migrate to continue, or cfha sites migrate --release to return to the scripts';
