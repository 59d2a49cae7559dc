// A busy region in mode async, with an archive and backups.
import assert from 'node:assert/strict';
import { parseStatusJson } from '../../../../status/report/status-object.ts';
import { createFolder, type Folder } from '../../../harness/bootstrap/folder.ts';
import { findPrimary } from '../../../harness/bootstrap/members.ts';
import type { MajorVersion } from '../../../harness/postgres/installations.ts';
import { installVersion } from '../../../harness/postgres/node-installation.ts';
import { withDisks } from '../../../harness/region/disks.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import { findDebianPaths, type Stage } from '../../../harness/region/stage.ts';
import { untilFits } from '../../../harness/waiting.ts';

export type Scene = Readonly<{ stage: Stage; folder: Folder }>;

const keys = {
  // The nodes and the clients share this machine.
  'cluster.token': 8000,
  backup: {},
  'agent.parameters.socketdir': '/var/run/postgresql',
  'postgres.archive': { directory: '/srv/wal', mount: { from: '/dev/archive', type: 'ext4' } },
  'postgres.replication.mode': 'async',
};

const schema = `create table marks (id serial); create table ballast (filler text) with (autovacuum_enabled = off);`;

export const inRegion =
  (version: MajorVersion, play: (scene: Scene) => Promise<void>) =>
  (bare: Stage): Promise<void> =>
    withDisks(bare.testbed, async ({ make, install }) => {
      const disk = await make({ name: 'archive', size: '30G', filesystem: [] });
      for (const node of bare.nodes) await install(node, disk, 'archive');
      await installVersion(bare, version);
      const folder = createFolder(bare, 'administrator');
      folder.set({ ...keys, 'postgres.version': version });
      await folder.expectExit(0, 'bootstrap region.yaml');
      const stage = { ...bare, paths: findDebianPaths(version) };
      await sqlOn(stage, await findPrimary(stage), schema);
      await play({ stage, folder });
      await folder.expectExit(0, 'backup check region.yaml');
      await folder.expectExit(0, 'backup prove region.yaml');
    });

export async function awaitLossLine(stage: Stage, node: string, pattern: RegExp): Promise<void> {
  const readLine = async () => parseStatusJson((await stage.on(node, ['cfha', 'status', '--json'])).stdout)?.loss;
  await untilFits(`the status says ${String(pattern)}`, readLine, (line) => pattern.test(line ?? ''));
}

const sumSql = `select (select count(*) from marks), (select count(*) from ballast)`;

/** Call this while no client writes these tables. */
export async function expectEqualData(stage: Stage, primary: string): Promise<void> {
  const expected = await sqlOn(stage, primary, sumSql);
  const read = () => sqlOn(stage, stage.otherThan(primary), sumSql);
  assert.equal(await untilFits('the standby has the same rows', read, (found) => found === expected), expected);
}
