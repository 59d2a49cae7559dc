// The goals (desired states) of `cfha sites bootstrap` that start the primary, and make the other site stream from it.
// No goal promotes, stops or rewinds a server.
import { listProblemsOnNodes, listNodeNames } from '../../bootstrap/engine/requirements.ts';
import { reloadCommand } from '../../bootstrap/server/commands.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import type { Command, Goal } from '../../bootstrap/engine/goal.ts';
import { describePendingSettings } from '../../bootstrap/server/goals.ts';
import { siteNames } from '../config/site-name.ts';
import { lockFile } from '../paths.ts';
import { startsThroughCheck } from '../rules/host-files.ts';
import { describeObstacle, judgeSiteAlone } from '../status/judge/judgement.ts';
import type { PairContext } from './context.ts';
import { getMember, lacksData, listPrimaries, type PairFacts } from './facts.ts';
import { serviceUnit } from './paths.ts';
import { warnOfRejoin } from '../rules/loss/rejoin-warning.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { cloneSiteCall, followSiteCall } from './node-steps.ts';

/**
 * How long a goal waits for the sites' roles. A new witness grants no vote for up to 30 s, and `cfha sites watch`
 * checks the pair once a minute by default.
 */
const roleWaitSeconds = 180;

/**
 * Returns a systemctl command for PostgreSQL's unit. The command takes the site's lock file, so that it starts no
 * server that another `cfha sites` command, such as `rejoin`, is working on.
 */
const systemctlCommand = (on: string, verb: 'start' | 'enable' | 'disable'): Command => ({
  on,
  summary: `${verb} ${serviceUnit}`,
  run: ['flock', '--verbose', '--close', '--wait', '60', lockFile, 'systemctl', verb, serviceUnit],
});

/**
 * Returns the goal that one site is the primary. Bootstrap starts a primary only on the first site, and only while the
 * second site has no data. Otherwise the second site could have the later commits.
 */
export function buildPrimaryRunningGoal({ config: { first, second, witnesses } }: PairContext): Goal<PairFacts> {
  const isAlone = (facts: PairFacts) => lacksData(getMember(facts, second.host));
  return {
    id: 'pair/primary',
    title: 'one site is the primary',
    withinSeconds: roleWaitSeconds,
    lacks: (facts) => {
      const [primary] = listPrimaries(facts);
      if (primary === undefined) return ['PostgreSQL runs as a primary on neither site'];
      // The goal waits until the witnesses have granted the primary its first epoch. A standby may be promoted
      // automatically only if it has streamed during that epoch. A standby that is cloned after this wait meets that
      // condition at once.
      const awaitsEpoch = witnesses !== undefined && isAlone(facts) && !getMember(facts, primary).status?.here.epoch;
      return awaitsEpoch ? [`${primary}: the witnesses have not voted yet; is port ${witnesses.port} open?`] : [];
    },
    commands: (facts) =>
      isAlone(facts) && getMember(facts, first.host).server.state === 'stopped'
        ? [{ on: first.host, summary: 'start PostgreSQL', run: [executablePath, 'sites', 'check-start'] }]
        : [],
  };
}

export function buildStandbyClonedGoal(context: PairContext): Goal<PairFacts> {
  const { data } = context.layout;
  // The first site of a new pair gets its data from the goal `postgres/initialised`.
  const listEmpty = (facts: PairFacts) =>
    listNodeNames(context)
      .filter((name) => lacksData(getMember(facts, name)))
      .slice(-1);
  return {
    id: 'postgres/cloned',
    title: 'the standby has a base backup of the primary',
    lacks: (facts) => listEmpty(facts).map((name) => `${name}: no base backup in ${data}`),
    commands: (facts) =>
      listEmpty(facts).map((on) => ({
        on,
        summary: 'take a base backup of the other site, verify it, and stream',
        ...buildGoalCall(cloneSiteCall, { data }),
      })),
  };
}

/**
 * Returns the goal that starts a stopped standby. A former primary stays stopped: its rewind can discard commits, so an
 * administrator decides. With `failover.rejoin`, the goal waits for the rejoin that the site's watch runs.
 */
export function buildStandbyRunningGoal(context: PairContext): Goal<PairFacts> {
  const listStopped = (facts: PairFacts) =>
    listNodeNames(context)
      .map((name) => ({ name, ...getMember(facts, name) }))
      .filter(({ server, data }) => server.state === 'stopped' && data.state === 'ours');
  return {
    id: 'pair/standby',
    title: 'PostgreSQL runs on the other site too',
    ...(context.config.failover.rejoin === true && { withinSeconds: roleWaitSeconds }),
    lacks: (facts) =>
      listStopped(facts).map(({ name, startsAsStandby }) =>
        startsAsStandby
          ? `${name}: the standby is stopped`
          : warnOfRejoin(
              `${name}: PostgreSQL is stopped, and is no standby; if the other site is the primary, run cfha rejoin ${name} on ${name}`,
            ),
      ),
    commands: (facts) =>
      listStopped(facts).flatMap(({ name, startsAsStandby }) =>
        startsAsStandby ? systemctlCommand(name, 'start') : [],
      ),
  };
}

/**
 * Returns the goal that PostgreSQL's unit is disabled wherever `cfha sites check-start` starts it at boot, and enabled
 * elsewhere.
 */
export function buildStartAtBootGoal({ config }: PairContext): Goal<PairFacts> {
  const { first, second, witnesses } = config;
  const listChanges = (facts: PairFacts) =>
    siteNames.flatMap((site): (readonly [string, 'enable' | 'disable'])[] => {
      const { host } = config[site];
      const { units, server } = getMember(facts, host);
      const isEnabled = units[serviceUnit]?.enabled === true;
      if (startsThroughCheck(site, witnesses !== undefined)) return isEnabled ? [[host, 'disable']] : [];
      // A stopped site is not enabled, because it may be a former primary.
      return isEnabled || server.state === 'stopped' ? [] : [[host, 'enable']];
    });
  const others = witnesses === undefined ? `, and systemd starts it on ${second.host}` : ` and ${second.host}`;
  return {
    id: 'pair/boot',
    title: `at boot, the job check-start starts PostgreSQL on ${first.host}${others}`,
    lacks: (facts) => listChanges(facts).map(([name, verb]) => `${name}: ${serviceUnit} is not ${verb}d`),
    commands: (facts) => listChanges(facts).map(([name, verb]) => systemctlCommand(name, verb)),
  };
}

export function buildStreamEncryptedGoals(context: PairContext): Goal<PairFacts>[] {
  const listPlain = (facts: PairFacts) =>
    listNodeNames(context).filter((name) => getMember(facts, name).streamsUnverified);
  const goal: Goal<PairFacts> = {
    id: 'pair/encrypted',
    title: 'the standby connects with TLS, and verifies the primary',
    lacks: (facts) => listPlain(facts).map((name) => `${name}: primary_conninfo does not demand TLS`),
    commands: (facts) =>
      listPlain(facts).flatMap((on) => [
        { on, summary: 'write primary_conninfo', ...buildGoalCall(followSiteCall, {}) },
        reloadCommand(context, on),
      ]),
  };
  return context.config.database.ca === undefined ? [] : [goal];
}

function listHealthProblems(facts: PairFacts, name: string): string[] {
  const { status, server, followedEpoch } = getMember(facts, name);
  if (status === undefined) return ['the site reports no status'];
  const advice = describeObstacle(judgeSiteAlone(status));
  if (advice !== undefined) return [`cfha status advises: ${advice}`];
  const { witnesses, here } = status;
  const isStandby = server.state === 'standby';
  const epochs = listPrimaries(facts).map((primary) => getMember(facts, primary).status?.here.epoch);
  const checks = [
    [isStandby && here.gate !== 'closed', `the packet filter (gate) of the standby is ${here.gate}`],
    [witnesses?.answer !== witnesses?.of, 'a witness does not answer'],
    [isStandby && witnesses !== undefined && !epochs.includes(followedEpoch), 'the standby cannot take over yet'],
  ] as const;
  return checks.flatMap(([applies, problem]) => (applies ? problem : []));
}

export function buildPairHealthyGoal(context: PairContext): Goal<PairFacts> {
  return {
    id: 'pair/healthy',
    title: 'the pair is healthy: only the primary accepts clients, the standby streams, every witness answers',
    withinSeconds: roleWaitSeconds,
    lacks: (facts) => listProblemsOnNodes(context, facts, (_, name) => listHealthProblems(facts, name)),
    commands: () => [],
  };
}

/** The id of the goal "no setting waits for a restart". Only an administrator restarts a server of a pair. */
export const settingsInForceGoalId = 'postgres/in-force';

/**
 * Returns the goal that only reports settings that wait for a restart. Bootstrap restarts no server of a pair, because
 * the second site would mistake a slow restart for a failure.
 */
export function buildSettingsInForceGoal(context: PairContext): Goal<PairFacts> {
  return {
    id: settingsInForceGoalId,
    title: 'no setting waits for a restart',
    lacks: (facts) =>
      listProblemsOnNodes(context, facts, ({ pendingRestart }) =>
        pendingRestart.length === 0 ? [] : [describePendingSettings(pendingRestart)],
      ),
    commands: () => [],
  };
}
