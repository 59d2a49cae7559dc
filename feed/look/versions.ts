// Applies the rule for later versions of PostgreSQL to the servers of a feed file.
import { findVersionRefusal } from '../../lib/postgres/versions.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { withSession, type Login } from './connections.ts';
import { buildGlobalLogin, buildRegionLogin } from './feed-facts.ts';

async function askServer(login: Login): Promise<string | undefined> {
  const [row] = await withSession(login, (session) => session.query('show server_version_num'));
  const refusal = findVersionRefusal(Math.floor(Number(row?.['server_version_num']) / 10_000));
  return refusal && `${login.label}: ${refusal}`;
}

/** A server that does not answer is left to the command, which may not need it, and otherwise reports the error. */
export async function findUnknownServer(file: FeedFile): Promise<string | undefined> {
  const logins = [buildGlobalLogin(file), ...file.spec.regions.map((region) => buildRegionLogin(file, region))];
  const answers = await Promise.allSettled(logins.map(askServer));
  return answers.map((one) => (one.status === 'fulfilled' ? one.value : undefined)).find(Boolean);
}
