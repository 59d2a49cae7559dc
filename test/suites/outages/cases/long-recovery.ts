// A recovery that advances is never stopped, and one that does not has its cause. strace stands in for a slow disk.
// Each case ends the delay once the monitors have continued the recovery, so no case depends on the speed of the
// machine.
import { untilPrimary } from '../../../harness/region/kinds/jobs.ts';
import { untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { sql, whileFailuresLast } from '../../../harness/region/words.ts';
import { expectNoLoss } from '../../../harness/region/writing.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';
import { becomesTrue, expect } from '../../../harness/waiting.ts';

const shell = (stage: Stage, node: string, script: string): Promise<string> => stage.must(node, ['sh', '-ec', script]);
const startupPid = `$(pgrep -f '^postgres: .*startup')`;
const delay = (call: string, ms: number): string =>
  `strace -qq -o /dev/null -e trace=${call} -e inject=${call}:delay_enter=${ms * 1000}`;
const attach = (stage: Stage, node: string, tracer: string): Promise<string> =>
  shell(stage, node, `systemd-run --collect ${tracer}`);
const endDelay = (stage: Stage, node: string): Promise<string> => shell(stage, node, 'kill -KILL $(pidof strace)');

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  expect(await becomesTrue(holds, { seconds: 300, everyMs: 3000 }), `not reached: ${what}`);
}

async function untilSaid(stage: Stage, node: string, pattern: RegExp): Promise<void> {
  let said = '';
  const fits = async (): Promise<boolean> => pattern.test((said = (await stage.on(node, ['cfha', 'status'])).stdout));
  await until(`${node} says ${pattern.source}`, fits).finally(() => stage.say(`${node}:\n${said}`));
}

async function countLogged(stage: Stage, node: string, pattern: string): Promise<number> {
  return Number((await stage.on(node, ['grep', '-cE', pattern, '/var/log/pacemaker/pacemaker.log'])).stdout);
}

async function untilMonitorsContinue(stage: Stage, node: string): Promise<void> {
  const count = () => countLogged(stage, node, 'monitor.*\\[RECOVERING\\]');
  const before = await count();
  await until(`monitors continue the recovery of ${node}`, async () => (await count()) > before + 2);
}

async function expectNoFailure(stage: Stage): Promise<void> {
  await untilHealthy(stage, 300);
  for (const node of stage.nodes)
    expect(
      (await countLogged(stage, node, 'Result of .* for postgresql on .*: (error|Timed Out)')) === 0,
      `an action has failed on ${node}`,
    );
}

async function createBacklog(stage: Stage, primary: string): Promise<string> {
  const standby = stage.otherThan(primary);
  await attach(stage, standby, `${delay('pread64', 400)} -p ${startupPid}`);
  await sql(stage, primary, "create table bulk as select repeat('x', 1000) from generate_series(1, 25000)");
  for (const node of stage.nodes) await untilSaid(stage, node, /backlog of [\d.]+ [MG]B .* about \d+ s.*REPLAY_SLOW/);
  return standby;
}

async function promoteWithBacklog(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  await expectNoLoss(stage, 'a promotion with a backlog', async () => {
    const standby = await createBacklog(stage, primary);
    const readStart = () => sql(stage, standby, 'select pg_postmaster_start_time()');
    const started = await readStart();
    await stage.must(standby, ['pcs', 'stonith', 'fence', primary]);
    await untilMonitorsContinue(stage, standby);
    await until('the former primary has started', async () =>
      new RegExp(`(Unpromoted|Slaves?):? (\\[ )?${primary}`).test((await stage.look())?.text ?? ''),
    );
    for (const node of stage.nodes)
      await untilSaid(stage, node, /being promoted: replaying WAL, [\d.]+ .B left, about \d+ s[^]*To do: +wait/);
    await stage.must(standby, ['pcs', 'resource', 'refresh', 'postgresql']);
    await untilMonitorsContinue(stage, standby);
    await endDelay(stage, standby);
    await expectNoFailure(stage);
    expect((await readStart()) === started, 'the standby was restarted');
  });
}

async function switchOverWithBacklog(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const standby = await createBacklog(stage, primary);
  const { stdout } = await stage.on(primary, ['timeout', '--signal=INT', '30', 'cfha', 'switchover', '--yes']);
  expect(stdout.includes('clients continue while') && !stdout.includes('forbid'), stdout);
  const [output] = await Promise.all([
    stage.must(primary, ['cfha', 'switchover', '--yes', '--force'], { timeoutMs: 900_000 }),
    untilMonitorsContinue(stage, standby).then(() => endDelay(stage, standby)),
  ]);
  stage.say(output);
  expect(/replaying WAL[^]*no data is lost/.test(output), output);
  await expectNoFailure(stage);
}

async function recoverAfterPowerCut(stage: Stage): Promise<void> {
  const pgctl = `${stage.paths.programs}/pg_ctl`;
  const wrapper = `#!/bin/sh\ncase "$*" in *start) exec ${delay('fsync', 700)} -DDD -f "$0.real" "$@";; esac\nexec "$0.real" "$@"`;
  await expectNoLoss(stage, 'a long crash recovery', async () => {
    for (const node of stage.nodes)
      await shell(stage, node, `mv ${pgctl} ${pgctl}.real; echo '${wrapper}' >${pgctl}; chmod 755 ${pgctl}`);
    for (const state of ['off', 'on'] as const)
      await Promise.all(stage.nodes.map((node) => stage.testbed.power(state, node)));
    for (const node of stage.nodes) {
      await untilMonitorsContinue(stage, node);
      await untilSaid(stage, stage.otherThan(node), new RegExp(`${node} is starting: syncing the data directory`));
      await shell(stage, node, `mv ${pgctl}.real ${pgctl}`);
    }
    await Promise.all(stage.nodes.map((node) => endDelay(stage, node)));
    await expectNoFailure(stage);
  });
}

async function crashBackend(stage: Stage, primary: string): Promise<void> {
  const postmaster = `$(head -n 1 ${stage.paths.data}/postmaster.pid)`;
  await attach(stage, primary, `${delay('fsync', 700)} -f -p ${postmaster}`);
  await shell(
    stage,
    primary,
    `while grep -q 'TracerPid:.0' /proc/${postmaster}/status; do sleep 1; done; kill -KILL $(pgrep -f '^postgres: .*walwriter')`,
  );
}

async function failOverFromRecovery(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const standby = stage.otherThan(primary);
  await crashBackend(stage, primary);
  await until('the monitor fails', async () => (await countLogged(stage, primary, 'RECOVERY_TOO_LONG')) > 0);
  await untilSaid(stage, standby, new RegExp(`Writable: +yes.*${standby}`));
}

async function recoverInPlaceThenStall(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const standby = stage.otherThan(primary);
  await stage.must(primary, ['cfha', 'standby', standby, '--yes']);
  await crashBackend(stage, primary);
  await untilMonitorsContinue(stage, primary);
  await untilSaid(stage, standby, new RegExp(`Writable: +not yet: ${primary} is restarting`));
  await shell(stage, primary, `kill -STOP ${startupPid}`);
  await untilSaid(stage, standby, /no progress: a signal has stopped the startup process/);
}

async function nameCauses(stage: Stage): Promise<void> {
  const primary = await untilPrimary(stage);
  const standby = stage.otherThan(primary);
  await whileFailuresLast(stage, primary, async () => {
    await shell(
      stage,
      standby,
      `echo 'work_mem = much' >>${stage.paths.data}/postgresql.auto.conf; kill -KILL ${startupPid}`,
    );
    await untilSaid(stage, primary, /startup process .* was terminated by signal 9/);
  });
  await untilSaid(stage, primary, /did not start: .*work_mem/);
}

export const longRecoveryCases: readonly RegionCase[] = [
  {
    name: 'recovery: a standby with a backlog is promoted at the first attempt',
    level: 'full',
    labels: ['data-safety'],
    play: promoteWithBacklog,
  },
  {
    name: 'recovery: a crash recovery outlasts the start on both nodes',
    level: 'full',
    labels: ['data-safety'],
    play: recoverAfterPowerCut,
  },
  { name: 'recovery: a switchover to a standby with a backlog', level: 'full', play: switchOverWithBacklog },
  {
    name: 'recovery: a ready standby replaces a primary that recovers for long',
    level: 'full',
    play: failOverFromRecovery,
  },
  { name: 'recovery: the primary recovers in place until it stalls', level: 'full', play: recoverInPlaceThenStall },
  { name: 'recovery: an end and a failed start have their own causes', level: 'full', play: nameCauses },
];
