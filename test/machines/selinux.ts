// Debian's SELinux policy on a machine.
import { shell } from '../endings/words.ts';
import type { Stage } from '../scenarios/stage.ts';
import { expect } from '../scenarios/waiting.ts';

export const selinuxPackages = ['selinux-policy-default'];

/** Makes the two changes that docs/bootstrap.md asks for. The container has no SELinux, so setsebool cannot set the boolean. */
export const adaptPolicy = `echo allow_execmem=1 >/var/lib/selinux/default/active/booleans.local
echo '(allow mount_t postgresql_db_t (filesystem (relabelfrom)))' >/root/cfha-nfs.cil
semodule --noreload --store=default --install=/root/cfha-nfs.cil`;

/**
 * Fails unless PostgreSQL is confined, and was denied no file, directory or port since the node's first boot. At each start, Node.js asks
 * for the limits of its control group, and does without them.
 */
export async function expectNoDeniedFiles(stage: Stage, node: string): Promise<void> {
  const state = await shell(stage, node, 'getenforce; ps -o label= -C postgres | cut -d : -f 3 | sort -u');
  expect(state === 'Enforcing\npostgresql_t\n', `${node}: PostgreSQL is not confined: ${state}`);
  const log = await stage.on(node, ['journalctl', '-q', '-o', 'cat', '-g', 'denied.*scontext=\\S*:postgresql_t']);
  const denials = log.stdout
    .split('\n')
    .filter((line) => /tclass=(\w*file|dir|tcp_socket) /.test(line) && !line.includes(':cgroup_t:'));
  expect(denials.length === 0, `SELinux has denied on ${node}:\n${denials.join('\n')}`);
}
