// Installs a major version of PostgreSQL on the nodes of a testbed, whose Debian release has only one.
import { dirname } from 'node:path';
import { shell } from '../endings/words.ts';
import type { Stage } from '../scenarios/stage.ts';
import { nodeFiles } from '../testbed/layout.ts';
import { must } from '../testbed/processes.ts';
import { ensureInstallation, type MajorVersion } from './installations.ts';

/** Puts conda-forge's build at Debian's path. That build has the socket in /tmp, so initdb gets Debian's directory, and Debian's psql stays. */
export async function installVersion(stage: Stage, major: MajorVersion): Promise<void> {
  const prefix = dirname(await ensureInstallation(major, stage.say, { debian: '/nonexistent' }));
  const link = `cd /usr/lib/postgresql; [ ! -L /usr/bin/psql ] || cp --remove-destination */bin/psql /usr/bin/psql
rm -rf ${major}; ln -s ${prefix} ${major}
echo "unix_socket_directories = '/var/run/postgresql'" >>${major}/share/postgresql.conf.sample`;
  for (const node of stage.nodes) {
    await stage.must(node, ['mkdir', '--parents', dirname(prefix)]);
    await must('cp', ['--archive', prefix, nodeFiles(stage.testbed.layout, node).root + dirname(prefix)]);
    await shell(stage, node, link);
  }
}
