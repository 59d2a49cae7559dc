// Each command dies after each of its steps, alone or with a node, and then the primary fails. The seed chooses who
// dies, when within the step, and how the primary fails. No administrator repairs anything.
import assert from 'node:assert/strict';
import { between, chance, pick, seeded, type Random } from '../../harness/random.ts';
import { primaryOf, readCrmMon } from '../../harness/region/seen.ts';
import { untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { expectNoLoss } from '../../harness/region/writing.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { killProcessGroup, sleep } from '../../harness/testbed/processes.ts';
import { becomesTrue, waitUntil } from '../../harness/waiting.ts';
import { untilStep } from './killing.ts';
import { findRoles, keepAway, letReturn, untilWrites } from './words.ts';

type Roles = Awaited<ReturnType<typeof findRoles>>;

type Command = Readonly<{
  name: string;
  /** The words after `cfha`, for the round `n`. */
  words: (stage: Stage, roles: Roles, n: number) => readonly string[];
  /** The lines that announce a step. */
  isStep: RegExp;
  onAdministratorsHost?: true;
  /** What an administrator would do after the command has done its work, or to give it up. */
  conclude?: (stage: Stage, roles: Roles) => Promise<unknown>;
}>;

const roleStep = /^(?!\d+\. |Clients wait|Plan|warning)\S/;

const commands: readonly Command[] = [
  { name: 'switchover', words: () => ['switchover'], isStep: roleStep },
  {
    name: 'standby',
    words: (_, { primary }) => ['standby', primary],
    isStep: roleStep,
    // A command that has ended just before the kill has left the node in standby on purpose.
    conclude: (stage, { primary, standby }) => stage.on(standby, ['cfha', 'unstandby', primary, '--yes']),
  },
  { name: 'restart', words: (_, { primary }) => ['restart', primary], isStep: roleStep },
  { name: 'rejoin', words: (_, { standby }) => ['rejoin', standby, '--clone'], isStep: roleStep },
  {
    name: 'update',
    words: ({ region }) => ['update', region.path, '--command', 'sleep 2'],
    isStep: /^\[\d+\/\d+\] /,
    onAdministratorsHost: true,
    conclude: async (stage) => {
      await untilHealthy(stage, 300);
      await stage.on('admin', [stage.cfha, 'update', stage.region.path, '--back', '--yes']);
    },
  },
  {
    name: 'apply --restart',
    words: (stage, _, n) => {
      const text = stage.region.text.replace('\npostgres:\n', `$&  settings: { shared_buffers: ${130 + n}MB }\n`);
      return ['apply', withRegionFile(stage, 'restart.yaml', text).region.path, '--restart', '--verbose'];
    },
    // A line of a command appears when that command has ended.
    isStep: /^\[\d+\/\d+\] .*(settings|restart)|^ +db\d: .* \(\d+\.\d s\)$/,
    onAdministratorsHost: true,
  },
];

/** Far less than the ten minutes after which a ban expires. */
const outageSeconds = 150;

/** True if Pacemaker runs on the survivor, and its CIB permits a promotion without the dead node. */
async function canServeAlone(stage: Stage, survivor: string, dead: string): Promise<boolean> {
  const look = async () => {
    const { code, stdout } = await stage.on(survivor, ['crm_mon', '-Afr', '-1']);
    return code === 0 ? readCrmMon(stdout) : undefined;
  };
  const isGone = async () => (await look())?.online.includes(dead) !== true;
  await waitUntil(`${survivor} misses ${dead}`, isGone, 60);
  const argv = ['crm_attribute', '--quiet', `--node=${survivor}`, '--name=postgresql-data-status'];
  return /^(LATEST|STREAMING\|SYNC)$/m.test((await stage.on(survivor, argv)).stdout);
}

async function crashPrimary(stage: Stage, nodes: readonly string[]): Promise<void> {
  const kill = `test -e ${stage.paths.data}/standby.signal || kill -KILL $(head -n1 ${stage.paths.data}/postmaster.pid)`;
  // In the middle of a change there may be no primary.
  for (const node of nodes) await stage.on(node, ['sh', '-c', kill]);
}

/** The node stays away as long as the other one has every commit. */
async function surviveLostNode(stage: Stage, dead: string): Promise<void> {
  const survivor = stage.otherThan(dead);
  if (await canServeAlone(stage, survivor, dead)) {
    await untilWrites(stage, outageSeconds);
    await crashPrimary(stage, [survivor]);
    await untilWrites(stage, outageSeconds);
    await letReturn(stage, dead);
  } else {
    stage.say(`     only ${dead} has every commit, so it returns`);
    await becomesTrue(() => stage.testbed.isOn(dead), { seconds: 20 });
    await letReturn(stage, dead);
    await untilWrites(stage, outageSeconds);
    await crashPrimary(stage, stage.nodes);
  }
}

async function failPrimary(stage: Stage, random: Random): Promise<void> {
  const seen = await stage.look();
  const primary = seen && primaryOf(seen);
  if (primary === undefined || chance(random, 0.6)) return crashPrimary(stage, stage.nodes);
  stage.say(`     ${primary} loses its power`);
  await stage.testbed.power('off', primary);
  // A node whose cluster an update has stopped fences nothing, so the power returns by itself.
  if (!(await becomesTrue(() => stage.testbed.isOn(primary), { seconds: 25 })))
    await stage.testbed.power('on', primary);
}

type Round = Readonly<{ command: Command; n: number; random: Random; losesNode: boolean }>;

/** Returns the step at which the command has died; undefined if it has fewer steps. `node` runs it, or dies with it. */
async function startAndKill(stage: Stage, round: Round, roles: Roles, node: string): Promise<string | undefined> {
  const { command, n, random, losesNode } = round;
  const [host, cfha] = command.onAdministratorsHost ? ['admin', stage.cfha] : [node, 'cfha'];
  const words = command.words(stage, roles, n);
  const child = stage.testbed.start(host, ['sh', '-c', 'exec "$@" 2>&1', 'sh', cfha, ...words, '--yes'], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
  });
  const step = await untilStep(child, n, command.isStep);
  if (step === undefined) return undefined;
  await sleep(between(random, 0, 600));
  if (losesNode) await stage.testbed.power('off', node);
  else if (host !== 'admin') await stage.on(host, ['pkill', '-KILL', '-f', `^cfha ${words.join(' ')}`]);
  await killProcessGroup(child);
  stage.say(`     ${losesNode ? node : `the command on ${host}`} dies (primary ${roles.primary}) at: ${step}`);
  return step;
}

/** Returns false if the command has fewer steps. */
async function playRound(stage: Stage, round: Round): Promise<boolean> {
  const { command, random, losesNode } = round;
  const roles = await findRoles(stage);
  const node = pick(random, stage.nodes);
  if (losesNode) await keepAway(stage, node);
  const step = await startAndKill(stage, round, roles, node);
  if (step === undefined) await letReturn(stage, node);
  else await (losesNode ? surviveLostNode(stage, node) : failPrimary(stage, random));
  await untilWrites(stage, outageSeconds);
  await command.conclude?.(stage, roles);
  return step !== undefined;
}

async function expectNoMarks(stage: Stage): Promise<void> {
  const findMarks = () =>
    shell(stage, stage.nodes[0], `cibadmin --query | grep -oE '"cfha-([a-z-]+-by|switchover|rejoin)"' || :`);
  await becomesTrue(async () => (await findMarks()) === '', { seconds: 30, everyMs: 1000 });
  assert.equal(await findMarks(), '');
}

export const deathCases = commands.map((command): RegionCase => ({
  name: `deaths: ${command.name} dies at each step, and clients write again after the primary has failed`,
  level: 'full',
  play: async (stage, { seed }) => {
    const random = seeded(seed);
    let [n, hasStep] = [0, true];
    while (hasStep) {
      const round = { command, n: (n += 1), random, losesNode: (n + seed) % 2 === 0 };
      await expectNoLoss(stage, `step ${n}`, async () => (hasStep = await playRound(stage, round)));
      await untilHealthy(stage, 300);
      await expectNoMarks(stage);
    }
    assert.ok(n > 2, `only ${n - 1} steps were found`);
  },
}));

export const lostSuccessorCases = ['switchover', 'standby'].map((name): RegionCase => ({
  name: `the standby is lost with its ${name} while the primary shuts down, and the primary serves again`,
  level: 'release',
  play: async (stage) => {
    const { primary, standby } = await findRoles(stage);
    await keepAway(stage, standby);
    await expectNoLoss(stage, name, async () => {
      // The shutdown waits for the stopped sender, so the standby cannot be promoted in time.
      const hold = `until grep -qs stopping ${stage.paths.data}/postmaster.pid; do sleep 0.01; done`;
      const holding = shell(stage, primary, `s=$(pgrep -f 'postgres: [w]alsender'); ${hold}; kill -STOP $s || :`);
      await stage.must(standby, ['systemd-run', 'cfha', name, ...(name === 'standby' ? [primary] : []), '--yes']);
      await holding;
      await stage.testbed.power('off', standby);
      await stage.on(primary, ['pkill', '-CONT', '-f', 'postgres: walsender']);
      await untilWrites(stage, outageSeconds);
      await letReturn(stage, standby);
    });
    await untilHealthy(stage, 300);
    await expectNoMarks(stage);
  },
}));
