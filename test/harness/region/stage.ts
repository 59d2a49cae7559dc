// A region on a testbed, with the functions that scenarios, benches and the demo share.
import { createHash } from 'node:crypto';
import { copyFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { executablePath } from '../../../region/inventory/paths.ts';
import { heldBuildVariable } from '../../../packaging/build-record.ts';
import { holdExecutable } from '../cache/executable.ts';
import { readCheckout } from '../cache/sources.ts';
import { root } from '../checkout.ts';
import type { ClientOptions } from '../testbed/client-process.ts';
import { dataDiskOf } from '../testbed/disks/data-disk.ts';
import { postgresVersions } from '../testbed/disks/rootfs.ts';
import { nodeFiles } from '../testbed/layout.ts';
import type { Outcome, RunOptions, RunningClient, Testbed } from '../testbed/testbed.ts';
import { openTestbed } from '../testbed/testbed.ts';
import { expect, waitUntil } from '../waiting.ts';
import { dropReplacedLines, writeRegionFile, type Kind, type RegionFile } from './region-file.ts';
import { readCrmMon, unhealthy, type Seen } from './seen.ts';

const built = join(root, 'dist/cfha');

/** For development: a saved region outlives a build, and only gets the new executable. */
export const reusesRegions = process.env['CFHA_REUSE_REGIONS'] === '1';

export type Say = (line: string) => void;

/** The states that scenarios begin from. `on-data-disks`: bootstrapped, and each node has a data disk. */
export type State = 'bare' | 'bootstrapped' | 'on-data-disks';

/** The directories of PostgreSQL on the nodes: its programs, its data, and the home of its user. */
export type Paths = Readonly<{ programs: string; data: string; home: string }>;

export type Stage = Readonly<{
  testbed: Testbed;
  paths: Paths;
  region: RegionFile;
  /** The administrator's cfha: a copy, so that a build meanwhile changes nothing. */
  cfha: string;
  nodes: readonly [string, string, ...string[]];
  say: Say;
  /** Runs a command on a node, or on the administrator's host (`admin`); its code is a result. */
  on: (node: string, argv: readonly string[], options?: RunOptions) => Promise<Outcome>;
  /** The same, for a command that has to succeed; its output. */
  must: (node: string, argv: readonly string[], options?: RunOptions) => Promise<string>;
  /** What the cluster says, asked on the first node that answers; undefined if none does. */
  look: () => Promise<Seen | undefined>;
  /** `cfha bootstrap` with more arguments, on the administrator's host. */
  bootstrap: (...more: readonly string[]) => Promise<Outcome>;
  /** Starts the client as the database's owner. */
  client: (seconds: number, more?: Pick<ClientOptions, 'addresses' | 'ca' | 'everyMs' | 'host'>) => RunningClient;
  /** The other one of two nodes; of three, the first other one. */
  otherThan: (node: string) => string;
}>;

/** What a testbed is opened for. */
export type Wanted = Kind & Readonly<{ nodes?: number; suite?: string | undefined }>;

/** Boots the testbed, keeps the state "bare" when it is new, and sets the stage on it. */
export async function openStage(name: string, say: Say, { nodes = 2, suite, ...kind }: Wanted = {}): Promise<Stage> {
  const testbed = openTestbed(name);
  await testbed.up({ nodes, say, suite });
  if (!testbed.status().saves.includes('bare')) await testbed.save('bare');
  const stage = stageOn(testbed, say, kind);
  copyFileSync(built, `${stage.cfha}.new`);
  renameSync(`${stage.cfha}.new`, stage.cfha);
  return stage;
}

export function stageOn(testbed: Testbed, say: Say, kind: Kind = {}): Stage {
  const [first, second, ...more] = testbed.nodes();
  if (first === undefined || second === undefined) throw new Error(`testbed ${testbed.name} has not two nodes`);
  const region = writeRegionFile(testbed, kind);
  const cfha = join(region.folder, 'cfha');
  const on: Stage['on'] = (node, argv, options) => testbed.exec(node, argv, options);
  const mustOn: Stage['must'] = async (node, argv, options) => {
    const { code, stdout, stderr } = await on(node, argv, options);
    if (code !== 0) throw new Error(`${node}: ${argv.join(' ')}: exit code ${code}\n${stderr}${stdout}`);
    return stdout;
  };
  return {
    testbed,
    region,
    cfha,
    say,
    on,
    must: mustOn,
    paths: findDebianPaths(postgresVersions[testbed.definition()?.suite ?? 'bookworm']),
    nodes: [first, second, ...more],
    look: () => look(testbed),
    bootstrap: (...more) => on('admin', [cfha, 'bootstrap', region.path, ...more]),
    client: (seconds, more) =>
      testbed.startClient({ seconds, passwordFile: region.passwords.cloudforms.file, ...more }),
    otherThan: (node) => testbed.nodes().find((other) => other !== node) ?? node,
  };
}

export function findDebianPaths(major: number): Paths {
  const home = '/var/lib/postgresql';
  return { programs: `/usr/lib/postgresql/${major}/bin`, data: `${home}/${major}/main`, home };
}

/** Writes another region file beside the first one. The returned stage has it as its region file. */
export function withRegionFile(stage: Stage, name: string, edited: string): Stage {
  const text = dropReplacedLines(edited);
  const path = join(stage.region.folder, name);
  writeFileSync(path, text);
  const bootstrap: Stage['bootstrap'] = (...more) => stage.on('admin', [stage.cfha, 'bootstrap', path, ...more]);
  return { ...stage, region: { ...stage.region, path, text }, bootstrap };
}

/** Runs `cfha bootstrap` with these options, and returns its output. Fails with another exit code. */
export async function expectBootstrap(stage: Stage, code: number, ...options: readonly string[]): Promise<string> {
  const { code: found, stdout, stderr } = await stage.bootstrap(...options);
  stage.say(`$ cfha bootstrap region.yaml ${options.join(' ')}\n${stdout}${stderr}`.trim());
  expect(found === code, `bootstrap ${options.join(' ')}: exit code ${String(found)}, not ${String(code)}`);
  return stdout + stderr;
}

async function look(testbed: Testbed): Promise<Seen | undefined> {
  for (const node of testbed.nodes()) {
    if (!testbed.isOn(node)) continue;
    const { code, stdout } = await testbed
      .exec(node, ['crm_mon', '-Afr', '-1'], { timeoutMs: 10_000 })
      .catch(() => ({ code: -1, stdout: '' })); // the plug may be pulled while we ask
    if (code === 0) return readCrmMon(stdout);
  }
  return undefined;
}

/** Waits for a healthy region; says what is missing if it does not come. */
export async function untilHealthy(stage: Stage, seconds: number): Promise<Seen> {
  const last: { seen: Seen | undefined } = { seen: undefined };
  const healthy = async (): Promise<Seen | undefined> => {
    last.seen = await stage.look();
    return last.seen && unhealthy(last.seen, stage.nodes.length).length === 0 ? last.seen : undefined;
  };
  return waitUntil('a healthy region', healthy, seconds).catch((error: unknown) => {
    const why = last.seen ? [...unhealthy(last.seen, stage.nodes.length), last.seen.text] : ['no node answers crm_mon'];
    throw new Error(`${String(error)}\n${why.join('\n')}`);
  });
}

/**
 * Gives the nodes a state; a bootstrapped region is up and healthy afterwards. `saves`: a later test may load a new
 * region.
 */
export async function begin(stage: Stage, state: State, { saves = true } = {}): Promise<void> {
  const start = performance.now();
  const { testbed } = stage;
  const save = saveOf(stage, state);
  if (testbed.status().saves.includes(save)) {
    await testbed.load(save);
    if (state !== 'bare') await resumeRegion(stage);
  } else {
    await testbed.load('bare');
    if (state === 'on-data-disks') await Promise.all(stage.nodes.map((node) => dataDiskOf(testbed, node).create()));
    await makeBootstrapped(stage);
    await (saves ? keepBootstrapped(stage, state) : untilHealthy(stage, 60));
  }
  stage.say(`(state ${state} after ${((performance.now() - start) / 1000).toFixed(0)} s)`);
}

/** A bootstrapped region belongs to the executable that made it and is installed in it. */
function saveOf({ cfha, region }: Stage, state: State): string {
  if (state === 'bare') return state;
  // and what differs is in its file
  const made = createHash('sha256')
    .update(reusesRegions ? '' : readFileSync(cfha))
    .update(region.text);
  return `${state}-${made.digest('hex').slice(0, 12)}`;
}

async function resumeRegion(stage: Stage): Promise<void> {
  if (reusesRegions) await Promise.all(stage.nodes.map((node) => replaceExecutable(stage, node)));
  await untilHealthy(stage, 180);
}

async function replaceExecutable({ testbed, cfha, must }: Stage, node: string): Promise<void> {
  const path = join(nodeFiles(testbed.layout, node).root, executablePath);
  copyFileSync(cfha, `${path}.new`);
  renameSync(`${path}.new`, path);
  await must(node, ['systemctl', 'try-restart', 'cfha-*.service']);
}

async function makeBootstrapped(stage: Stage): Promise<void> {
  const { code, stdout, stderr } = await stage.bootstrap();
  if (code !== 0) throw new Error(`cfha bootstrap: exit code ${code}\n${stdout}${stderr}`);
}

/** Keeps the present region as "bootstrapped": shut down in order, and up again. */
export async function keepBootstrapped(stage: Stage, state: State = 'bootstrapped'): Promise<void> {
  const seen = await untilHealthy(stage, 60);
  // the standby stops first: the last node to stop has the newest data, and leaves no PGSQL.lock
  const [primary = ''] = seen.promoted;
  for (const standby of stage.nodes.filter((node) => node !== primary))
    await stage.must(primary, ['pcs', 'cluster', 'stop', standby, '--force']);
  await stage.must(primary, ['pcs', 'cluster', 'stop', primary, '--force']);
  await stage.testbed.save(saveOf(stage, state));
  await untilHealthy(stage, 180);
}

/** Builds the executable if its sources have changed, unless this run holds one already. */
export async function ensureExecutable(): Promise<void> {
  if (process.env[heldBuildVariable] === undefined) await holdExecutable(readCheckout());
}
