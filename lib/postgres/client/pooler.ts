// Connects to the admin console of PgBouncer. https://www.pgbouncer.org/usage.html#admin-console
import * as z from 'zod';
import { readJsonSettings } from '../../host/files/json-settings.ts';
import { getOwnIdentity } from '../../host/identity.ts';
import { openSession, type Session } from './session.ts';

/**
 * The addresses and the login of the PgBouncer instances. `cfha bootstrap` writes this file from the region file's key
 * `poolers`; only root may read it.
 */
export const poolersFile = '/etc/cfha/poolers.json';

const poolersSchema = z.object({
  addresses: z.array(z.string()),
  port: z.number(),
  user: z.string(),
  password: z.string(),
  databases: z.array(z.string()),
  /** Paused only by a pooler that serves them. */
  otherDatabases: z.array(z.string()).optional(),
  wait: z.number(),
});

export type Poolers = z.infer<typeof poolersSchema>;

/**
 * Returns the settings of the region's PgBouncer instances; undefined in a region without poolers. Throws
 * `OperationalError`.
 */
export const readPoolers = (): Poolers | undefined => readJsonSettings(poolersFile, poolersSchema);

/**
 * Calls `work` with a session on PgBouncer's admin console. Each command has a time limit of `wait` seconds (the key
 * `poolers.wait`).
 */
export async function withPoolerConsole<T>(
  { port, user, password, wait }: Poolers,
  host: string,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const session = await openSession({
    host,
    port,
    user,
    password,
    database: 'pgbouncer',
    application: 'cfha',
    as: getOwnIdentity(),
    settings: 'none',
    prefersTls: true,
    connectMs: 3000,
    timeoutMs: wait * 1000,
  });
  return work(session).finally(session.destroy);
}
