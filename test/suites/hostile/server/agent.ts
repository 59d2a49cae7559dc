// Calls the agent as Pacemaker does, and returns its exit code. The server gives false answers, or has the database of
// a hostile role.
import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { healthRoleSql } from '../../../../lib/postgres/server/health-role.ts';
import { exitCodes, type ExitCodeName } from '../../../../meta/exit-codes.ts';
import { ourAgent, postgresPrograms } from '../../../harness/agent/programs.ts';
import { hostileDatabase, type HostileDatabase } from '../role/server.ts';
import { Proxy, type Change } from './answers.ts';
import { expectThat, type Case } from './case.ts';

type Ended = { readonly exit: ExitCodeName | undefined; readonly stderr: string; readonly ms: number };
type Call = { readonly action: string; readonly socketdir: string; readonly env?: Readonly<Record<string, string>> };

const timeoutMs = 8000;
const region = join(import.meta.dirname, '../../../recordings/cibadmin/2.1.5/region.xml');

/** Pacemaker's programs, as far as a call needs them: db1 is the primary of the recorded region. */
function pacemakerPrograms(folder: string): string {
  const programs = join(folder, 'sbin');
  mkdirSync(programs);
  const texts = {
    cibadmin: `exec cat ${region}`,
    crm_node: 'echo db1',
    crm_attribute: '',
    attrd_updater: '',
    crm_resource: '',
  };
  for (const [name, text] of Object.entries(texts))
    writeFileSync(join(programs, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  return programs;
}

/** Calls the built agent and returns how it ended; `exit`: undefined where its code is not in the OCF table. */
async function callAgent({ folder }: HostileDatabase, { action, socketdir, env = {} }: Call): Promise<Ended> {
  const state = mkdtempSync('/var/tmp/hostile-agent-');
  const sbin = pacemakerPrograms(state);
  const parameters = {
    pgctl: join(postgresPrograms(), 'pg_ctl'),
    psql: join(postgresPrograms(), 'psql'),
    pgdata: join(folder, 'data'),
    socketdir,
    tmpdir: join(folder, 'tmp'),
    logfile: join(folder, 'log'),
    CRM_meta_timeout: String(timeoutMs),
    ...env,
  };
  const environment = {
    PATH: `${sbin}:/usr/sbin:/usr/bin:/sbin:/bin`,
    HA_SBIN_DIR: sbin,
    OCF_ROOT: '/usr/lib/ocf',
    LC_ALL: 'C',
    OCF_RESOURCE_INSTANCE: 'postgresql',
    OCF_RESOURCE_PROVIDER: 'custom',
    OCF_RESOURCE_TYPE: 'cfpgsql',
    CFPGSQL_STATE: state,
    ...Object.fromEntries(Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value])),
  };
  const began = performance.now();
  try {
    return await new Promise((resolve) => {
      execFile(ourAgent(), [action], { env: environment, cwd: '/' }, (error, _, stderr) => {
        const code = error === null ? 0 : error.code;
        const exit = (Object.keys(exitCodes) as ExitCodeName[]).find((name) => exitCodes[name].code === code);
        resolve({ exit, stderr, ms: performance.now() - began });
      });
    });
  } finally {
    rmSync(state, { recursive: true, force: true });
  }
}

/** What monitor of a single server has to report of each answer. */
const monitored: readonly (readonly [change: Change, exit: ExitCodeName])[] = [
  [{ at: -1, with: 'nothing else' }, 'success'],
  [{ at: 0, with: { value: '[[[' } }, 'success'], // a boolean that is not `t` is false; it runs in any case
  [{ at: 0, with: { value: undefined } }, 'generic'],
  [{ at: 0, with: 'huge' }, 'generic'],
  [{ at: 0, with: 'notices without end' }, 'generic'],
];

async function monitorBehind(database: HostileDatabase, change: Change): Promise<Ended> {
  const socketdir = join(database.folder, 'between');
  mkdirSync(socketdir);
  chmodSync(socketdir, 0o755);
  const proxy = new Proxy(join(socketdir, '.s.PGSQL.5432'), join(database.folder, '.s.PGSQL.5432'), change);
  await proxy.listening;
  try {
    return await callAgent(database, { action: 'monitor', socketdir, env: { CRM_meta_interval: '4000' } });
  } finally {
    proxy.close();
    rmSync(socketdir, { recursive: true, force: true });
  }
}

const primary = {
  rep_mode: 'async',
  node_list: 'db1 db2',
  master_ip: '10.77.0.100',
  CRM_meta_promotable: 'true',
  CRM_meta_notify: 'true',
  CRM_meta_on_node: 'db1',
  CRM_meta_notify_master_uname: 'db1',
  CRM_meta_notify_slave_uname: 'db2',
};

/** The actions of a primary that ask its server. */
const asking: readonly (readonly [action: string, env: Readonly<Record<string, string>>, exit: ExitCodeName])[] = [
  ['monitor', { CRM_meta_interval: '3000' }, 'promoted'],
  ['notify', { CRM_meta_notify_type: 'post', CRM_meta_notify_operation: 'start' }, 'success'],
];

async function withDatabase(run: (database: HostileDatabase) => Promise<void>): Promise<void> {
  const database = await hostileDatabase(healthRoleSql);
  await run(database).finally(database.end);
}

export const cases: readonly Case[] = [
  {
    name: 'the built agent’s monitor, in front of a server that answers something else or without end: an exit code of the OCF table, in time',
    run: () =>
      withDatabase(async (database) => {
        for (const [change, exit] of monitored) {
          const ended = await monitorBehind(database, change);
          const isRight =
            ended.exit === exit &&
            ended.ms < timeoutMs &&
            ended.stderr.includes('[SERVER_SILENT]') === (exit === 'generic');
          expectThat(isRight, `${JSON.stringify(change.with)}: ${JSON.stringify(ended).slice(0, 1500)}`);
        }
      }),
  },
  {
    name: 'the built agent’s monitor and notify of a primary in which a role has made what it can: they call nothing of the role’s',
    run: () =>
      withDatabase(async (database) => {
        for (const [action, env, exit] of asking) {
          const before = database.explained();
          const ended = await callAgent(database, { action, socketdir: database.folder, env: { ...primary, ...env } });
          expectThat(database.explained() > before, `${action}: it has asked the server nothing`);
          expectThat(ended.exit === exit, `${action}: ${JSON.stringify(ended).slice(0, 1500)}`);
        }
        expectThat(database.calls().length === 0, `called: ${[...new Set(database.calls())].join(', ')}`);
      }),
  },
];
