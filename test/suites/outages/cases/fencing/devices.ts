// A fence device that would not work is named before it is needed.
import { perform, removeFile, type Fault } from '../../../../harness/outages/fault.ts';
import { fencing, restoreVcenter } from '../../../../harness/outages/faults/fencing.ts';
import { expectBootstrap, untilHealthy, type Stage } from '../../../../harness/region/stage.ts';
import { survive } from '../../../../harness/region/survived.ts';
import { shell } from '../../../../harness/region/words.ts';
import type { RegionCase } from '../../../../harness/suite/on-testbed.ts';
import { expect } from '../../../../harness/waiting.ts';
import { expectAnswer, findRoles, followAdvice, untilStatus } from './steps.ts';

const findFault = (name: string): Fault | undefined => fencing.find((fault) => fault.name === name);

async function breakAccess(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  await followAdvice(stage, primary);
  for (const [fault, cause] of [
    [findFault('fence-path-lost'), '443 is not reachable'],
    [removeFile('/usr/sbin/fence_vmware_soap'), 'not found'],
    [findFault('machines-renamed'), 'Unable to obtain correct plug'],
    [findFault('fence-password-changed'), 'incorrect user name or password'],
  ] as const) {
    expect(fault?.repair !== undefined, `no fault for "${cause}"`);
    await perform(stage, standby, fault.cause);
    for (const node of [standby, primary])
      await untilStatus(stage, node, RegExp(`no: asked from ${standby}.*${cause}`));
    await perform(stage, standby, fault.repair);
    await followAdvice(stage, primary);
  }
}

async function forbidDevice(stage: Stage): Promise<void> {
  const { primary, standby } = await findRoles(stage);
  const forbid = `pcs stonith disable fencing; pcs constraint location fencing rule score=-INFINITY '#uname' ne ${primary}`;
  await shell(stage, primary, forbid);
  await untilStatus(stage, standby, /no: the fence device fencing is disabled/);
  await followAdvice(stage, primary);
  await shell(stage, primary, forbid);
  const verify = `${stage.cfha} verify ${stage.region.path} --static`;
  await expectAnswer(
    stage,
    ['admin', verify],
    [1, RegExp(`^(?=[^]*the fence device fencing is disabled)(?=[^]*is banned from ${standby} by)`)],
  );
  await expectBootstrap(stage, 0);
  await untilStatus(stage, standby, /Failover works: +yes/);
}

async function fillSystemDisk(stage: Stage): Promise<void> {
  const { standby } = await findRoles(stage);
  await shell(
    stage,
    standby,
    `pcs cluster stop --force; mkdir /srv/root; mount -t tmpfs -o size=100m tmpfs /srv/root
    for d in /tmp /var/tmp /var/log/pacemaker /var/log/corosync /var/lib/pacemaker /var/lib/corosync; do
      mkdir -p /srv/root$d; cp -a $d/. /srv/root$d/; mount --bind /srv/root$d $d
    done; pcs cluster start`,
  );
  await untilHealthy(stage, 180);
  await shell(
    stage,
    standby,
    `[ "$(stat -fc %T /srv/root)" = tmpfs ]; systemd-run -q sh -c 'while :; do cat /dev/zero >>/srv/root/filler 2>&-; sleep 0.2; done'`,
  );
  await untilStatus(stage, standby, /\/tmp|\/var\/lib\/pacemaker/);
  const { client } = await survive(stage, (primary) => stage.testbed.net('cut', primary));
  expect(client.missing === 0, 'acknowledged rows are lost');
}

export const fenceDeviceCases: readonly RegionCase[] = [
  {
    name: 'every node says why the standby cannot use the fence device',
    level: 'full',
    play: (stage) => breakAccess(stage).finally(() => restoreVcenter(stage)),
  },
  {
    name: 'a disabled and banned fence device is named and repaired',
    level: 'full',
    play: forbidDevice,
  },
  { name: 'a standby with a full system disk warns, fences and takes over', level: 'full', play: fillSystemDisk },
];
