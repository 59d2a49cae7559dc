// The production database as a region with backups, and a new region from those backups by the preflight and the
// commands of bootstrap.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildRegionContext, type RegionContext } from '../../../bootstrap/context.ts';
import { startServerArgv } from '../../../bootstrap/server/commands.ts';
import { executablePath } from '../../../region/inventory/paths.ts';
import type { Command, Goal } from '../../../bootstrap/engine/goal.ts';
import { buildInstanceInitialisedGoal } from '../../../bootstrap/database/instance-goal.ts';
import { collectArchiveFindings } from '../../../bootstrap/source/restore/preflight.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { addServer, type World } from '../backup/servers.ts';
import { contextOf, describeMessage, look, must, reach } from '../bootstrap/server.ts';
import { start, stop, type Instance } from '../postgres/instance.ts';
import { expectContent, unloggedRows, type Content } from './content.ts';
import { startSource, type SourceServer } from './source-move.ts';
import type { Stage } from './stage.ts';
import { addCredentials } from '../backup/repository.ts';

/**
 * Starts the production database with the files that it has on a node of the region dc1, whose agent's file the backups
 * lack.
 */
export async function startOriginal(
  stage: Stage,
  wishes: Parameters<typeof startSource>[1] = {},
): Promise<SourceServer> {
  const server = await startSource(stage, wishes);
  const { data, folder } = server;
  const { address } = server.login as { readonly address: string };
  await stop(server, 'fast');
  const settings = "# postgres.settings of the region file.\nwork_mem = '5MB'\ntemp_buffers = '9MB'\n";
  writeFileSync(join(data, 'cfha.conf'), `# cfha region dc1\nport = 5432\n${settings}`);
  writeFileSync(join(folder, 'agent.conf'), "primary_conninfo = 'host=/lost'\n");
  writeFileSync(join(folder, 'site.conf'), "maintenance_work_mem = '77MB'\n");
  const includes = [
    `include '${folder}/site.conf'`,
    "include_if_exists 'cfha.conf'",
    `include '${folder}/agent.conf' # added by pgsql RA`,
  ];
  appendFileSync(join(data, 'postgresql.conf'), `${includes.join('\n')}\n`);
  appendFileSync(
    join(data, 'pg_hba.conf'),
    `host replication,postgres replicator ${address}/32 scram-sha-256 # cfha\n`,
  );
  await start(server);
  return server;
}

/** `postgres`: keys of the region file. `change`: changes the parsed file. */
type RegionKeys = Readonly<{
  name?: string;
  postgres: object;
  change?: (spec: RegionContext['spec']) => RegionContext['spec'];
}>;

export type RestoredRegion = Instance &
  Readonly<{
    preflight: (keys: RegionKeys) => Promise<readonly string[]>;
    /** Runs all commands, and returns their summaries and notes. `interfere` gets each command before it runs. */
    build: (keys: RegionKeys, interfere?: (command: Command) => Promise<unknown>) => Promise<readonly string[]>;
    /** Starts the instance, which archives into the stage's archive. */
    start: (...settings: readonly string[]) => Promise<void>;
    expectContent: (content: Content, except?: readonly RegExp[]) => Promise<void>;
  }>;

/** What bootstrap adds to every instance. */
const ofRegion = /\b(cloudforms|vmdb_production|replicator|cfha_health\w*)\b/;

export function addRegion(stage: World): RestoredRegion {
  const { folder, ...server } = addServer(stage);
  const region = { ...server, folder, data: join(folder, 'main') };
  stage.servers.push(region, { ...region, data: `${region.data}.cfha-new` });
  const buildContext = ({ name = 'dc1', postgres, change = (spec) => spec }: RegionKeys): RegionContext => {
    const plain = contextOf({ root: folder, port: 5432, bindir: stage.rig.programs }, postgres);
    const [spec, executable] = [change({ ...plain.spec, region: name }), { ...plain.executable, path: stage.cfha }];
    const first = { ...plain.layout.first, routes: spec.nodes[0]?.routes ?? [] };
    return buildRegionContext({
      ...plain,
      spec,
      executable,
      passwords: addCredentials({ ...plain, spec }),
      layout: { ...plain.layout, first },
    });
  };
  const hosts: Pick<Hosts, 'run'> = { run: (_, command) => localExec({ ...command, timeoutMs: 600_000 }) };
  return {
    ...region,
    preflight: async (keys) => {
      const context = buildContext(keys);
      return (await collectArchiveFindings({ context, hosts }, await look(context))).map(describeMessage);
    },
    build: (keys, interfere) => {
      const context = buildContext(keys);
      return reach(context, [withExecutable(buildInstanceInitialisedGoal(context), stage.cfha)], interfere);
    },
    start: async (...settings) => {
      writeFileSync(join(folder, 'trust.conf'), 'local all all trust\nlocal replication all trust\n');
      const archiving = `archive_command=${stage.cfha} wal archive %p %f --directory ${stage.archive}`;
      const options = [
        `unix_socket_directories=${folder}`,
        'listen_addresses=',
        `hba_file=${folder}/trust.conf`,
        archiving,
      ];
      await must(startServerArgv(buildContext({ postgres: {} }), region.data, [...options, ...settings]));
    },
    expectContent: (content, except = []) => expectContent(region, content, [ofRegion, unloggedRows, ...except]),
  };
}

/** This host has no installed cfha. */
function withExecutable(goal: Goal, cfha: string): Goal {
  const replace = ({ run: [program, ...words], ...command }: Command): Command => ({
    ...command,
    run: [program, ...words.map((word) => word.replaceAll(executablePath, cfha))],
    ...(words.includes('restore-backup') && { input: command.input?.replace(executablePath, cfha) ?? '' }),
  });
  return { ...goal, commands: (facts) => goal.commands(facts).map(replace) };
}
