// The goals (desired states) of `cfha sites bootstrap` that install the files and start the services of the sites and
// the witnesses.
import { isFileUpToDate, listNodeNames, writeFileCommand } from '../../bootstrap/engine/requirements.ts';
import { serviceUser } from '../../bootstrap/server/data-directory.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import type { Command, Goal } from '../../bootstrap/engine/goal.ts';
import { buildExecutableInstalledGoal } from '../../bootstrap/hosts/goals.ts';
import { hashText } from '../../lib/host/files/transfer.ts';
import { getOwn } from '../../lib/own-property.ts';
import { ownArchiveMarkFile } from '../archive/records.ts';
import { voterUnitName } from '../rules/host-files.ts';
import { listWitnessNodes, type Installation, type PairContext } from './context.ts';
import { getMember, mergeSiteAndWitnessFacts, listPrimaries, type PairFacts } from './facts.ts';
import { archiveFolderCall } from './node-steps.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';

export function buildExecutablesGoal(context: PairContext): Goal<PairFacts> {
  const { spec } = context;
  const nodes = [...listWitnessNodes(spec), ...spec.nodes];
  const { id, lacks, commands } = buildExecutableInstalledGoal({ ...context, spec: { ...spec, nodes } });
  return {
    id,
    title: 'cfha is installed on all hosts',
    lacks: (facts) => lacks(mergeSiteAndWitnessFacts(facts)),
    commands: (facts) => commands(mergeSiteAndWitnessFacts(facts)),
  };
}

export function buildArchiveFolderGoals(context: PairContext): Goal<PairFacts>[] {
  const { archive } = context.config;
  if (archive === undefined) return [];
  const { write } = archive;
  const listOpen = (facts: PairFacts) => listNodeNames(context).filter((name) => !getMember(facts, name).canArchive);
  return [
    {
      id: 'archive/folder',
      title: `${serviceUser} can write in ${write} on both sites`,
      lacks: (facts) =>
        listOpen(facts).map((name) => `${name}: ${write} is missing, or not writable for ${serviceUser}`),
      commands: (facts) =>
        listOpen(facts).map((on) => ({
          on,
          summary: `create ${write}, if it is missing`,
          ...buildGoalCall(archiveFolderCall, { directory: write, mark: ownArchiveMarkFile }),
        })),
    },
  ];
}

/** Units that run a job once at boot. An installation enables these units, but does not start them. */
const bootJobPattern = /-check-(start|access)\./;

function listInstallationProblems(facts: PairFacts, name: string, { inputs, units, record }: Installation): string[] {
  const host = getMember(facts, name);
  const differing = [
    ...inputs.filter((file) => !isFileUpToDate(file, host)),
    ...units.filter(({ path, text }) => getOwn(host.files, path)?.sha256 !== hashText(text)),
  ];
  const isRunning = (unit: string) =>
    getOwn(host.units, unit)?.enabled === true &&
    (getOwn(host.units, unit)?.active === true || bootJobPattern.test(unit));
  const stopped = units.flatMap(({ enable }) => enable ?? []).filter((unit) => !isRunning(unit));
  if (differing.length > 0) return differing.map(({ path }) => `${path} is missing or differs`);
  return [
    ...stopped.map((unit) => `${unit} does not run or is not enabled`),
    ...(isFileUpToDate(record, host)
      ? []
      : ['the services have not been restarted since cfha or its configuration was changed']),
  ];
}

type InstallationSteps = Pick<Goal, 'id' | 'title'> & {
  /** Returns the hosts in the order of their installation. */
  readonly listHosts: (facts: PairFacts) => readonly string[];
  readonly install: (on: string, installation: Installation) => readonly Command[];
};

function buildInstalledGoal(
  context: PairContext,
  { listHosts, install, ...names }: InstallationSteps,
): Goal<PairFacts> {
  const listOpen = (facts: PairFacts) =>
    listHosts(facts).flatMap((name) => {
      const wanted = getOwn(context.installations, name);
      const problems = wanted === undefined ? [] : listInstallationProblems(facts, name, wanted);
      return wanted === undefined || problems.length === 0 ? [] : [{ name, wanted, problems }];
    });
  return {
    ...names,
    lacks: (facts) => listOpen(facts).flatMap(({ name, problems }) => problems.map((what) => `${name}: ${what}`)),
    commands: (facts) =>
      listOpen(facts).flatMap(({ name, wanted }) => [...install(name, wanted), writeFileCommand(name, wanted.record)]),
  };
}

export function buildWitnessesInstalledGoals(context: PairContext): Goal<PairFacts>[] {
  const { witnesses } = context.config;
  if (witnesses === undefined) return [];
  const goal = buildInstalledGoal(context, {
    id: 'pair/witnesses',
    title: 'each witness has its file, and runs its voting service',
    listHosts: () => witnesses.hosts,
    install: (on, { inputs }) =>
      inputs.map(({ content }) => ({
        on,
        summary: 'install the witness',
        run: [executablePath, 'sites', 'witness', 'install'],
        input: content,
      })),
  });
  return [{ ...goal, commands: (facts) => [...listVoterStarts(context, facts), ...goal.commands(facts)] }];
}

/**
 * The witnesses restart one at a time, and each installation waits until its voter listens. Meanwhile the primary needs
 * the other voters, so the stopped ones start first.
 */
function listVoterStarts({ installations }: PairContext, facts: PairFacts): Command[] {
  return (
    Object.keys(installations)
      .filter((name) => {
        const unit = getOwn(getMember(facts, name).units, voterUnitName);
        return unit?.enabled === true && !unit.active;
      })
      // The installation may be what repairs a voter, so the command does not wait for the result.
      .map((on) => ({ on, summary: 'start the voter', run: ['systemctl', 'start', '--no-block', voterUnitName] }))
  );
}

/**
 * Returns the goal that cfha's services run on both sites. The primary is installed last, because after its
 * installation it accepts clients only while the other site or the witnesses vote for it.
 */
export function buildSitesInstalledGoal(context: PairContext): Goal<PairFacts> {
  const { first, second } = context.config;
  return buildInstalledGoal(context, {
    id: 'pair/sites',
    title: 'each site has global.yaml, its packet filter and its failover service',
    listHosts: (facts) =>
      listPrimaries(facts).includes(second.host) ? [first.host, second.host] : [second.host, first.host],
    install: (on, { inputs }) => [
      ...inputs.map((file) => writeFileCommand(on, file)),
      { on, summary: 'install the packet filter and the services', run: [executablePath, 'sites', 'install'] },
    ],
  });
}
