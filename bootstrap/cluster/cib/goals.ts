// Goals for Pacemaker's configuration. pcs changes a copy of the CIB, and only the difference is pushed to the cluster.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { isReadersVip } from '../../../lib/pacemaker/placement/readers-vip.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import { listReadersIps } from '../../../region/inventory/virtual-ips.ts';
import { firstNodeCommand } from '../../engine/requirements.ts';
import { findFenceSecretDifferences } from './fence-differences.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { refreshArgv } from '../../../lib/pacemaker/clone-resource.ts';
import * as pcs from '../../../lib/pacemaker/pcs.ts';
import type { RegionContext } from '../../context.ts';
import {
  findClusterFacts,
  findClusterHost,
  getConfiguration,
  findPostgresResource,
  type Facts,
} from '../../look/facts.ts';
import { isChanging } from '../../nodes/change.ts';
import type { CibDifference } from '../cib/difference.ts';
import type { Command, Goal } from '../../engine/goal.ts';
import {
  findCibDifferences,
  findDeadtimeDifferences,
  findFencingDifferences,
  isFixableDuringAdoption,
  listEditCommands,
  postgresRestartText,
} from '../cib/configuration-differences.ts';
import { buildDesiredConfiguration, type DesiredConfiguration } from './desired-configuration.ts';
import { isOwnAgent } from '../../../meta/agent-names.ts';
import { findNodeRoleDifferences } from '../cib/role-differences.ts';

/** Returns the configuration of the region file, for the cluster that the facts show. */
export function getDesiredConfiguration({ spec, layout }: RegionContext, facts: Facts): DesiredConfiguration {
  return buildDesiredConfiguration(spec, layout, findClusterHost(facts)?.corosync);
}

/**
 * Returns how Pacemaker's configuration differs from the region file. Without a cluster, the whole desired
 * configuration counts as missing.
 */
function findConfigurationDifferences(context: RegionContext, facts: Facts): CibDifference[] {
  const { spec, adoption } = context;
  const configuration = getConfiguration(facts);
  const all = [
    ...findCibDifferences(getDesiredConfiguration(context, facts), configuration),
    ...findFenceSecretDifferences(context, configuration),
    ...findDeadtimeDifferences(spec, configuration),
    ...findNodeRoleDifferences(spec, configuration),
  ];
  const agent = findPostgresResource(spec, facts)?.agent;
  // `cfha adopt` corrects most differences together with the change of the resource agent (see adoption/goals.ts), so
  // these are left out here.
  return adoption === 'adopt' && !isOwnAgent(agent) ? all.filter((one) => !isFixableDuringAdoption(one)) : all;
}

const selectWithoutRestart = (all: readonly CibDifference[]) => all.filter(({ restarts }) => restarts === undefined);
const selectWithRestart = (all: readonly CibDifference[]) => all.filter(({ restarts }) => restarts !== undefined);
const listDescriptions = (all: readonly CibDifference[]) => all.flatMap(({ descriptions }) => descriptions);

export function buildResourcesConfiguredGoal(context: RegionContext): Goal {
  const open = (facts: Facts) => selectWithoutRestart(findConfigurationDifferences(context, facts));
  const surplus = (facts: Facts) => listSurplusReadersVips(context.spec, findClusterFacts(facts)?.configuration);
  return {
    id: 'cluster/configured',
    title: 'Pacemaker has the fence device, the virtual IP, PostgreSQL and their constraints',
    lacks: (facts) =>
      findClusterFacts(facts) === undefined
        ? ['Pacemaker does not answer']
        : [...surplus(facts).map((id) => `resource ${id} is not in the region file`), ...listDescriptions(open(facts))],
    effects: (facts) => surplus(facts).map((id) => `${id} is deleted, which disconnects its clients`),
    commands: (facts) => [
      // pcs stops the resource before it deletes it, so this runs against the cluster, not against a copy of the CIB.
      ...surplus(facts).map((id) =>
        firstNodeCommand(context, `stop and delete ${id}, which disconnects its clients`, [
          'pcs',
          'resource',
          'delete',
          id,
        ]),
      ),
      ...(open(facts).length === 0 ? [] : listCibUpdateCommands(context, open(facts))),
    ],
  };
}

/** The part of `buildResourcesConfiguredGoal` that needs no database. */
export function buildFencingConfiguredGoal(context: RegionContext): Goal {
  const open = (facts: Facts) =>
    findFencingDifferences(getDesiredConfiguration(context, facts), getConfiguration(facts));
  return {
    id: 'cluster/fencing',
    title: 'Pacemaker has the fence device',
    lacks: (facts) => listDescriptions(open(facts)),
    commands: (facts) => listCibUpdateCommands(context, open(facts)),
  };
}

/** Returns the commands that write into `copies.changed` the CIB that `buildResourcesConfiguredGoal` would push. */
export function listResourceEditCommands(context: RegionContext, facts: Facts, copies: CibCopies): Command[] {
  return listCibCopyEditCommands(context, copies, selectWithoutRestart(findConfigurationDifferences(context, facts)));
}

function listParameterChanges(context: RegionContext, facts: Facts): CibDifference[] {
  return findClusterFacts(facts) === undefined ? [] : selectWithRestart(findConfigurationDifferences(context, facts));
}

/**
 * After a change of the parameters, a left failure would restart each primary on its node. The goal also waits for the
 * probe that follows the removal: a probe with the new parameters would hide from Pacemaker that the server needs a
 * restart.
 */
export function buildNoLeftFailureGoal(context: RegionContext): Goal {
  const listNodes = (facts: Facts, fact: 'leftFailures' | 'unprobed'): readonly string[] => {
    const cluster = findClusterFacts(facts);
    const nodes = (cluster?.[fact] ?? []).filter(
      (node) => getOwn(cluster?.status.nodes, node.toLowerCase())?.online === true && !isChanging(cluster, node),
    );
    const restartsPostgres = ({ restarts }: CibDifference): boolean => restarts === postgresRestartText;
    return nodes.length > 0 && listParameterChanges(context, facts).some(restartsPostgres) ? nodes : [];
  };
  return {
    id: 'cluster/history',
    title: 'no record of a failed start outlives a change of parameters',
    withinSeconds: 120,
    lacks: (facts) => [
      ...listNodes(facts, 'leftFailures').map((node) => `${node}: Pacemaker keeps the record of a failed start`),
      ...listNodes(facts, 'unprobed').map((node) => `${node}: Pacemaker has not probed PostgreSQL`),
    ],
    commands: (facts) =>
      listNodes(facts, 'leftFailures').map((on) => ({
        on,
        summary: 'remove the record of a failed start',
        run: refreshArgv(context.spec.cluster.resources, on),
      })),
  };
}

/**
 * The goal that running resources have the parameters of the region file. Pacemaker restarts a resource whose
 * parameters change.
 */
export function buildResourceParametersSetGoal(context: RegionContext): Goal {
  const open = (facts: Facts) => listParameterChanges(context, facts);
  return {
    id: 'cluster/parameters',
    title: 'PostgreSQL and the virtual IP have the parameters of the region file',
    restarts: (facts) => [...new Set(open(facts).flatMap(({ restarts }) => restarts ?? []))],
    effects: () => [
      'Pacemaker restarts the changed resources: clients are disconnected for up to a minute, and the primary may move',
    ],
    lacks: (facts) => listDescriptions(open(facts)),
    commands: (facts) => listCibUpdateCommands(context, open(facts)),
  };
}

type CibCopies = { readonly original: string; readonly changed: string };
const cibCopiesForApply: CibCopies = { original: '/run/cfha-original.xml', changed: '/run/cfha-changed.xml' };
const cibCopiesForPlan: CibCopies = { original: '/run/cfha-plan-original.xml', changed: '/run/cfha-plan-changed.xml' };

function listCibCopyEditCommands(
  { layout, dialect }: RegionContext,
  { original, changed }: CibCopies,
  all: readonly CibDifference[],
): Command[] {
  const run = (summary: string, argv: Argv): Command => ({ on: layout.first.name, summary, run: argv });
  return [
    // The CIB may have secrets, and pcs would create a file that every user can read.
    run('create a private file', ['install', '-m', '0600', '/dev/null', original]),
    run('save the CIB to a file', pcs.saveCibArgv(original)),
    run('copy the saved CIB', ['cp', '-f', original, changed]),
    ...listEditCommands(all, pcs.createCibEditor(changed, dialect)).map((argv) =>
      run(`change the copy: ${argv[0] === 'pcs' ? argv.slice(3, 6).join(' ') : 'add a constraint'}`, argv),
    ),
  ];
}

export function listCibUpdateCommands(context: RegionContext, all: readonly CibDifference[]): Command[] {
  const { original, changed } = cibCopiesForApply;
  const run = (summary: string, argv: Argv): Command => ({ on: context.layout.first.name, summary, run: argv });
  return [
    ...listCibCopyEditCommands(context, cibCopiesForApply, all),
    run('push the changes to the cluster', pcs.pushCibArgv(changed, original)),
    run('remove both CIB files', ['rm', '-f', original, changed]),
  ];
}

/** Returns the commands that print how the CIB would change. The cluster keeps its configuration. */
export function listCibDiffCommands(context: RegionContext, facts: Facts): Command[] {
  const { original, changed } = cibCopiesForPlan;
  // The exit code of crm_diff is ignored, because crm_diff exits with 1 if there is a difference.
  const compare = ['sh', '-c', 'crm_diff -o "$1" -n "$2"; rm -f "$1" "$2"', 'compare', original, changed] as const;
  return [
    ...listCibCopyEditCommands(context, cibCopiesForPlan, findConfigurationDifferences(context, facts)),
    { on: context.layout.first.name, summary: 'print the difference between both CIB files', run: compare },
  ];
}

/**
 * Returns the ids of the virtual IPs for readers that bootstrap has created, and that the region file no longer has.
 */
function listSurplusReadersVips(spec: RegionSpec, found: Configuration | undefined): readonly string[] {
  const wanted = listReadersIps(spec).map(({ id }) => id);
  return Object.entries(found?.resources ?? {}).flatMap(([id, one]) =>
    isReadersVip(one) && !wanted.includes(id) ? id : [],
  );
}
