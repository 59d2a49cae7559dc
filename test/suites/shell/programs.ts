// Every shell program that runs on a node: scripts that a shell reads, and those in the arguments of bootstrap's commands.
import { reachGoals } from '../../../bootstrap/apply/goal-loop.ts';
import { authorityPrograms } from '../../../bootstrap/certificates/authority.ts';
import { firewallPrograms, formatFirewallScript } from '../../../bootstrap/files/firewall.ts';
import { sbdPrograms } from '../../../bootstrap/files/sbd.ts';
import { checkUpgradableProgram } from '../../../bootstrap/files/source/upgrade/copy.ts';
import { upgradePrograms } from '../../../bootstrap/files/source/upgrade/programs.ts';
import { deriveNodeStorage, formatStorageScript } from '../../../bootstrap/files/storage.ts';
import { holdLockScript } from '../../../bootstrap/hosts/nodes-lock.ts';
import { measureArchiveSpaceProgram, formatCapacityScript } from '../../../bootstrap/inventory/capacity.ts';
import { installScripts } from '../../../bootstrap/inventory/packages.ts';
import { formatSurveyScript } from '../../../bootstrap/inventory/survey.ts';
import { installedExecutableScript, tryExecutableScript } from '../../../bootstrap/look/installed-executable.ts';
import { formatHostFactsScript } from '../../../bootstrap/look/look-script.ts';
import { formatProbeScript } from '../../../bootstrap/look/probe.ts';
import { serviceUserPrograms, formatSettingTest } from '../../../bootstrap/look/setting-test.ts';
import {
  formatSourceSupportScript,
  formatSourceScript,
  sourcePrograms,
} from '../../../bootstrap/look/source-script.ts';
import {
  formatPlacementScript,
  formatPlacesScript,
  placementPrograms,
} from '../../../bootstrap/look/source/placement-script.ts';
import type { Command } from '../../../bootstrap/plan/goal.ts';
import { buildCopyCommands } from '../../../bootstrap/plan/goals/data/source-copies.ts';
import { listGoals } from '../../../bootstrap/plan/plan.ts';
import { procedureFileScripts } from '../../../bootstrap/procedure/record.ts';
import { inspectBackupsCommand } from '../../../bootstrap/restore/inspection.ts';
import { confinedProgramScripts } from '../../../lib/jobs/confined-program.ts';
import { publishScript } from '../../../lib/jobs/job.ts';
import { cloneScripts, rewindScripts } from '../../../lib/postgres/data/clone-script.ts';
import { requireUnusedScript } from '../../../lib/postgres/data/crash-recovery.ts';
import { layoutScript } from '../../../lib/postgres/data/layout-script.ts';
import { swapScripts } from '../../../lib/postgres/data/swap.ts';
import { confinementScript } from '../../../lib/postgres/second-server/confinement.ts';
import { archiveScripts } from '../../../lib/postgres/wal/unarchived.ts';
import { buildHistoryScript } from '../../../operate/history/node-script.ts';
import { formatMemberScript } from '../../../sites/bootstrap/look.ts';
import { listPairGoals } from '../../../sites/bootstrap/plan.ts';
import { pairSchema } from '../../../sites/config/schema.ts';
import { upgradeScripts } from '../../../update/major.ts';
import { clientScript, replayScript } from '../../../update/region.ts';
import { directoryScripts } from '../../../update/replacement.ts';
import { restoreScripts } from '../../../update/restore.ts';
import { roomScripts } from '../../../update/room.ts';
import { upgradeDataScripts } from '../../../update/upgrade-data.ts';
import { createBundleScript } from '../../../verify/bundle/node-script.ts';
import { siteInventoryScript, createSiteScript } from '../../../verify/sites/site-script.ts';
import {
  createNodeScript,
  createWalRestoreTestScript,
  createTablespacesScript,
} from '../../../verify/static/node-script.ts';
import { inIpv6 } from '../../unit/bootstrap/pretend-addresses.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../../unit/bootstrap/pretend-hosts.ts';
import { aPairContext, bareFacts } from '../../unit/sites/bootstrap/pretend-pair.ts';
import { facts } from '../../unit/verify/pretend-nodes.ts';

/** By name. */
export type Programs = Readonly<Record<string, string>>;

const mount = { from: 'filer:/vol/wal' };
const everything = {
  nodes: aFile.nodes.map((node) => ({ ...node, routes: [{ to: '10.19.8.0/21', via: '10.18.11.1' }] })),
  storage: { device: '/dev/sdb', lvm: { group: 'vg_data', volume: 'pgsql' } },
  firewall: { program: 'nftables' },
};
const archive = { directory: '/srv/wal', mount };
const clone = { address: '10.77.0.9', user: 'copier', password: { file: 'copier.password' } };
const upgrade = { data: '/srv/old' };
const sources = [{ in_place: true }, { tar: '/root/backup.tar' }, { clone }, { dump: clone }, { dump_file: '/root/app.dump' }, { upgrade }] as const; // prettier-ignore

const specs = [
  aSpec({ ...everything, postgres: { ...aFile.postgres, archive, log: { rotate: 'logrotate', keep: 30 } } }),
  aSpec({ fencing: { sbd: { disks: ['/dev/vdb'] } } }),
  ...sources.map((source) => aSpec({ postgres: { ...aFile.postgres, source } })),
];

function scriptsOf(spec: (typeof specs)[number], index: number): Programs {
  const context = aContext(spec);
  const storage = deriveNodeStorage(spec, context.layout, 'db1');
  return {
    [`look-${index}`]: formatHostFactsScript(spec, context.layout, { name: 'db1' }),
    [`probe-${index}`]: formatProbeScript(context),
    [`settings-${index}`]: formatSettingTest(context),
    capacity: formatCapacityScript(spec),
    source: formatSourceScript(context),
    placement: formatPlacementScript(context),
    places: formatPlacesScript(context, ['/srv/fast']),
    requirements: formatSourceSupportScript(context, ['pg_trgm']),
    ...(storage === undefined ? {} : { storage: formatStorageScript(storage) }),
  };
}

/** The pretended hosts have no shared disk. `sbdPrograms` has the program of those commands. */
const pretendedSpecs = specs.filter(({ fencing }) => fencing.sbd === undefined);

/** The commands that make a region of bare hosts. */
async function commandsOf(spec: (typeof specs)[number]): Promise<readonly Command[]> {
  const context = aContext(spec);
  const commands: Command[] = [];
  const hosts = new PretendHosts(context);
  for (const host of Object.values(hosts.hosts)) host.storage = { state: 'blank' };
  const first = hosts.host('db1');
  if (spec.postgres.source?.in_place === true) first.data = { state: 'foreign', version: 15, was: 'shut down' };
  first.labels = { '/data': { wanted: 'default_t' } };
  const { act } = hosts;
  hosts.act = (command) => {
    commands.push(command);
    return act(command);
  };
  const { ended } = await reachGoals(listGoals(context), hosts.facts, hosts);
  if (ended !== 'done') throw new Error(`the pretended region was not made: ${ended}`);
  return commands;
}

/** Programs in the arguments of a command: what follows `sh -c`, and what is handed on to another shell. */
function within({ run }: Command): Programs {
  const shell = run.findIndex((word, at) => word === 'sh' && /^-e?u?c$/.test(run[at + 1] ?? ''));
  if (shell < 0) return {};
  const [text = '', name = '', ...words] = run.slice(shell + 2);
  const more = words.filter((word) => /\n|"\$@"/.test(word) && !/^(import|SELECT|COPY|DO|with) /.test(word));
  return Object.fromEntries([text, ...more].map((program, at) => [at === 0 ? name : `${name}-${at}`, program]));
}

const pair = pairSchema.parse({
  first: { host: 'db1', address: '10.77.0.11' },
  second: { host: 'db2', address: '10.77.0.12' },
  database: { name: 'vmdb', user: 'app', passfile: '/no/such/pgpass' },
  postgres: { programs: '/no/such/bin', data: '/no/such/data', service: 'postgresql@15-main' },
});

function verifyScripts(): Programs {
  const { cib } = facts();
  return {
    node: createNodeScript(cib),
    'restore-wal': createWalRestoreTestScript(cib, 'cp /archive/%f "%p"', '000000010000000000000003'),
    tablespaces: createTablespacesScript(cib, ['/srv/one']),
    site: createSiteScript(pair, 'first'),
    'as-it-is': siteInventoryScript,
    history: buildHistoryScript(0),
    report: createBundleScript(cib, { now: { sinceMs: 0, untilMs: 1000 } }),
  };
}

function backupSourceScripts(): readonly Programs[] {
  const context = aContext(aSpec({ postgres: { ...aFile.postgres, archive, source: { backup: true } }, backup: {} }));
  const source = { place: { tool: 'cfha', name: '/srv/wal' }, to: 'latest', options: [] } as const;
  const { discard, fill } = buildCopyCommands(context);
  const inspection = { on: 'db1', summary: '', run: inspectBackupsCommand(context, source).argv };
  return [...discard, ...fill, inspection].map(within);
}

function pairScripts(): readonly Programs[] {
  const context = aPairContext();
  const commands = listPairGoals(context).flatMap((goal) => goal.commands(bareFacts(context)));
  const looks = {
    'look-site': formatMemberScript(context, 'db1'),
    'look-witness': formatMemberScript(context, '10.77.0.13'),
  };
  return [looks, ...commands.map(within)];
}

/** Returns all programs. */
export async function shellPrograms(): Promise<Programs> {
  const commands = (await Promise.all(pretendedSpecs.map(commandsOf))).flat();
  const firewall = aSpec({ firewall: { program: 'nftables' }, vip: { ...aFile.vip, more: [inIpv6.vip] } });
  const programs = Object.keys(firewallPrograms) as (keyof typeof firewallPrograms)[];
  const fire = programs.map((program) => [`firewall-${program}`, formatFirewallScript(firewall, program)]);
  const all: readonly Programs[] = [
    ...pairScripts(),
    ...backupSourceScripts(),
    ...specs.map(scriptsOf),
    ...commands.map(within),
    Object.fromEntries(fire) as Programs,
    {
      survey: formatSurveyScript(['sh', 'pcs'], ['fence_vmware_soap']),
      room: measureArchiveSpaceProgram,
      lock: holdLockScript,
      installed: installedExecutableScript,
      trial: tryExecutableScript,
      publish: publishScript,
      confinement: confinementScript,
      ...confinedProgramScripts,
      ...installScripts,
    },
    verifyScripts(),
    { ...procedureFileScripts, ...directoryScripts, ...upgradeScripts, client: clientScript, replay: replayScript },
    Object.fromEntries(
      Object.entries({
        ...upgradePrograms,
        ...upgradeDataScripts,
        ...roomScripts,
        ...restoreScripts,
        able: checkUpgradableProgram,
      }).map(([name, text]) => [`upgrade-${name}`, text]),
    ),
    Object.fromEntries(
      Object.entries({ ...swapScripts, layout: layoutScript }).map(([name, text]) => [`data-${name}`, text]),
    ),
    ...Object.entries({ clone: cloneScripts, rewind: rewindScripts, archive: archiveScripts }).map(([group, scripts]) =>
      Object.fromEntries(Object.entries(scripts).map(([name, text]) => [`data-${group}-${name}`, text])),
    ),
    { 'data-unused': requireUnusedScript },
    serviceUserPrograms,
    sourcePrograms,
    placementPrograms,
    authorityPrograms,
    sbdPrograms,
  ];
  return Object.assign({}, ...all) as Programs;
}
