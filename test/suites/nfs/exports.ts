// Exports that map users, and a read-only export.
import { buildSiteArchiveMountedGoals } from '../../../bootstrap/storage/goals.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { addressOf } from '../../harness/testbed/layout.ts';
import { expect } from '../../harness/waiting.ts';
import { aPairContext, aSitesFile } from '../../unit/sites/bootstrap/pretend-pair.ts';
import { asPostgres, expectArchiving, inspectMount, reachMountGoal, remount } from './client.ts';
import { reachGoals } from './goals.ts';
import { archive, client, exported, filer, volume } from './machines.ts';

const formatExport = (directory: string, options: string) =>
  `exportfs -o ${options},sync,no_subtree_check 10.77.0.0/24:${directory}`;

/** Runs a script on the filer. The client then mounts again, which drops its cached owners and rights. */
async function changeFiler(stage: Stage, script: string): Promise<void> {
  await shell(stage, filer, script);
  await remount(stage, '');
}

export async function squashAllUsers(stage: Stage): Promise<void> {
  await changeFiler(stage, `chown 4000 ${exported}; ${formatExport(exported, 'rw,all_squash,anonuid=4000')}`);
  const { problems } = await inspectMount(stage);
  expect(problems.join().includes('root_squash instead of all_squash'), `the goal: ${problems.join()}`);
  await changeFiler(stage, `chown -R postgres ${exported}; exportfs -ra`);
}

/** The filer sends owners as names with its NFSv4 domain, which is not the domain of the client. */
export async function mapNames(stage: Stage): Promise<void> {
  const numericIds = '/sys/module/nfsd/parameters/nfs4_disable_idmapping';
  const settings = '[General]\nDomain = filer.example.com\n[Mapping]\nNobody-Group = nogroup\n';
  await stage.must(filer, ['sh', '-euc', 'cat >/etc/idmapd.conf; systemctl restart nfs-idmapd'], { input: settings });
  await changeFiler(stage, `echo N >${numericIds}`);
  const owner = await shell(stage, client, `stat -c %U ${archive}`);
  expect(owner !== 'postgres\n', 'the filer has not mapped the owner');
  await reachMountGoal(stage);
  await expectArchiving(stage);
  await stage.must(client, ['cfha', 'wal', 'prune']);
  await changeFiler(stage, `echo Y >${numericIds}`);
}

/** One segment is only in the mirror. */
export async function restoreFromMirror(stage: Stage): Promise<void> {
  const [copy, mirror] = [`${volume}/mirror`, aSitesFile.archive.read];
  const segment = await expectArchiving(stage);
  await changeFiler(stage, `cp -a ${exported} ${copy}; rm ${exported}/${segment}; ${formatExport(copy, 'ro')}`);
  const mounts = { read: { from: `${addressOf(filer)}:${copy}` } };
  const context = aPairContext({ second: { ...aSitesFile.second, mounts } });
  await reachGoals(stage, { node: client, context, goals: buildSiteArchiveMountedGoals(context, 'read') });
  await shell(stage, client, `findmnt --options ro ${mirror}`);
  const restore = `${asPostgres} cfha wal restore --mirror ${mirror} ${segment} /tmp/mirrored; md5sum </tmp/mirrored`;
  const original = await shell(stage, filer, `md5sum <${copy}/${segment}`);
  expect((await shell(stage, client, restore)) === original, `${segment} differs`);
  await shell(stage, client, `umount ${mirror}; sed -i '\\| ${mirror} |d' /etc/fstab; systemctl daemon-reload`);
  await shell(stage, filer, `exportfs -ra; mv ${copy}/${segment} ${exported}; rm -r ${copy}`);
}
