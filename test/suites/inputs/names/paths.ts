// A real server, its WAL and its SELinux labels in directories with blanks, commas, quotes and letters outside ASCII.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isFileUpToDate } from '../../../../bootstrap/engine/requirements.ts';
import { stopServerArgv } from '../../../../bootstrap/server/commands.ts';
import { formatLabelPattern } from '../../../../bootstrap/storage/selinux.ts';
import { getHostFacts } from '../../../../bootstrap/look/facts.ts';
import { callWith } from '../../../../lib/host/node-calls/call.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { expandRestoreCommand } from '../../../../lib/postgres/wal/restore-command.ts';
import { archiveScripts } from '../../../../lib/postgres/wal/unarchived.ts';
import { fileSystemCall } from '../../../../lib/node/facts/file-system.ts';
import { buildRestoreCommand } from '../../../../sites/commands/standby-files.ts';
import { awkwardName } from '../../../harness/bootstrap/awkward-paths.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { create, drift, look, must, type Server } from '../../../harness/bootstrap/server.ts';
import { asService } from '../../../harness/bootstrap/source.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';

const segment = '000000010000000000000001';

async function createInstance(server: Server): Promise<void> {
  const data = join(server.root, awkwardName);
  const context = await create(server, { data });
  try {
    expectEqual(await drift(context), [], 'the drift');
    const host = getHostFacts(await look(context), 'db1');
    expectEqual(host.server.state, 'primary', 'the server');
    expectEqual(
      [context.settingsFile].filter((file) => !isFileUpToDate(file, host)),
      [],
      'the outdated files',
    );
  } finally {
    await must(stopServerArgv(context, data));
  }
}

async function archiveQueue({ root, bindir }: Server): Promise<void> {
  const [queue, archive, config] = [join(root, awkwardName), join(root, 'archive'), join(root, 'a b.conf')];
  await must(asService('mkdir', '-p', archive, join(queue, 'archive_status')));
  await must(asService('touch', join(queue, segment), join(queue, 'archive_status', `${segment}.ready`)));
  writeFileSync(config, `archive_mode = on\narchive_command = 'cp %p ${archive}/%f'\n`);
  await must(asService('sh', '-euc', archiveScripts.queue, 'archive', `${bindir}/postgres`, root, config, '', queue));
  expectEqual([readdirSync(archive), readdirSync(queue)], [[segment], ['archive_status']], 'the archive and the queue');
}

async function restoreOnSite({ root }: Server): Promise<void> {
  const [write, read, cfha] = [join(root, awkwardName), join(root, `"${awkwardName}"`), join(root, 'print words')];
  await must(['install', '-D', '/dev/null', join(read, segment)]);
  writeFileSync(cfha, '#!/bin/sh\nprintf "%s|" "$@"\n', { mode: 0o755 });
  const command = buildRestoreCommand({ archive: { write, read, days: 7 } }, cfha) ?? '';
  const words = await must(['sh', '-c', expandRestoreCommand(command, segment, 'copy')]);
  expectEqual(words, `wal|restore|${segment}|copy|--directory|${write}|--mirror|${read}|`, 'the arguments');
}

async function measureRoom({ root }: Server): Promise<void> {
  const script = `mount -t tmpfs -o size=1m 'filer:/wal 100% full' "$0"; exec "$@"`;
  const exec: Exec = (command) =>
    localExec({ ...command, argv: ['unshare', '--mount', 'sh', '-euc', script, root, ...command.argv] });
  expectEqual((await callWith(exec, fileSystemCall, { path: root })).freeBytes, 2 ** 20, 'the free bytes');
}

async function matchLabels({ root }: Server): Promise<void> {
  installPackages({ 'selinux-utils': '/usr/sbin/matchpathcon' });
  const [file, folder] = [join(root, 'file_contexts'), `/a b/"${awkwardName}"`];
  writeFileSync(file, `/.* u:r:default_t:s0\n${formatLabelPattern(folder)} u:r:postgresql_db_t:s0\n`);
  const labels = await must(['matchpathcon', '-n', '-f', file, `${folder}/base`, `${folder}.cfha-new`, `${folder}2`]);
  expectEqual(labels.match(/\w+_t/g), ['postgresql_db_t', 'postgresql_db_t', 'default_t'], 'the types');
}

export const pathCases: readonly Case<Server>[] = [
  {
    name: 'names: an instance is created at an awkward path, and has no drift',
    level: 'release',
    play: createInstance,
  },
  {
    name: 'names: WAL in an awkward tmpdir reaches a command with an unquoted %p',
    level: 'release',
    play: archiveQueue,
  },
  { name: 'names: the restore_command of a site keeps awkward paths whole', level: 'release', play: restoreOnSite },
  { name: 'names: free space is measured on a mount whose source has blanks', level: 'release', play: measureRoom },
  { name: 'names: libselinux matches the pattern of an awkward path', level: 'full', play: matchLabels },
];
