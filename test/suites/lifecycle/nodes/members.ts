// A region on some nodes of a testbed, and what must hold after its nodes have changed.
import { expectBootstrap, untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import { primaryOf } from '../../../harness/region/seen.ts';
import { untilMoreRows } from '../../../harness/region/survived.ts';
import { shell, sql } from '../../../harness/region/words.ts';
import { withClient } from '../../../harness/testbed/client-process.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { expect } from '../../../harness/waiting.ts';

export async function readPrimary(stage: Stage): Promise<string> {
  const seen = await stage.look();
  const primary = seen && primaryOf(seen);
  if (primary === undefined) throw new Error(`there is no primary:\n${seen?.text ?? ''}`);
  return primary;
}

export async function expectRefusal(stage: Stage, code: string, ...options: readonly string[]): Promise<void> {
  expect((await expectBootstrap(stage, 2, ...options)).includes(code), `the refusal is not ${code}`);
}

/** `undisturbed`: the nodes whose servers must not restart. */
type Change = Readonly<{ undisturbed: readonly string[]; switchovers: number; work: () => Promise<unknown> }>;

const timelineSql = "select ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int";

/** Does the work while a client writes. `stage` has the nodes after the change. */
export async function expectChange(stage: Stage, { undisturbed, switchovers, work }: Change): Promise<void> {
  const observe = async () => ({
    starts: (
      await Promise.all(undisturbed.map((node) => sql(stage, node, 'select pg_postmaster_start_time()')))
    ).join(),
    timeline: Number(await sql(stage, await readPrimary(stage), timelineSql)),
    fencings: stage.testbed.fenceLog().filter(({ operation }) => operation === 'PowerOffVM_Task').length,
  });
  const before = await observe();
  const { missing, longestGap } = await withClient(stage.client(7200, { everyMs: 200 }), async () => {
    await untilMoreRows(stage, await readPrimary(stage), 5);
    await work();
    await untilHealthy(stage, 180);
    await untilMoreRows(stage, await readPrimary(stage), 5);
  });
  const after = await observe();
  stage.say(`     ${stage.nodes.join(', ')}: longest gap ${longestGap.toFixed(1)} s`);
  expect(missing === 0, `${missing} acknowledged rows are lost`);
  expect(after.starts === before.starts, 'a server has restarted');
  expect(after.timeline - before.timeline === switchovers, `${after.timeline - before.timeline} promotions`);
  expect(after.fencings === before.fencings, 'a node was fenced');
}

/** `device`: the votes of the quorum device. */
export async function expectVotes(stage: Stage, device = 0): Promise<void> {
  const votes = stage.nodes.length + device;
  for (const node of stage.nodes) {
    const status = await stage.must(node, ['corosync-quorumtool', '-s']);
    const counts = new RegExp(`Expected votes: +${votes}\\n[^]*Total votes: +${votes}\\n`).test(status);
    expect(counts && /2Node.*WaitForAll/.test(status) === (votes === 2), `${node}:\n${status}`);
  }
}

export async function expectForgotten(stage: Stage, removed: string): Promise<void> {
  const primary = await readPrimary(stage);
  const traces = [
    await stage.must(primary, ['cibadmin', '--query', '--scope=configuration']),
    await stage.must(primary, ['cat', '/etc/corosync/corosync.conf', `${stage.paths.data}/pg_hba.conf`]),
    await stage.must(primary, ['crm_node', '--list']),
    await sql(stage, primary, 'select slot_name from pg_replication_slots'),
  ]
    .flatMap((text) => text.split('\n'))
    .filter((line) => new RegExp(`(\\b|_)(${removed}|${addressOf(removed)})\\b`).test(line));
  expect(traces.length === 0, `the region still knows ${removed}:\n${traces.join('\n')}`);
}

export async function expectRetired(stage: Stage, node: string): Promise<void> {
  await stage.must(node, ['test', '-s', `${stage.paths.data}/global/pg_control`]);
  const left = await shell(
    stage,
    node,
    `systemctl list-unit-files --no-legend | awk '/^(cfha-|corosync|pacemaker)/ && $2 == "enabled"'
ps -eo comm | awk '/^(postgres|corosync|pacemakerd)$/'
find /etc/cfha /etc/corosync ${stage.paths.home}/.cfha -name '*pass*' -o -name authkey`,
  );
  expect(left.trim() === '', `${node} is not out of service:\n${left}`);
}
