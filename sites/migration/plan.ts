// Decides the steps of `cfha sites migrate`, which replaces Red Hat's `pgsql-*` failover scripts with cfha, and of
// `--release`, which undoes that. The order of the steps ensures that those scripts and cfha never both control the
// second site. The order also ensures that neither can promote the second site while the first site is being changed.
import * as z from 'zod';
import { siteNames, type SiteName } from '../config/site-name.ts';
import { startsThroughCheck } from '../rules/host-files.ts';

const lines = z.array(z.string()).readonly();

/** What one site reports before a migration. The first site's report arrives over ssh. */
export const surveySchema = z.object({
  /** The keys of global.yaml on which both sites must agree, as one text. */
  config: z.string(),
  server: z.string(),
  streams: z.boolean(),
  /**
   * The changes that disable Red Hat's scripts (`toRetire`), and those that enable them again (`toRestore`), as lines
   * of the printed plan.
   */
  toRetire: lines,
  toRestore: lines,
  /**
   * The state of `cfha sites watch` here. `absent`: the service does not run. `started`: the service runs, but the
   * primary has no lease yet, or the standby cannot take over yet.
   */
  cfha: z.enum(['absent', 'started', 'ready']),
  /** Whether PostgreSQL's service is enabled although the job `check-start` starts it here, or the reverse. */
  hasWrongBootState: z.boolean(),
  hasWitnesses: z.boolean().optional(),
  /** `problems` prevent only a migration. `conflicts` also prevent `--release`. */
  problems: lines,
  conflicts: lines,
});
export type Survey = Readonly<z.infer<typeof surveySchema>>;
export type Surveys = Readonly<Record<SiteName, Survey>>;

/**
 * The steps of a migration. `retire` disables Red Hat's scripts, and `install` installs cfha. `remove` and `restore`
 * undo those two.
 */
export const stepNames = ['retire', 'install', 'remove', 'restore'] as const;
export type StepName = (typeof stepNames)[number];
export type MigrationStep = Readonly<{ site: SiteName; step: StepName; changes: readonly string[] }>;
export type MigrationProblem = Readonly<{ site: SiteName; problem: string }>;
/** The steps may be taken only if there is no problem. */
export type MigrationPlan = Readonly<{ steps: readonly MigrationStep[]; problems: readonly MigrationProblem[] }>;

const installChanges = {
  first: [
    'create the gate (packet filter), open to clients',
    'install the units and links of cfha',
    'wait until cfha sites watch controls the packet filter',
  ],
  second: [
    'install the units and links of cfha, with the port closed to clients',
    'wait until cfha sites watch has recognised the first site as the primary',
  ],
} as const;
const removeChanges = ['remove the units, the links, the gate, the firewall rule and the replication slot of cfha'];

/**
 * Returns the steps from the scripts to cfha; none if the pair is migrated. After an interruption, returns the
 * remaining steps.
 */
export function planMigration(surveys: Surveys): MigrationPlan {
  const retire = (site: SiteName): MigrationStep => ({ site, step: 'retire', changes: surveys[site].toRetire });
  const steps = [
    retire('second'),
    retire('first'),
    ...siteNames.map((site) => planInstall(site, surveys[site])),
  ].filter(({ changes }) => changes.length > 0);
  if (steps.length === 0) return { steps, problems: [] };
  if (siteNames.every((site) => surveys[site].toRetire.length + surveys[site].toRestore.length === 0))
    return { steps: [], problems: [{ site: 'second', problem: noScriptsText }] };
  const ofSites = listProblems(surveys, ({ problems, conflicts }) => [...problems, ...conflicts]);
  return { steps, problems: [...findConfigProblems(surveys), ...findRoleProblems(surveys), ...ofSites] };
}

const noScriptsText = 'neither site has Red Hat’s pgsql-* scripts, so nothing can be migrated: run cfha sites install';

function planInstall(site: SiteName, survey: Survey): MigrationStep {
  const { cfha, toRetire, hasWrongBootState, hasWitnesses = false } = survey;
  const bootChange = `${startsThroughCheck(site, hasWitnesses) ? 'disable' : 'enable'} PostgreSQL at boot`;
  const changes = [...(hasWrongBootState ? [bootChange] : []), ...installChanges[site]];
  return { site, step: 'install', changes: cfha === 'ready' && toRetire.length === 0 ? [] : changes };
}

/**
 * Returns the steps of `--release`, from cfha back to Red Hat's scripts; none if no migration has disabled a script.
 */
export function planRelease(surveys: Surveys): MigrationPlan {
  const restores = siteNames
    .map((site): MigrationStep => ({ site, step: 'restore', changes: surveys[site].toRestore }))
    .filter(({ changes }) => changes.length > 0);
  if (restores.length === 0) return { steps: [], problems: [] };
  const removals = siteNames
    .toReversed()
    .map((site): MigrationStep => ({ site, step: 'remove', changes: removeChanges }));
  // Which site is the primary is checked only if cfha runs on a site. If cfha runs on neither site, `--release` removes
  // no protection against two primaries. So an administrator can undo an unfinished migration even after a failover.
  const isProtected = siteNames.some((site) => surveys[site].cfha !== 'absent');
  return {
    steps: [...removals, ...restores],
    problems: [
      ...(isProtected ? findRoleProblems(surveys) : []),
      ...listProblems(surveys, ({ conflicts }) => conflicts),
    ],
  };
}

function listProblems(surveys: Surveys, select: (survey: Survey) => readonly string[]): readonly MigrationProblem[] {
  return siteNames.flatMap((site) => select(surveys[site]).map((problem) => ({ site, problem })));
}

function findConfigProblems({ first, second }: Surveys): readonly MigrationProblem[] {
  const problem = 'global.yaml describes another pair than the file of the second site: copy that file here';
  return first.config === second.config ? [] : [{ site: 'first', problem }];
}

/**
 * Returns a problem unless the first site is the primary, and the second site streams from it. Red Hat's scripts assume
 * these roles in normal operation.
 */
function findRoleProblems({ first, second }: Surveys): readonly MigrationProblem[] {
  if (first.server !== 'primary')
    return [
      { site: 'first', problem: `PostgreSQL is not the primary (${first.server}): start it, or fail back first` },
    ];
  const problem = `PostgreSQL does not stream from the first site (${second.server}): make it a standby first`;
  return second.server === 'standby' && second.streams ? [] : [{ site: 'second', problem }];
}
