// The test cases of cfha verify: healthy regions, planted faults and interrupted drills.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { smallDisk } from '../../harness/endings/disk.ts';
import { primaryOf } from '../../harness/region/seen.ts';
import { expectPlanOnHosts } from '../../harness/region/node-contents.ts';
import { begin, untilHealthy, type Stage } from '../../harness/region/stage.ts';
import { expectPassed, verify } from '../../harness/region/verify.ts';
import { pcs, sql } from '../../harness/region/words.ts';
import type { Case } from '../../harness/suite/case.ts';
import { adminAddress } from '../../harness/testbed/layout.ts';
import { exitCode } from '../../harness/testbed/processes.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { archiveSomething, faults, type Pair, type PlantedFault } from './faults.ts';
import { limitTime } from '../../harness/suite/time-limits.ts';

/** Loads the region again if it is not healthy. */
async function healthyPair(stage: Stage): Promise<Pair> {
  const isHealthy = await untilHealthy(stage, 20).then(
    () => true,
    () => false,
  );
  if (!isHealthy) await begin(stage, 'bootstrapped');
  const seen = await stage.look();
  const primary = (seen && primaryOf(seen)) ?? '';
  return { primary, standby: stage.otherThan(primary) };
}

export const someDrills: readonly Case<Stage>[] = [
  {
    name: 'every check holds on a region of cfha bootstrap',
    level: 'full',
    play: async (stage) => {
      await healthyPair(stage);
      expectPassed(await verify(stage, '--static'));
    },
  },
  {
    name: 'on a node without the region file, all checks but DRIFT run, and drills are refused',
    level: 'full',
    play: async (stage) => {
      const { primary } = await healthyPair(stage);
      const { code, stdout } = await stage.on(primary, ['cfha', 'verify', '--static', '--all']);
      expect(code === 0 && stdout.includes('ok   nodes_fenceable'), `exit code ${code}\n${stdout}`);
      expect(/^\?    no_drift/m.test(stdout), 'the region is compared without a region file');
      const drilled = await stage.on(primary, ['cfha', 'verify', '--yes']);
      expect(drilled.code === 2, `drills without a region file: exit code ${drilled.code}`);
    },
  },
  {
    name: 'the drill switchover leaves the region unchanged',
    level: 'release',
    covers: ['verify --yes', 'verify --plan'],
    play: async (stage) => {
      await healthyPair(stage);
      const argv = [stage.cfha, 'verify', stage.region.path, '--only', 'switchover', '--plan', '--yes'];
      await expectPlanOnHosts(stage, /switchover: breaks/, () => stage.must('admin', argv));
      expectPassed(await verify(stage, '--yes', '--only', 'replication,switchover', '--max-gap', '300s'));
    },
  },
  {
    name: 'no drill is played without a confirmation',
    level: 'full',
    play: async (stage) => {
      await healthyPair(stage);
      const { code, drills } = await verify(stage, '--only', 'crash');
      expect(code === 2 && drills.length === 0, `exit code ${code}, ${JSON.stringify(drills)}`);
    },
  },
];

export const everyDrill: readonly Case<Stage>[] = [
  {
    name: 'every drill holds, and the region is unchanged',
    level: 'full',
    play: async (stage) => {
      await begin(stage, 'bootstrapped');
      const start = performance.now();
      const verified = await verify(
        stage,
        '--yes',
        '--html',
        `${stage.region.folder}/report.html`,
        '--junit',
        `${stage.region.folder}/report.xml`,
      );
      stage.say(verified.said);
      expectPassed(verified);
      const minutes = (performance.now() - start) / 60_000;
      expect(minutes <= limitTime(20), `it took ${minutes.toFixed(1)} minutes`);
    },
  },
];

const archiveProgram = '/usr/local/lib/archive.py';
const archivePort = 8088;

/**
 * Both nodes archive to the administrator's host. At the end it always stops the archive server and loads the region
 * again.
 */
async function withSharedArchive(stage: Stage, play: () => Promise<void>): Promise<void> {
  const program = readFileSync(join(import.meta.dirname, 'archive.py'), 'utf8');
  const folder = mkdtempSync(join(stage.region.folder, 'archive-'));
  const server = stage.testbed.start('admin', ['python3', '-c', program, 'serve', folder, String(archivePort)], {
    stdio: 'ignore',
  });
  const client = (turn: string) =>
    `python3 ${archiveProgram} ${turn.replace(' ', ` http://${adminAddress}:${archivePort} `)}`;
  try {
    for (const node of stage.nodes) {
      await stage.must(node, ['sh', '-euc', `cat >${archiveProgram}`], { input: program });
      await sql(stage, node, 'alter system set archive_mode = on');
      await sql(stage, node, `alter system set archive_command = '${client('put %p %f')}'`);
    }
    await stage.must(stage.nodes[0], [
      'sh',
      '-euc',
      `pcs resource disable postgresql-clone --wait=90; pcs resource update postgresql restore_command='${client('get %f %p')}'; pcs resource enable postgresql-clone --wait=90`,
    ]);
    await untilHealthy(stage, 120);
    await play();
  } finally {
    server.kill();
    rmSync(folder, { recursive: true });
    await begin(stage, 'bootstrapped');
  }
}

/** Moves the WAL of both nodes to separate disks. */
async function withSmallDisks(stage: Stage, play: () => Promise<void>): Promise<void> {
  const [node] = stage.nodes;
  try {
    await pcs(stage, node, 'cluster', 'stop', '--all');
    for (const each of stage.nodes) await smallDisk(stage, each);
    await pcs(stage, node, 'cluster', 'start', '--all');
    await untilHealthy(stage, 120);
    await play();
  } finally {
    await begin(stage, 'bootstrapped');
  }
}

/** Ignores the checks: DISK_NEARLY_FULL warns of the small disk for the WAL. */
const expectDrillHeld = async (stage: Stage, name: string): Promise<void> => {
  const verified = await verify(stage, '--yes', '--only', name);
  stage.say(verified.said);
  expect(verified.drills[0]?.verdict === 'held', JSON.stringify(verified.drills));
  expect(verified.changed?.length === 0, `the region has changed: ${String(verified.changed)}`);
};

/** Drills that are refused on the usual region, or that meet their rare case there only by chance. */
export const particularDrills: readonly Case<Stage>[] = [
  {
    name: 'the drill archive holds with a shared WAL archive',
    level: 'full',
    play: async (stage) => {
      await begin(stage, 'bootstrapped');
      await withSharedArchive(stage, () => expectDrillHeld(stage, 'archive'));
    },
  },
  {
    name: 'the drill disk holds with a separate disk for the WAL',
    level: 'full',
    play: async (stage) => {
      await begin(stage, 'bootstrapped');
      await withSmallDisks(stage, () => expectDrillHeld(stage, 'disk'));
    },
  },
  {
    name: 'the drill vip holds if Pacemaker restores the address at once',
    level: 'full',
    play: async (stage) => {
      const { primary } = await healthyPair(stage);
      try {
        await pcs(stage, primary, 'resource', 'update', 'pgvip', 'op', 'monitor', 'interval=100ms', 'timeout=60s');
        await expectDrillHeld(stage, 'vip');
      } finally {
        await begin(stage, 'bootstrapped');
      }
    },
  },
];

async function expectFound(stage: Stage, { found: by, name }: PlantedFault): Promise<void> {
  return 'check' in by ? foundByCheck(stage, by.check, name) : foundByDrill(stage, by, name);
}

async function foundByCheck(stage: Stage, check: string, name: string): Promise<void> {
  const { broken, code } = await verify(stage, '--static');
  expect(broken.includes(check) && code === 1, `${name}: found was ${broken.join(', ') || 'nothing'}`);
}

async function foundByDrill(stage: Stage, by: { drill: string; says: RegExp }, name: string): Promise<void> {
  const { drills, code } = await verify(stage, '--yes', '--only', by.drill);
  const drill = drills.find((one) => one.name === by.drill);
  const says = drill?.because.join('\n') ?? '';
  expect(code === 1 && drill?.verdict === 'broken' && by.says.test(says), `${name}: ${JSON.stringify(drill)}`);
}

export const plantedCases: readonly Case<Stage>[] = faults.map((fault) => ({
  name: `planted: ${fault.name}`,
  level: 'full',
  play: async (stage) => {
    const pair = await healthyPair(stage);
    await fault.plant(stage, pair);
    try {
      if ('check' in fault.found && fault.found.check === 'ARCHIVE_UNREADABLE') {
        await untilHealthy(stage, 120);
        const seen = await stage.look();
        await stage.must((seen && primaryOf(seen)) ?? '', ['sh', '-c', archiveSomething]);
      }
      await expectFound(stage, fault);
    } finally {
      // A drill may have exchanged the roles: they are read again from a healthy region.
      if (fault.remove === undefined) await begin(stage, 'bootstrapped');
      else await fault.remove(stage, 'drill' in fault.found ? await healthyPair(stage) : pair);
    }
  },
}));

/** Prints the traces that a drill must not leave. */
const traces = `nft list ruleset | grep cfha; ip route show | grep unreachable; ls /var/lib/cfha/verify 2>/dev/null; cibadmin -Q | grep -o 'name="standby" value="on"'; true`;

async function expectNoTrace(stage: Stage): Promise<void> {
  for (const node of stage.nodes) {
    const { stdout } = await stage.on(node, ['sh', '-c', traces]);
    expect(stdout.trim() === '', `${node}: traces of a drill: ${stdout}`);
  }
}

/** Sends the signal at a random moment. After SIGKILL, another run undoes the drill. */
function interruptedCase(drill: string, signal: 'SIGINT' | 'SIGKILL'): Case<Stage> {
  return {
    name: `interrupted: ${drill}, ${signal} at a random moment`,
    level: 'full',
    play: async (stage) => {
      await healthyPair(stage);
      const child = stage.testbed.start('admin', [stage.cfha, 'verify', stage.region.path, '--yes', '--only', drill], {
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      const said: string[] = [];
      child.stderr?.setEncoding('utf8').on('data', (text: string) => void said.push(text));
      const ended = exitCode(child);
      await waitUntil('the drill has started', () => Promise.resolve(said.join('').includes(`-- ${drill}`)), 120);
      const ms = Math.round(Math.random() * 12_000);
      stage.say(`${signal} after ${ms} ms`);
      await sleep(ms);
      child.kill(signal);
      const code = await ended;
      if (signal === 'SIGINT') expect([0, 1, 130].includes(code), `exit code ${code}`);
      else await stage.must('admin', [stage.cfha, 'verify', '--undo', stage.region.path]);
      await untilHealthy(stage, 240);
      await expectNoTrace(stage);
    },
  };
}

export const interrupted: readonly Case<Stage>[] = [
  interruptedCase('standby', 'SIGINT'),
  interruptedCase('standby', 'SIGKILL'),
  interruptedCase('fence-unreachable', 'SIGINT'),
  interruptedCase('fence-unreachable', 'SIGKILL'),
];
