// The node calls that read the facts and the state of a site. They change nothing.
import { opendirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { z } from 'zod';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { readOrUndefined, readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { exists, listDirectory } from '../../lib/host/files/disk.ts';
import { execAs, findUser, type User } from '../../lib/host/identity.ts';
import { defineNodeCall } from '../../lib/host/node-calls/call.ts';
import type { Argv, Exec } from '../../lib/host/processes/exec.ts';
import { archiveStallSql } from '../../lib/postgres/server/archiver.ts';
import { measureFileSystem } from '../../node/facts/file-system.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import type { SiteName } from '../../sites/config/site-name.ts';
import { ownStatusVariable } from '../../sites/paths.ts';
import { awaitAll, readOutput, readUserName } from '../../status/collect/inspection/programs.ts';
import { isPidInUse } from '../../lib/host/processes/processes.ts';
import { parseJson } from '../../lib/json.ts';
import { limits } from '../../lib/limits.ts';
import { findPassword } from '../../lib/postgres/client/passfile.ts';
import { query, type ConnectionTarget } from '../../lib/postgres/client/session.ts';
import { parsePidFile } from '../../lib/postgres/server/pidfile.ts';
import { recordOf } from '../../lib/record-schema.ts';

const requestSchema = z.object({
  programs: z.string(),
  data: z.string(),
  service: z.string(),
  user: z.string(),
  port: z.number(),
  passfile: z.string(),
  /** The directory from which this site reads the archive. */
  archive: z.string().optional(),
});

type SiteRequest = z.infer<typeof requestSchema>;

export function buildSiteRequest({ postgres, database, archive }: PairSpec, site: SiteName): SiteRequest {
  const { programs, data, service, user, port } = postgres;
  const read = site === 'first' ? archive?.write : archive?.read;
  return { programs, data, service, user, port, passfile: database.passfile, archive: read };
}

/** `answers` has the texts that the checks quote. */
export const siteFactsCall = defineNodeCall({
  name: 'verify-site',
  request: requestSchema,
  answer: z.object({ answers: recordOf(z.string()), statusJson: z.string() }),
  run: async (site, { exec }) => {
    const user = await findUser(site.user, exec);
    const ask = (question: string, unit: string) => readOutput(exec, 'systemctl', question, `${unit}.service`);
    const { status, version, watch, ofUser, boot } = await awaitAll({
      status: exec({ argv: ['cfha', 'global', 'status', '--json'], env: { [ownStatusVariable]: '1' } }),
      version: readOutput(exec, 'cfha', '--version'),
      watch: Promise.all([ask('is-active', 'cfha-global-watch'), ask('is-enabled', 'cfha-global-watch')]),
      boot: ask('is-enabled', site.service),
      ofUser: user === undefined ? { passfile: '' } : readAsServiceUser(exec, site, user),
    });
    const [cfha = ''] = version.split('\n');
    const cron = exists('/etc/cron.d/cfha-global') ? 'yes' : '';
    return { answers: { cfha, cron, boot, watch: watch.join(' ').trim(), ...ofUser }, statusJson: status.stdout };
  },
});

type LocalServer = Readonly<{ pgdata: string; port: number; socket?: string | undefined }>;

/** Returns the login that psql would make for this user; undefined if no server runs. */
function findServerLogin({ pgdata, port, socket }: LocalServer, user: User): ConnectionTarget | undefined {
  const read = (file: string) => readTextIfSmall(file, limits.configFile.max) ?? '';
  const pidFile = parsePidFile(read(`${pgdata}/postmaster.pid`));
  if (pidFile === undefined || !isPidInUse(pidFile.pid)) return undefined;
  const host = [socket, pidFile.socketDirectory].find(Boolean) ?? '/var/run/postgresql';
  const login = { user: user.name, database: 'postgres' };
  const passfile = read(`${user.home}/.pgpass`);
  const [password] = [host, 'localhost'].flatMap(
    (one) => findPassword(passfile, { ...login, host: one, port: String(port) }) ?? [],
  );
  return {
    ...login,
    host,
    port,
    password,
    passwords: 'password',
    application: 'cfha verify',
    as: user,
    owner: true,
    settings: { default_transaction_read_only: undefined }, // a check reads the server's own value
    timeoutMs: 20_000,
    maxBytes: 1024 * 1024,
  };
}

/** Returns the value of each statement, up to the first that fails. */
async function queryValues(target: ConnectionTarget, statements: readonly string[]): Promise<unknown[]> {
  const answers = await query(target, (done) => statements[done.length]);
  return answers
    .flatMap((answer) => ('rows' in answer ? [answer.rows[0]?.['value']] : []))
    .map((value) => (typeof value === 'string' ? parseJson(value) : undefined));
}

const archiverQuery = `SELECT to_json(archived_count || ' ' || ((last_failed_time IS NULL OR coalesce(last_archived_time > last_failed_time, false))
 AND ${archiveStallSql} IS NULL)) AS value
 FROM pg_stat_archiver`;

async function readAsServiceUser(exec: Exec, site: SiteRequest, user: User): Promise<Record<string, string>> {
  const { programs, data, port, archive } = site;
  const { passfile, isReadable, login } = asServiceUser(user, () => ({
    passfile: readOrUndefined(() => statSync(site.passfile)),
    isReadable: archive === undefined || readOrUndefined(() => (opendirSync(archive).closeSync(), true)) === true,
    login: findServerLogin({ pgdata: data, port }, user),
  }));
  const run = async (...argv: Argv) => (await execAs(user, exec)({ argv: ['timeout', '100', ...argv] })).stdout.trim();
  const { control, usage, archived, ...rest } = await awaitAll({
    server: run(`${programs}/postgres`, '--version'),
    control: run(`${programs}/pg_controldata`, '-D', data),
    usage: run('du', '-sxk', '--', data),
    archived: login === undefined ? [] : queryValues(login, [archiverQuery]),
    passfile: passfile === undefined ? '' : describePermissions(exec, passfile),
  });
  return {
    ...rest,
    system: /^Database system identifier: *(.*)/m.exec(control)?.[1] ?? '',
    archived: z.string().catch('').parse(archived[0]),
    readable: isReadable ? 'yes' : '',
    bytes: `${usage.replace(/\t.*/s, '')} ${Math.floor(measureFileSystem(dirname(data)).freeBytes / 1024)}`.trim(),
  };
}

async function describePermissions(exec: Exec, { mode, uid }: Readonly<{ mode: number; uid: number }>) {
  return `${(mode & 0o7777).toString(8)} ${await readUserName(exec, uid)}`;
}

/**
 * Lists what must be the same before and after the drills: running services, nftables tables, cfha's state files. The
 * unit that prunes the WAL archive and its state files are left out. A timer or a rejoin can start that unit at any
 * time, so its state may change without a fault.
 */
export const siteInventoryCall = defineNodeCall({
  name: 'verify-inventory',
  request: z.object({}),
  answer: z.array(z.string()),
  run: async (_, { exec }) => {
    const listing = ['list-units', '--no-legend', '--plain', '--state=active', 'cfha-global*', 'postgresql*'];
    const units = (await readOutput(exec, 'systemctl', ...listing)).match(/^\S+/gm) ?? [];
    const tables = (await readOutput(exec, 'nft', 'list', 'tables')).match(/.+/g) ?? [];
    const files = listDirectory('/var/lib/cfha').filter((name) => !/^(\.|global-archive\.|changes$)/.test(name));
    return [
      ...units.filter((unit) => !unit.includes('cfha-global-prune')).map((unit) => `unit ${unit}`),
      ...tables,
      ...files.toSorted().map((name) => `state ${name}`),
    ];
  },
});
