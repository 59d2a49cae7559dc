// The goals of `cfha upgrade-cfha` on one host of a pair. None changes global.yaml, or touches PostgreSQL.
import { isFileUpToDate, writeFileCommand } from '../../../bootstrap/engine/requirements.ts';
import { executablePath } from '../../../region/inventory/paths.ts';
import type { Command, Goal } from '../../../bootstrap/engine/goal.ts';
import { buildExecutableInstalledGoal } from '../../../bootstrap/hosts/goals.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { siteStatusUnitName } from '../../../lib/pair/site-record.ts';
import { buildInstallationRecord, listWitnessNodes, type PairContext } from '../../bootstrap/context.ts';
import { getMember, listPrimaries, mergeSiteAndWitnessFacts, type PairFacts } from '../../bootstrap/facts.ts';
import { listJobUpgradeGoals } from '../../bootstrap/job-goals.ts';
import { witnessFile } from '../../paths.ts';
import { listProtectionGaps, type ReportedSite } from '../protection.ts';

export const listReportedSites = (facts: PairFacts): readonly ReportedSite[] =>
  Object.keys(facts.hosts).map((host) => ({ host, status: getMember(facts, host).status }));

/** In this order the primary keeps its lease, even if the voters of two releases reject each other. */
export function listHostsInUpgradeOrder(facts: PairFacts): readonly string[] {
  const isPrimary = (host: string): number => Number(listPrimaries(facts).includes(host));
  return [...Object.keys(facts.hosts).toSorted((a, b) => isPrimary(a) - isPrimary(b)), ...Object.keys(facts.witnesses)];
}

export function listHostUpgradeGoals(context: PairContext, first: PairFacts, host: string): readonly Goal<PairFacts>[] {
  const all = [...context.spec.nodes, ...listWitnessNodes(context.spec)];
  const alone = { ...context, spec: { ...context.spec, nodes: all.filter(({ name }) => name === host) } };
  const { lacks, commands } = buildExecutableInstalledGoal(alone);
  return [
    {
      id: `${host}/executable`,
      title: `${host}: cfha is installed`,
      lacks: (facts) => lacks(mergeSiteAndWitnessFacts(facts)),
      commands: (facts) => commands(mergeSiteAndWitnessFacts(facts)),
    },
    buildServicesGoal(context, first, host),
    ...(Object.hasOwn(first.hosts, host) ? listJobUpgradeGoals(alone, getMember(first, host)) : []).map((goal) => ({
      ...goal,
      id: goal.id.replace('nodes', host),
      title: `${host}: ${goal.title}`,
    })),
    {
      id: `${host}/protected`,
      title: `${host}: the standby streams, and all voters answer`,
      withinSeconds: 120,
      lacks: (facts) => listProtectionGaps(listReportedSites(facts)),
      commands: () => [],
    },
  ];
}

/** The record names the files that the host has, so bootstrap still finds a change of the sites file afterwards. */
function buildServicesGoal(context: PairContext, first: PairFacts, host: string): Goal<PairFacts> {
  const { inputs = [] } = getOwn(context.installations, host) ?? {};
  const present = inputs.map(({ path }) => ({ sha256: getOwn(getMember(first, host).files, path)?.sha256 ?? '' }));
  const record = buildInstallationRecord([context.executable, ...present]);
  const install = Object.hasOwn(first.hosts, host) ? listSiteCommands(host) : [reinstallWitnessCommand(host)];
  return {
    id: `${host}/services`,
    title: `${host}: the services of the pair run this cfha`,
    lacks: (facts) =>
      isFileUpToDate(record, getMember(facts, host)) ? [] : [`${host}: the services run another cfha`],
    commands: () => [...install, writeFileCommand(host, record)],
  };
}

const listSiteCommands = (on: string): readonly Command[] => [
  { on, summary: 'install and restart the services', run: [executablePath, 'sites', 'install'] },
  // systemctl skips a pattern that matches no unit.
  {
    on,
    summary: 'restart the health endpoint, if it runs',
    run: ['systemctl', 'try-restart', `${siteStatusUnitName}*`, 'cfha-serve.service*'],
  },
];

const reinstallWitnessCommand = (on: string): Command => ({
  on,
  summary: 'install and restart the witness',
  run: [executablePath, 'sites', 'witness', 'install'],
  inputFrom: { on, run: ['cat', witnessFile] },
});
