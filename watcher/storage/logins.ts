// The storage guard's ways into PostgreSQL. Each login reads the service user's files asynchronously, because their
// disk may hang.
import { readFile, stat } from 'node:fs/promises';
import { readAgentCall } from '../../agent/invocation.ts';
import { buildAgentConnectionTarget } from '../../agent/look/local-connection.ts';
import type { User } from '../../lib/host/identity.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { ignoreMissing } from '../../lib/host/system-error.ts';
import { limits } from '../../lib/limits.ts';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import { openSession, type Session } from '../../lib/postgres/client/session.ts';
import { parsePidFile } from '../../lib/postgres/server/pidfile.ts';
import type { ParameterValues } from '../../meta/parameters.ts';

export async function readOwnFile(file: string): Promise<string | undefined> {
  const found = await stat(file).catch(ignoreMissing);
  return found?.isFile() === true && found.size <= limits.credentialFile.max ? readFile(file, 'utf8') : undefined;
}

/**
 * Returns how many bytes of WAL before this position the local standby has not received. Throws if the standby does not
 * answer.
 */
export async function measureMissingWal(
  position: unknown,
  p: ParameterValues,
  { user, exec }: { readonly user: User; readonly exec: Exec },
): Promise<number> {
  const [pidFile = '', passfile = ''] = await Promise.all(
    [`${p.pgdata}/postmaster.pid`, p.passfile || `${user.home}/.pgpass`].map(readOwnFile),
  );
  const context = {
    action: 'monitor',
    call: { ...readAgentCall({}, p, 0), node: '' },
    user,
    exec,
    deadline: Infinity,
  } as const;
  let session: Session | undefined;
  try {
    session = await openSession(buildAgentConnectionTarget(context, parsePidFile(pidFile), passfile));
    const sql =
      'select greatest(0, $1::pg_lsn - greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())) as bytes';
    return Number((await session.query(sql, [position]))[0]?.['bytes']);
  } catch (error) {
    throw new OperationalError(`the lag of this standby is unknown: ${describeSessionFailure(error).message}`);
  } finally {
    session?.end();
  }
}
