// The columns of the matrix. Each step of a chain begins where the one before has ended.
import { buildByHand } from '../migration/by-hand.ts';
import { back, forth } from '../migration/drill.ts';
import { installPackage } from '../packages/package-tool.ts';
import type { Packages } from '../packages/packages.ts';
import { untilPrimary } from '../region/kinds/jobs.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../region/stage.ts';
import { waitForNextPromotion, waitForPower } from '../region/until.ts';
import { killPostmaster, shell, sql } from '../region/words.ts';
import { whileWriting } from '../region/writing.ts';
import { expect } from '../waiting.ts';
import { feedGlobalDatabase } from './feed.ts';
import type { Platform } from './platforms.ts';

export type Context = Readonly<{ platform: Platform; buildPackages: () => Packages }>;

/** `play` returns a text to print, if it has one. */
export type Step = Readonly<{
  name: string;
  isInGate?: true;
  play: (stage: Stage, context: Context) => Promise<string> | Promise<void>;
}>;

const versionsScript = `pacemakerd --version | sed -n '1s/.* //p'; pcs --version`;

/** Returns the versions of PostgreSQL, Pacemaker and pcs. */
async function bootstrapRegion(stage: Stage, { platform }: Context): Promise<string> {
  await platform.beginBare(stage);
  await stage.must('admin', [stage.cfha, 'bootstrap', stage.region.path]);
  await platform.completeInstallation(stage);
  await expectBootstrap(stage, 0, '--check');
  const primary = await untilPrimary(stage);
  const names = await sql(stage, primary, 'show synchronous_standby_names');
  expect(stage.nodes.length === 2 ? names.trim() !== '' : names.startsWith('ANY 2 '), `commits wait for ${names}`);
  const postgres = Number.parseInt(await sql(stage, primary, 'show server_version'));
  return [postgres, ...(await shell(stage, primary, versionsScript)).trim().split('\n')].join(', ');
}

/** The limit of the gap is long, because all nodes share the processors of this machine. */
async function verifyRegion(stage: Stage): Promise<void> {
  for (const options of [['--static'], ['--only', 'replication,switchover', '--max-gap', '60s', '--yes']])
    stage.say(await stage.must('admin', [stage.cfha, 'verify', stage.region.path, ...options]));
}

/**
 * Returns the longest gap of the client. The region must be healthy again without an administrator, and no row may be
 * lost.
 */
async function replacePrimary(stage: Stage, remove: (primary: string) => Promise<unknown>): Promise<string> {
  const primary = await untilPrimary(stage);
  const { longestGap } = await whileWriting(stage, `loss of ${primary}`, async () => {
    await waitForNextPromotion(stage, () => remove(primary).then(() => undefined), 300);
    await waitForPower(stage);
    await untilHealthy(stage, 400);
  });
  return `${longestGap.toFixed(1)} s`;
}

/** Five nodes lose a standby at the same time. */
async function cutPower(stage: Stage, primary: string): Promise<void> {
  const victims = stage.nodes.length === 5 ? [primary, stage.otherThan(primary)] : [primary];
  await Promise.all(victims.map((node) => stage.testbed.power('off', node)));
}

async function switchOver(stage: Stage, primary: string): Promise<void> {
  await stage.must(primary, ['cfha', 'switchover', '--to', stage.otherThan(primary), '--yes']);
}

/** The former primaries of the steps before have rejoined by themselves. This step replaces the data of a standby. */
async function cloneStandby(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const standby = stage.otherThan(primary);
  const readInode = () => shell(stage, standby, `stat -c %i,%W ${stage.paths.data}/PG_VERSION`);
  const before = await readInode();
  await whileWriting(stage, `clone of ${standby}`, () =>
    shell(stage, primary, `cfha rejoin ${standby} --clone --accept-loss --yes`),
  );
  expect((await readInode()) !== before, `${standby} has its former data directory`);
}

/** Builds a region with upstream's agent, installs the package of cfha, and migrates in both directions. */
async function migrateRegion(stage: Stage, { platform, buildPackages }: Context): Promise<void> {
  await platform.beginBare(stage);
  await platform.installServer(stage);
  await platform.completeInstallation(stage);
  await buildByHand(stage);
  for (const node of stage.nodes) await installPackage(stage, node, { tool: platform.tool, packages: buildPackages() });
  for (const step of [forth, back]) await step.play(stage);
}

export const regionSteps: readonly Step[] = [
  { name: 'bootstrap', isInGate: true, play: bootstrapRegion },
  { name: 'plug', isInGate: true, play: (stage) => replacePrimary(stage, (primary) => cutPower(stage, primary)) },
  {
    name: 'switchover',
    isInGate: true,
    play: (stage) => replacePrimary(stage, (primary) => switchOver(stage, primary)),
  },
  { name: 'rejoin', isInGate: true, play: cloneStandby },
  { name: 'verify', play: verifyRegion },
  { name: 'kill', play: (stage) => replacePrimary(stage, (primary) => killPostmaster(stage, primary)) },
];

/**
 * Returns the chains for a number of nodes, with the platform's own steps. Feeds and migrations are played with two
 * nodes only.
 */
export function listChains(nodes: number, own: readonly Step[]): readonly (readonly Step[])[] {
  const steps = [...regionSteps, ...own];
  if (nodes > 2) return [steps];
  return [[...steps, { name: 'feed', play: feedGlobalDatabase }], [{ name: 'migrate', play: migrateRegion }]];
}
