// The SELinux types of PostgreSQL's files and ports: postgresql_selinux(8).
import { exists } from '../host/files/disk.ts';
import type { Exec } from '../host/processes/exec.ts';

/** logrotate and rsyslog can use only files of the type `log`. */
export const selinuxTypes = { data: 'postgresql_db_t', log: 'postgresql_log_t', port: 'postgresql_port_t' } as const;

/**
 * Gives a type to a file, or to a directory and its content. Does nothing without SELinux. The exit code is ignored,
 * because a file system that is mounted with one label refuses chcon.
 */
export async function setSelinuxType(path: string, kind: 'data' | 'log', exec: Exec): Promise<void> {
  if (!exists('/sys/fs/selinux/enforce')) return;
  await exec({ argv: ['chcon', '-hR', `--type=${selinuxTypes[kind]}`, '--', path], timeoutMs: 10_000 });
}
