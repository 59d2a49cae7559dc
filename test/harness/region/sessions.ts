// SQL sessions of clients, from the administrator's host to the virtual IP.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { vipAddress } from '../testbed/layout.ts';
import type { Stage } from './stage.ts';

export type Login = Readonly<{ role: string; password: string; database?: string; replication?: boolean }>;

/** Runs SQL as a client does, and returns its output. Throws the error of psql. */
export function sessionAt(
  stage: Stage,
  { role, password, database, replication }: Login,
  sql: string,
): Promise<string> {
  const passfile = join(stage.region.folder, `${role}.pgpass`);
  writeFileSync(passfile, `*:*:*:${role}:${password}\n`, { mode: 0o600 });
  const target = [
    `host=${vipAddress} user=${role} passfile=${passfile} connect_timeout=10`,
    ...(database === undefined ? [] : [`dbname=${database}`]),
    ...(replication === true ? ['replication=true'] : []),
  ].join(' ');
  return stage.must('admin', ['psql', '-XAtqw', '-v', 'ON_ERROR_STOP=1', '-d', target, '-c', sql]);
}
