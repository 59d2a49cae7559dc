// Lists all goals of `cfha sites bootstrap`, in the order in which it reaches them. Most goals up to the SELinux labels
// are shared with `cfha bootstrap`.
import { listNodeNames } from '../../bootstrap/engine/requirements.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import type { Goal } from '../../bootstrap/engine/goal.ts';
import { buildAccessWrittenGoal } from '../../bootstrap/server/access-goal.ts';
import { buildDatabasesPresentGoal } from '../../bootstrap/database/databases-goal.ts';
import { buildInstanceInitialisedGoal } from '../../bootstrap/database/instance-goal.ts';
import { buildFirewallConfiguredGoal, buildRoutesPresentGoal } from '../../bootstrap/network/goals.ts';
import * as nodes from '../../bootstrap/hosts/goals.ts';
import * as server from '../../bootstrap/server/goals.ts';
import * as provision from '../../bootstrap/storage/goals.ts';
import type { PairContext } from './context.ts';
import { isPairBuilt, type PairFacts } from './facts.ts';
import * as installation from './installation-goals.ts';
import * as roles from './role-goals.ts';
import { buildPairBackupGoals, buildSiteJobsGoal, buildSiteMonitoringGoals } from './job-goals.ts';
import { buildSiteLoginGoals } from './site-login.ts';

type GoalBuilder = (context: PairContext) => Goal<PairFacts> | Goal<PairFacts>[];

const goalBuilders: readonly GoalBuilder[] = [
  installation.buildExecutablesGoal,
  provision.buildStorageMountedGoals,
  nodes.buildPasswordFilesInstalledGoal,
  server.buildCertificatesInstalledGoals,
  server.buildLogDirectoryGoals,
  buildSiteFirewallGoals,
  buildDistributionUnitGoal,
  buildRoutesPresentGoal,
  (context) => provision.buildSiteArchiveMountedGoals(context, 'write'),
  installation.buildArchiveFolderGoals,
  buildFirstInstanceGoal,
  buildSiteSettingsGoal,
  (context) => (context.gainsTls ? [] : buildAccessWrittenGoal(context)),
  server.buildLogRotatedGoals,
  provision.buildSelinuxLabelsGoal,
  buildSiteLoginGoals,
  installation.buildWitnessesInstalledGoals,
  installation.buildSitesInstalledGoal,
  roles.buildStreamEncryptedGoals,
  // Clear text is refused only when both sites check each other with TLS. A refused check could cause a takeover.
  (context) => (context.gainsTls ? buildAccessWrittenGoal(context) : []),
  roles.buildPrimaryRunningGoal,
  buildDatabasesPresentGoal,
  roles.buildStandbyClonedGoal,
  roles.buildStandbyRunningGoal,
  roles.buildStartAtBootGoal,
  roles.buildPairHealthyGoal,
  buildSiteMonitoringGoals,
  buildSiteJobsGoal,
  // The other site's archive is mounted late, so that a missing or hanging mount cannot prevent the repair of the pair.
  buildMirrorMountedGoals,
  buildPairBackupGoals,
  roles.buildSettingsInForceGoal,
];

export const listPairGoals = (context: PairContext): Goal<PairFacts>[] =>
  goalBuilders.flatMap((build) => build(context));

function buildSiteFirewallGoals(context: PairContext): Goal[] {
  const title = 'the firewall opens the ports of PostgreSQL and of the voter only to the allowed addresses';
  return context.spec.firewall === undefined ? [] : [{ ...buildFirewallConfiguredGoal(context), title }];
}

/**
 * The status repeats the last inspection of the archives, which has missed the mirror. Exit code 3 only reports
 * findings.
 */
function buildMirrorMountedGoals(context: PairContext): Goal[] {
  const run = ['sh', '-c', '"$1" sites archive || [ $? = 3 ]', 'inspect', executablePath] as const;
  const inspections = listNodeNames(context).map((on) => ({ on, summary: 'inspect the archives', run }));
  return provision
    .buildSiteArchiveMountedGoals(context, 'read')
    .map((goal) => ({ ...goal, commands: (facts) => [...goal.commands(facts), ...inspections] }));
}

function buildDistributionUnitGoal(context: PairContext): Goal {
  const title = `${context.layout.unit} does not start PostgreSQL at boot`;
  return { ...nodes.buildPostgresUnitDisabledGoal(context), title };
}

function buildSiteSettingsGoal(context: PairContext): Goal {
  return { ...server.buildSettingsWrittenGoal(context), title: 'settings match the sites file' };
}

/**
 * Returns the goal that creates the database, but only in a new pair. In an existing pair, a first site without data is
 * cloned from the second site instead.
 */
function buildFirstInstanceGoal(context: PairContext): Goal<PairFacts> {
  const goal = buildInstanceInitialisedGoal(context);
  return { ...goal, lacks: (facts) => (isPairBuilt(facts) ? [] : goal.lacks(facts)) };
}
