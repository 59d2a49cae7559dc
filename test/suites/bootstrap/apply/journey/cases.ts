// Plays a journey. After each step a client writes and has lost nothing, the status is true, and the plan is empty.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { findPrimary } from '../../../../harness/bootstrap/members.ts';
import {
  installApplication,
  judgeRows,
  readOrders,
  startApplication,
  worksSince,
  type Attempt,
} from '../../../../harness/outages/application.ts';
import { withDisks, type Disks } from '../../../../harness/region/disks.ts';
import { hacluster, prepareQuorumHost } from '../../../../harness/region/kinds/quorum-device.ts';
import type { Stage } from '../../../../harness/region/stage.ts';
import type { RegionCase } from '../../../../harness/suite/on-testbed.ts';
import { offerPackages } from '../../../../harness/testbed/disks/packages.ts';
import { vipAddress } from '../../../../harness/testbed/layout.ts';
import { becomesTrue } from '../../../../harness/waiting.ts';
import { createFolder } from '../../../../harness/bootstrap/folder.ts';
import { selectTwoNodes } from '../team.ts';
import { drawJourneys, type Journey } from './draw.ts';
import { listKeys, type Shape } from './shape.ts';
import type { Scene, Step } from './steps.ts';
import { judgeStatus } from './truth.ts';

/** `attempts`: those whose commits must last. `findings`: each with the step after which it has first appeared. */
type Log = Readonly<{ attempts: Attempt[]; findings: Map<string, string> }>;

const settleSeconds = 150;

async function prepareHosts(all: Stage, { repository, third }: Shape, { make, install }: Disks): Promise<void> {
  const names = [
    ...(repository ? ['pgbackrest', 'zstd'] : []),
    ...(third === 'quorum host' ? ['corosync-qdevice', 'corosync-qnetd'] : []),
  ];
  const disk = await make({ name: 'backup', size: '10G', filesystem: [] });
  for (const node of all.nodes) {
    await install(node, disk, 'backup');
    if (names.length > 0) await offerPackages(all.testbed.layout, node, { suite: 'bookworm', names });
  }
  if (third === 'quorum host') await prepareQuorumHost(all, 'db3');
}

async function buildRegion(all: Stage, shape: Shape): Promise<Scene> {
  const folder = createFolder(selectTwoNodes(all), 'traveller');
  folder.write('backup.key', randomBytes(16).toString('hex'));
  folder.write('hacluster.password', hacluster);
  folder.set(listKeys(shape));
  await folder.expectExit(0, 'bootstrap region.yaml');
  await installApplication(all, await findPrimary(all));
  return { stage: all, folder, shape };
}

/**
 * Does the work while the application writes, with the password and the CA of the scene's folder. Returns the work's
 * problems.
 */
async function withClient(
  { stage, folder, shape }: Scene,
  kept: Attempt[],
  work: (attempts: readonly Attempt[]) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const cloudforms = { file: join(folder.path, 'cloudforms.password'), secret: '' };
  const region = { ...stage.region, passwords: { ...stage.region.passwords, cloudforms } };
  const ca = shape.tls && { ca: join(folder.path, 'dc1-tls/ca.crt') };
  const { attempts, stop } = startApplication({ ...stage, region }, { addresses: [vipAddress], ...ca });
  const problems = await work(attempts).catch((error: unknown) => [String(error)]);
  await stop();
  kept.push(...attempts);
  return problems;
}

/** A finding of an earlier step is not waited for again. */
async function judgeRegion(scene: Scene, log: Log, attempts: readonly Attempt[]): Promise<readonly string[]> {
  const { stage, folder } = scene;
  let problems: readonly string[] = [];
  const isSettled = async (): Promise<boolean> => {
    const ofStatus = await judgeStatus(scene).catch((error: unknown) => [String(error)]);
    problems = [...ofStatus, ...(worksSince(attempts, 0) ? [] : ['the application does not work'])];
    if (problems.length > 0) stage.say(`not settled: ${problems.join('; ')}`);
    return problems.every((one) => log.findings.has(one));
  };
  await becomesTrue(isSettled, { seconds: settleSeconds, everyMs: 5000 });
  const status = await folder.cfha('status region.yaml --timeout 2min');
  return [
    ...problems,
    ...(status.code === 0 && /^.{101}/m.test(status.stdout) ? ['the healthy status is wider than 100 columns'] : []),
    ...judgeRows(log.attempts, await readOrders(stage, await findPrimary(stage))),
    ...((await folder.cfha('bootstrap region.yaml --check')).code === 0 ? [] : ['the plan is not empty']),
  ];
}

/** Each step is taken by another administrator, from a fresh copy of the folder. */
async function playStep(before: Scene, step: Step & Readonly<{ by: string }>, log: Log): Promise<Scene> {
  const { stage } = before;
  const shape = { ...before.shape, ...step.change?.(before.shape) };
  const scene = { stage, shape, folder: before.folder.copyFor(step.by) };
  stage.say(`== ${new Date().toISOString().slice(11, 19)} ${step.name}`);
  scene.folder.set(listKeys(shape));
  const mayLose = step.isFailure === true && shape.mode === 'async';
  const problems = [
    ...(await withClient(before, mayLose ? [] : log.attempts, () => step.play(scene).then(() => []))),
    ...(await withClient(scene, log.attempts, (attempts) => judgeRegion(scene, log, attempts))),
  ];
  for (const problem of problems) {
    stage.say(`FINDING ${problem}`);
    if (!log.findings.has(problem)) log.findings.set(problem, step.name);
  }
  return scene;
}

/** A finding does not end the journey, but a region without a primary does. */
function playJourney(all: Stage, { start, full, steps }: Journey): Promise<readonly string[]> {
  all.say(`${JSON.stringify(start)}\n${steps.map(({ name }) => name).join('; ')}`);
  return withDisks(all.testbed, async (disks) => {
    await prepareHosts(all, full, disks);
    const log: Log = { attempts: [], findings: new Map() };
    let scene = await buildRegion(all, start);
    for (const [n, step] of steps.entries()) {
      scene = await playStep(scene, { ...step, by: n % 2 === 0 ? 'alice' : 'bob' }, log);
      if (log.findings.size > 0 && (await all.look())?.promoted.length !== 1) break;
    }
    return [...log.findings].map(([problem, step]) => `${step}: ${problem}`);
  });
}

export function listJourneyCases(seed: number): readonly RegionCase[] {
  return drawJourneys(seed).map((journey, n) => ({
    name: `journey ${n + 1} of the seed, with a ${journey.full.third}`,
    level: 'full',
    from: 'bare',
    play: (all) => playJourney(all, journey),
  }));
}
