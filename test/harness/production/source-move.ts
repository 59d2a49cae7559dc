// A move of the production database into a new region, by the preflight and the commands of cfha bootstrap.
import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startServerArgv } from '../../../bootstrap/server/commands.ts';
import { passwords } from '../../unit/bootstrap/pretend-hosts.ts';
import { addServer } from '../backup/servers.ts';
import { bring, expectEqual, inspect, refusal, type Source } from '../bootstrap/goals.ts';
import { contextOf, must } from '../bootstrap/server.ts';
import type { Instance } from '../postgres/instance.ts';
import { expect } from '../waiting.ts';
import { expectContent, type Content } from './content.ts';
import { runScript, startProduction, type Production } from './database.ts';
import { expectOnlyChanges } from './guard.ts';
import type { Stage } from './stage.ts';

/** `login`: the value of `postgres.source.dump` or `clone`. */
export type SourceServer = Production & Readonly<{ login: object }>;

/** Starts the production database on a loopback address, with the superuser mover. */
export async function startSource(
  stage: Stage,
  wishes: Parameters<typeof startProduction>[1] = {},
): Promise<SourceServer> {
  const address = `127.64.${randomInt(256)}.${randomInt(1, 255)}`;
  const configuration = `listen_addresses = '${address}'\n${wishes.configuration ?? ''}`;
  const server = await startProduction(stage, { ...wishes, configuration });
  await runScript(server, `CREATE ROLE mover SUPERUSER LOGIN PASSWORD '${passwords.source}'`);
  return { ...server, login: { address, port: 5432, user: 'mover', password: { file: 'unused' }, stop: false } };
}

export type Move = Readonly<{
  region: Instance;
  /** Returns the preflight's findings about the source. */
  preflight: () => Promise<readonly string[]>;
  /**
   * Runs all commands, and returns their summaries and notes. `interfere` gets each summary before the command runs.
   */
  run: (interfere?: (summary: string) => Promise<unknown>) => Promise<readonly string[]>;
  /**
   * Like `run`, and throws if a file has changed outside the region's folder and its directories in the first server's
   * tablespaces.
   */
  runGuarded: () => Promise<readonly string[]>;
  /** Returns the error of a run. */
  fail: () => Promise<string>;
  /** Ends a run before the command with this summary. */
  endBefore: (summary: RegExp) => Promise<void>;
  start: () => Promise<void>;
  /** Starts the region's instance, and compares its content. */
  expectRegion: (content: Content, except?: readonly RegExp[]) => Promise<void>;
}>;

/** What bootstrap adds to every instance. */
const ofRegion = [/\b(cloudforms|vmdb_production|replicator|cfha_health\w*)\b/];

export function makeMove(stage: Stage, source: Source): Move {
  const { folder, ...server } = addServer(stage);
  const region = { ...server, folder, data: join(folder, 'main') };
  stage.servers.push(region, { ...region, data: `${region.data}.cfha-new` });
  const to = { root: folder, port: 5432, bindir: stage.rig.programs };
  const move = { from: to, to };
  const run: Move['run'] = (interfere) => bring(move, source, async ({ summary }) => interfere?.(summary));
  const own = ['fast', 'late comer'].map((name) => join(stage.root, 's0/volumes', name, 'region-dc1'));
  const start = async (): Promise<void> => {
    writeFileSync(join(folder, 'trust.conf'), 'local all all trust\n');
    const options = [`unix_socket_directories=${folder}`, 'listen_addresses=', `hba_file=${folder}/trust.conf`];
    await must(startServerArgv(contextOf(to, { source }), region.data, options));
  };
  return {
    region,
    run,
    runGuarded: () => expectOnlyChanges(stage, [folder, ...own], run),
    fail: () => run().then(() => 'the run has succeeded', String),
    start,
    preflight: async () => [(await refusal(move, source)) ?? [], await inspect(move, source)].flat(),
    endBefore: async (last) => {
      const end = (summary: string) => (last.test(summary) ? Promise.reject(new Error('ended')) : Promise.resolve());
      expectEqual(await run(end).then(() => 'complete', String), 'Error: ended', `the run before ${last.source}`);
    },
    expectRegion: async (content, except = []) => {
      await start();
      await expectContent(region, content, [...ofRegion, ...except]);
    },
  };
}

/** Throws unless each pattern matches one of the notes. */
export function expectNotes(notes: readonly string[], wanted: readonly RegExp[]): void {
  for (const pattern of wanted)
    expect(
      notes.some((note) => pattern.test(note)),
      `no note matches ${pattern.source}:\n${notes.join('\n')}`,
    );
}
