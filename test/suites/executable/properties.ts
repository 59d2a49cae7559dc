// What must be true of the executable whatever the configuration.
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../../lib/host/files/disk.ts';
import { family, readProc } from '../../harness/agent/call.ts';
import { call } from '../../harness/agent/interruption/interrupt.ts';
import { pair } from '../../harness/agent/scenarios/golden.ts';
import { endServers, postmaster } from '../../harness/agent/servers.ts';
import { dataFolder, makeSide, nodeFolder, type Rig, type Side } from '../../harness/agent/side.ts';
import { selfSigned } from '../../harness/postgres/certificate.ts';
import type { Case } from '../../harness/suite/case.ts';

type Fresh = { readonly name: string; readonly parameters?: Readonly<Record<string, string>> };

async function withSide(
  rig: Rig,
  { name, parameters }: Fresh,
  body: (side: Side) => Promise<string[]>,
): Promise<string[]> {
  const root = join(rig.root, name);
  const side = await makeSide({
    rig,
    agent: 'ours',
    root,
    nodes: ['n1', 'n2'],
    parameters: parameters ?? pair('async'),
  });
  try {
    return await body(side);
  } finally {
    await endServers(side);
  }
}

const key = (name: string, value: string) => ({ [`OCF_RESKEY_${name}`]: value });
const nothing = () => undefined;

type Broken = {
  readonly name: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly happens?: (side: Side) => unknown;
};

const broken: readonly Broken[] = [
  { name: 'pg_ctl missing', env: key('pgctl', '/no/such/pg_ctl') },
  { name: 'psql missing', env: key('psql', '/no/such/psql') },
  { name: 'a configuration file that does not exist', env: key('config', '/no/such/postgresql.conf') },
  { name: 'a user that does not exist', env: key('pgdba', 'no_user') },
  { name: 'an unknown rep_mode', env: key('rep_mode', 'both') },
  { name: 'a port that is no number', env: key('pgport', 'five') },
  { name: 'no socketdir', env: key('socketdir', '') },
  { name: 'no master_ip', env: key('master_ip', '') },
  { name: 'no node_list', env: key('node_list', '') },
  {
    name: 'a clone that is not promotable',
    env: { OCF_RESKEY_CRM_meta_promotable: 'false', OCF_RESKEY_CRM_meta_master_max: '0' },
  },
  {
    name: 'a configuration file that cannot be read by the server',
    happens: (side) => appendFileSync(join(dataFolder(side, 'n1'), 'postgresql.conf'), "max_connections = 'many\n"),
  },
  { name: 'tmpdir gone', happens: (side) => rmSync(join(nodeFolder(side, 'n1'), 'tmp'), { recursive: true }) },
  {
    name: 'tmpdir gone, in mode sync',
    env: key('rep_mode', 'sync'),
    happens: (side) => rmSync(join(nodeFolder(side, 'n1'), 'tmp'), { recursive: true }),
  },
  {
    name: 'the socket directory gone',
    happens: (side) => rmSync(join(nodeFolder(side, 'n1'), 'sock'), { recursive: true }),
  },
  { name: 'the pid file gone', happens: (side) => rmSync(join(dataFolder(side, 'n1'), 'postmaster.pid')) },
  {
    name: 'no tool of Pacemaker',
    happens: (side) => rmSync(join(nodeFolder(side, 'n1'), 'sbin'), { recursive: true }),
  },
];

export const brokenStops: readonly Case<Rig>[] = broken.map(({ name, env, happens = nothing }, index) => ({
  name: `stop with ${name} ends the server`,
  level: 'full',
  play: (rig) =>
    withSide(rig, { name: `broken-${index}` }, async (side) => {
      const started = await call(side, { action: 'start', node: 'n1' });
      happens(side);
      const { exit, output } = await call(side, { action: 'stop', node: 'n1', env });
      return [
        ...(started.exit === 0 ? [] : [`start answered ${String(started.exit)}: ${started.output}`]),
        ...(exit === 0 ? [] : [`stop answered ${String(exit)}: ${output}`]),
        ...(postmaster(side, 'n1') === undefined ? [] : ['the server still runs']),
      ];
    }),
}));

export const deadServer: Case<Rig> = {
  name: 'start of a server that dies says what its log says last',
  level: 'full',
  play: (rig) =>
    withSide(rig, { name: 'dead' }, async (side) => {
      appendFileSync(join(dataFolder(side, 'n1'), 'postgresql.conf'), "shared_preload_libraries = 'no_such_library'\n");
      const began = performance.now();
      const { exit, output } = await call(side, { action: 'start', node: 'n1' });
      const reason = /^ocf-exit-reason:.*could not access file "no_such_library"/m.test(output);
      return [
        ...(exit === 1 ? [] : [`answered ${String(exit)}`]),
        ...(reason ? [] : [`the exit reason does not quote the log:\n${output}`]),
        ...(performance.now() - began < 10_000 ? [] : ['it took more than ten seconds']),
      ];
    }),
};

/**
 * The query never succeeds, so the start waits until its deadline. An agent that ignores its startup ends after 41 s.
 */
export const slowStartup: Case<Rig> = {
  name: 'an agent that needs 14 s to load deducts that time from its time-out',
  level: 'full',
  play: (rig) =>
    withSide(rig, { name: 'slow', parameters: { monitor_sql: 'select * from no_such_table' } }, async (side) => {
      // The launcher is a bash script, and bash reads this file first.
      const delay = join(nodeFolder(side, 'n1'), 'delay.sh');
      writeFileSync(delay, 'unset BASH_ENV; sleep 14\n');
      const env = { BASH_ENV: delay, ...key('CRM_meta_timeout', '30000') };
      const began = performance.now();
      const { exit, output } = await call(side, { action: 'start', node: 'n1', env });
      const seconds = (performance.now() - began) / 1000;
      // The limit allows for a busy machine.
      return exit === 1 && seconds < 39 ? [] : [`exit code ${String(exit)} after ${seconds.toFixed(1)} s:\n${output}`];
    }),
};

const secret = 'hunter2-never-to-be-seen';

/** Between fork and exec a child is still the agent, or the script that has become it. */
function isChild(command: string, agent: string): boolean {
  return command !== '' && command !== agent && !/^\/bin\/bash\0.*cfpgsql\0/.test(command);
}

/** Looks at the agent's processes as long as it runs: no command line holds the secret, and no child's environment. */
function watching(found: string[]): (pid: number) => void {
  return (agent) => {
    const look = () => {
      const members = family(agent);
      for (const pid of members) {
        const command = readProc(pid, 'cmdline');
        if (command.includes(secret))
          found.push(`the command line of ${command.replaceAll('\0', ' ')} holds the secret`);
        const child = isChild(command, readProc(agent, 'cmdline'));
        if (child && readProc(pid, 'environ').includes(secret)) found.push(`the environment of ${command} holds it`);
      }
      if (readProc(agent, 'stat') !== '' && !readProc(agent, 'stat').includes(') Z ')) setImmediate(look);
    };
    look();
  };
}

export const secrets: Case<Rig> = {
  name: 'secrets are in no command line, no environment of a child, no message and no readable file',
  level: 'full',
  play: (rig) =>
    withSide(
      rig,
      { name: 'secrets', parameters: pair('async', { primary_conninfo_opt: `password=${secret}` }) },
      async (side) => {
        const found: string[] = [];
        const env = { ...key('monitor_user', 'postgres'), ...key('monitor_password', secret) };
        for (const action of ['start', 'monitor', 'promote', 'monitor', 'demote', 'stop']) {
          const { output } = await call(side, { action, node: 'n1', env, watch: watching(found) });
          if (output.includes(secret)) found.push(`${action} prints the secret`);
          const server = postmaster(side, 'n1');
          if (server !== undefined && readProc(server, 'environ').includes(secret))
            found.push('the server has it in its environment');
        }
        const note = readFileSync(join(nodeFolder(side, 'n1'), 'tmp/recovery.conf'), 'utf8');
        return [...new Set(found), ...(note.includes(secret) ? [] : ['the secret did not even reach recovery.conf'])];
      },
    ),
};

/** The type of the only line in pg_hba.conf, and the setting `ssl`. */
const encryptions = [
  ['hostssl', 'on'],
  ['hostnossl', 'on'],
  ['host', 'off'],
] as const;

export const overTcp: readonly Case<Rig>[] = encryptions.map(([type, ssl], n) => ({
  name: `the agent connects over TCP where only a ${type} line admits it, with ssl = ${ssl}`,
  level: 'full',
  play: (rig) =>
    withSide(rig, { name: type, parameters: { pghost: `127.0.7.${n + 1}`, pgport: '15433' } }, async (side) => {
      const data = dataFolder(side, 'n1');
      const { key: privateKey, cert } = selfSigned();
      const files = {
        'server.key': privateKey,
        'server.crt': cert,
        'pg_hba.conf': `${type} all all 127.0.0.0/8 trust\n`,
      };
      for (const [name, text] of Object.entries(files))
        replaceFile(join(data, name), text, { ...rig.owner, mode: 0o600 });
      appendFileSync(join(data, 'postgresql.conf'), `ssl = ${ssl}\n`);
      const problems: string[] = [];
      for (const action of ['start', 'monitor', 'stop']) {
        const called = await call(side, { action, node: 'n1' });
        if (called.exit !== 0) problems.push(`${action}: ${JSON.stringify(called)}`);
      }
      return problems;
    }),
}));
