// A host is lost together with the path to its fence device.
import { fenceHistoryArgv, parseFenceHistory } from '../../../../../lib/pacemaker/fencing/history.ts';
import { dropPackets } from '../../../../harness/outages/fault.ts';
import type { Stage } from '../../../../harness/region/stage.ts';
import { untilMoreRows } from '../../../../harness/region/survived.ts';
import { shell, sql } from '../../../../harness/region/words.ts';
import { expectNoLoss } from '../../../../harness/region/writing.ts';
import type { RegionCase } from '../../../../harness/suite/on-testbed.ts';
import { switchAddress } from '../../../../harness/testbed/layout.ts';
import { expect, untilFits } from '../../../../harness/waiting.ts';
import { expectAnswer, findRoles, followAdvice, untilStatus } from './steps.ts';

const fencePath = dropPackets('vcenter', `ip saddr ${switchAddress}`);

async function untilAdvised(stage: Stage, node: string, lost: string): Promise<void> {
  const said = await untilStatus(
    stage,
    node,
    RegExp(`could fence ${lost} .*fence_vmware_soap: .*Unable to connect[^]*To do: .*cfha confirm-off ${lost}`),
  );
  const nowMs = Date.now();
  expect(!/To do:.*wait|Under way/.test(said), 'the status still advises waiting');
  const [first] = parseFenceHistory(await stage.on(node, fenceHistoryArgv)).filter(({ status }) => status === 'failed');
  const when = first?.endedMs === undefined ? 'before' : `${((nowMs - first.endedMs) / 1000).toFixed(1)} s after`;
  stage.say(`named ${when} the end of the first failed fencing`);
}

async function confirmPrimaryOff(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  await sql(stage, primary, 'create table kept as select 1 n');
  await shell(stage, standby, `ip route add unreachable ${switchAddress}`);
  await stage.testbed.power('off', primary);
  await untilAdvised(stage, standby, primary);
  await expectAnswer(stage, [standby, `cfha confirm-off ${primary} --yes`], [0, RegExp(`${standby} is the primary`)]);
  expect(
    (await sql(stage, standby, 'select n, pg_is_in_recovery() from kept')).trim() === '1|f',
    'the new primary lacks the row',
  );
}

async function loseAndRecover(stage: Stage, role: 'primary' | 'standby'): Promise<void> {
  const { primary } = await findRoles(stage);
  const lost = role === 'primary' ? primary : stage.otherThan(primary);
  const others = stage.nodes.filter((name) => name !== lost);
  const node = stage.otherThan(lost);
  const confirm = `cfha confirm-off ${lost}`;
  await expectNoLoss(stage, `the host of the ${role} is lost`, async () => {
    for (const other of others) await shell(stage, other, fencePath.cause);
    await stage.testbed.power('off', lost);
    for (const other of others) await untilAdvised(stage, other, lost);
    await expectAnswer(stage, [node, `${confirm} --plan --yes`], [0, /counts it as fenced/]);
    if (role === 'primary') await expectAllToLead(stage, node, confirm);
    await expectAnswer(stage, [node, `${confirm} --yes`], [0, /is the primary/]);
    await untilMoreRows(stage, node, 20);
    await expectAnswer(stage, [node, `${confirm} --yes`], [0, /nothing was done/]);
    await expectAnswer(stage, [node, 'journalctl -t cfha'], [0, RegExp(`confirmed by .*${lost} is off`)]);
    await untilStatus(stage, node, /To do: .*power/);
    // An attempt from before the confirmation would succeed after the repair, and reboot the node.
    const readHistory = (): Promise<string> => stage.must(node, fenceHistoryArgv);
    await untilFits('no fencing is pending', readHistory, (xml) => !xml.includes('status="pending"'));
    for (const other of others) await shell(stage, other, fencePath.repair);
    await stage.testbed.power('on', lost);
    await followAdvice(stage, node);
  });
}

async function expectAllToLead(stage: Stage, node: string, confirm: string): Promise<void> {
  const cause = RegExp(`Unable to connect[^]*?${confirm}`);
  await expectAnswer(stage, [node, 'cfha status --json'], [4, /^(?!.*"todo":"wait).*"id":"fencing","answers":false/]);
  const askOverSsh = () => stage.on('admin', [stage.cfha, 'status', stage.region.path]);
  await untilFits('the workstation gets the advice', askOverSsh, ({ stdout }) => cause.test(stdout));
  await expectAnswer(stage, [node, 'cfha explain'], [0, cause]);
  await expectAnswer(stage, [node, 'cfha diagnose'], [1, RegExp(`Begin with:\\s+.*${confirm}`)]);
  await expectAnswer(stage, [node, `cfha failover --to ${node} --accept-loss all --yes`], [2, RegExp(confirm)]);
}

async function refuseLivingPrimary(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  const confirm = [standby, `cfha confirm-off ${primary} --yes`] as const;
  await expectAnswer(stage, confirm, [2, /member of the cluster/]);
  await shell(stage, primary, 'pcs stonith disable fencing --wait');
  for (const node of stage.nodes) await shell(stage, node, dropPackets('corosync', 'udp dport 5405').cause);
  await untilStatus(stage, standby, /could fence .*is disabled[^]*To do: .*cfha confirm-off/);
  await expectAnswer(stage, confirm, [2, /answers on port 5432/]);
  await stage.testbed.net('cut', primary);
  await expectAnswer(stage, confirm, [2, RegExp(`reports ${primary} as on`)]);
  expect((await sql(stage, standby, 'select pg_is_in_recovery()')).trim() === 't', 'the standby is promoted');
}

export const lostHostCases: readonly RegionCase[] = [
  {
    name: 'confirm-off promotes the standby after a failed fencing',
    level: 'release',
    covers: ['confirm-off'],
    play: confirmPrimaryOff,
  },
  {
    name: 'confirm-off refuses a primary that shows a sign of life',
    level: 'full',
    labels: ['data-safety'],
    play: refuseLivingPrimary,
  },
  {
    name: 'the advice heals a region whose primary cannot be fenced',
    level: 'full',
    play: (stage) => loseAndRecover(stage, 'primary'),
  },
  {
    name: 'the advice heals a region whose standby cannot be fenced',
    level: 'full',
    play: (stage) => loseAndRecover(stage, 'standby'),
  },
  {
    name: 'the advice heals three nodes after a failed fencing',
    level: 'full',
    nodes: 3,
    play: (stage) => loseAndRecover(stage, 'primary'),
  },
];
