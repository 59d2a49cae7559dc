// A standby on a node of its own. That server sees its own volumes at the paths of the primary's, as in a region.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addServer, makeFolder, untilReplayed } from '../backup/servers.ts';
import { follow } from '../postgres/instance.ts';
import { must } from '../testbed/processes.ts';
import { lateLocation, type Production } from './database.ts';
import { mountVolume, type Stage } from './stage.ts';

/** `cfha`: the executable, as it runs on that node. `ownVolumes`: where this process finds that node's volumes. */
export type Standby = Production & Readonly<{ cfha: string; ownVolumes: string }>;

function writeProgram(path: string, command: string): string {
  writeFileSync(path, `#!/bin/sh\ncd /\nexec ${command} "$@"\n`, { mode: 0o755 });
  return path;
}

export async function startStandbyNode(stage: Stage, primary: Production): Promise<Standby> {
  const server = addServer(stage);
  const { data, folder, rig } = server;
  const ownVolumes = join(folder, 'volumes');
  for (const path of [ownVolumes, join(ownVolumes, lateLocation)]) makeFolder(path);
  for (const name of ['fast', 'wal']) mountVolume(rig, join(ownVolumes, name));
  const onNode = `unshare --mount sh -c 'mount --rbind ${ownVolumes} ${primary.volumes} && exec "$@"' sh`;
  const asPostgres = writeProgram(join(folder, 'as-postgres'), `${onNode} runuser -u postgres --`);
  const wal = primary.combination.wal === 'link' ? [`--waldir=${primary.volumes}/wal/pg_wal`] : [];
  const source = ['-h', primary.folder, '--label=cfha clone'];
  await must(asPostgres, [join(rig.programs, 'pg_basebackup'), '-N', '-cfast', ...source, '-D', data, ...wal]);
  follow(server, primary);
  appendFileSync(join(data, 'postgresql.conf'), `unix_socket_directories = '${folder}'\n`);
  await must(asPostgres, [join(rig.programs, 'pg_ctl'), '-D', data, '-l', join(folder, 'log'), '-t', '600', 'start']);
  await untilReplayed(primary, server);
  return { ...primary, ...server, ownVolumes, cfha: writeProgram(join(folder, 'cfha'), `${onNode} ${stage.cfha}`) };
}

/** Returns the stage whose commands run on the standby's node. */
export const onNodeOf = (stage: Stage, { cfha }: Standby): Stage => ({ ...stage, cfha });
