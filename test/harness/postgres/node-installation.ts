// Installs a major version of PostgreSQL on the nodes of a testbed, whose Debian release has only one.
import { dirname } from 'node:path';
import type { Stage } from '../region/stage.ts';
import { shell } from '../region/words.ts';
import { nodeFiles } from '../testbed/layout.ts';
import { must } from '../testbed/processes.ts';
import { ensureInstallation, type MajorVersion } from './installations.ts';

/**
 * Puts conda-forge's build at Debian's path; Debian's psql stays. That build has the socket in /tmp, so its servers get
 * Debian's directory too. The setting is in an included file, because a line in postgresql.conf makes both agents
 * demand the parameter `socketdir`.
 */
export async function installVersion(stage: Stage, major: MajorVersion): Promise<void> {
  const prefix = dirname(await ensureInstallation(major, stage.say, { debian: '/nonexistent' }));
  const link = `cd /usr/lib/postgresql; [ ! -L /usr/bin/psql ] || cp --remove-destination */bin/psql /usr/bin/psql
rm -rf ${major}; ln -s ${prefix} ${major}
echo "unix_socket_directories = '/var/run/postgresql, /tmp'" >${prefix}/share/socket.conf
echo "include '${prefix}/share/socket.conf'" >>${prefix}/share/postgresql.conf.sample`;
  for (const node of stage.nodes) {
    await stage.must(node, ['mkdir', '--parents', dirname(prefix)]);
    await must('cp', ['--archive', prefix, nodeFiles(stage.testbed.layout, node).root + dirname(prefix)]);
    await shell(stage, node, link);
  }
}
