// The administrator's work on the aged region, typed as the manual has it.
import { randomBytes } from 'node:crypto';
import { findPrimary } from '../../../harness/bootstrap/members.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { expect } from '../../../harness/waiting.ts';
import { listRoles, withVersion, type Region } from '../region.ts';
import { commitPayment, renewWorkload } from '../workload.ts';
import type { Event, Scene } from './event.ts';

const type =
  (...lines: readonly string[]) =>
  async ({ folder, primary, standby }: Scene): Promise<void> => {
    for (const line of lines)
      await folder.expectExit(
        0,
        line.replace('FILE', 'region.yaml').replace('STANDBY', standby).replace('PRIMARY', primary),
      );
  };

const apply =
  (listKeys: (number: number) => Readonly<Record<string, unknown>>, options = '--yes') =>
  (scene: Scene): Promise<void> => {
    scene.folder.set(listKeys(scene.number));
    return type(`apply FILE ${options}`)(scene);
  };

function changeReplicationPassword(scene: Scene): Promise<void> {
  scene.folder.write('replicator.password', randomBytes(16).toString('hex'));
  return type('apply FILE --yes')(scene);
}

/** pg_upgrade refuses a prepared transaction. The command must say so before it stops anything. */
async function upgradeMajor(scene: Scene): Promise<Region> {
  const { folder, shape, primary } = scene;
  folder.set({ 'postgres.version': shape.to });
  const refusal = await folder.cfha('upgrade-postgres region.yaml --yes');
  expect(
    refusal.code !== 0 && refusal.text.includes('prepared'),
    'the upgrade has not refused the prepared transaction',
  );
  expect(await commitPayment(scene, primary), 'the refused upgrade has lost the prepared transaction');
  const startedMs = Date.now();
  await type('upgrade-postgres FILE --yes')(scene);
  const { text } = await folder.cfha('status region.yaml');
  const [, taken = ''] = /^Backups: +last taken (.*); no restore proved yet/m.exec(text) ?? [];
  expect(Date.parse(taken) > startedMs, `the status counts a backup or a proof of the former version:\n${text}`);
  await type('apply FILE --yes', 'upgrade-postgres FILE --accept --yes')(scene);
  const region = withVersion(scene, shape.to);
  const next = await findPrimary(region.stage);
  const version = await sqlOn(region.stage, next, 'show server_version');
  expect(version.startsWith(`${shape.to}.`), `the upgraded region runs PostgreSQL ${version}`);
  await renewWorkload(region, next);
  return region;
}

export const switchover: Event = { name: 'switch over', waitsLike: 'switchover', play: type('switchover FILE --yes') };

export const upgrade: Event = { name: 'upgrade to the next major version', play: upgradeMajor };

export const commands: readonly Event[] = [
  switchover,
  { name: 'restart the primary', waitsLike: 'power loss', play: type('restart FILE PRIMARY --yes') },
  { name: 'restart the standby', waitsLike: 'switchover', play: type('restart FILE STANDBY --yes') },
  {
    name: 'take the primary’s node out, and in again',
    waitsLike: 'switchover',
    play: type('standby FILE PRIMARY --yes', 'unstandby FILE PRIMARY --yes'),
  },
  {
    name: 'pause and resume',
    waitsLike: 'none',
    play: type('pause FILE --for 10m --why work --yes', 'resume FILE --yes'),
  },
  { name: 'clone the standby', waitsLike: 'switchover', play: type('rejoin FILE STANDBY --clone --accept-loss --yes') },
  { name: 'update the nodes', waitsLike: 'switchover', play: type('update FILE --command true --yes') },
  { name: 'stop and start', play: type('stop FILE --yes', 'start FILE --yes') },
  { name: 'take a backup', waitsLike: 'none', play: type('backup take FILE') },
  { name: 'check and prove the backups', waitsLike: 'none', play: type('backup check FILE', 'backup prove FILE') },
  {
    name: 'change a setting',
    waitsLike: 'none',
    play: apply((number) => ({ 'postgres.settings.work_mem': `${4 + number}MB` })),
  },
  {
    name: 'change a setting that needs a restart',
    waitsLike: 'power loss',
    play: apply((number) => ({ 'postgres.settings.max_connections': 100 + number }), '--yes --restart'),
  },
  {
    name: 'add a role',
    waitsLike: 'none',
    play: apply((number) => ({ 'postgres.roles': listRoles(`analyst_${number}`) })),
  },
  { name: 'change the password of replication', waitsLike: 'switchover', play: changeReplicationPassword },
  { name: 'renew the certificates', waitsLike: 'none', play: type('certificates FILE --renew', 'apply FILE --yes') },
];
