// Runs scripts and commands that have secrets under strace(1), which records the arguments of every program.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { moveSecretsToInput } from '../../../../bootstrap/engine/secret-parameters.ts';
import { buildSettingTest, settingTestCall } from '../../../../bootstrap/server/setting-test.ts';
import type { Argv, Exec } from '../../../../lib/host/processes/exec.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { formatCommandLine } from '../../../../lib/host/processes/shell.ts';
import { parseCibConfiguration } from '../../../../lib/pacemaker/cib/configuration.ts';
import type { CibFacts } from '../../../../status/facts/cib-facts.ts';
import { collectNodeFiles } from '../../../../verify/support-report/node-files.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { asSuperuser, contextOf, create, must, type Server } from '../../../harness/bootstrap/server.ts';
import { inRelease } from '../../../harness/platforms/in-release.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';
import { expect } from '../../../harness/waiting.ts';
import { facts, formatCibWith } from '../../../unit/verify/pretend-nodes.ts';
import { callWith, type NodeCall } from '../../../../lib/host/node-calls/call.ts';
import { inspectCopyCall } from '../../../../status/collect/inspection/files.ts';
import { inspectNodeCall } from '../../../../verify/static/node-calls.ts';

/** Keeps a program from this machine's network, from the sockets of its services, and from root's files. */
const isolation = [
  'unshare',
  '--net',
  '--mount',
  'sh',
  '-ec',
  'mount -t tmpfs run /run; mount -t tmpfs root /root; exec "$@"',
  'isolate',
] as const;

/** `work` gets the words that trace a command. Throws if a program has had `canary` in an argument. */
async function trace<T>({ root }: Server, work: (prefix: Argv) => Promise<T>): Promise<T> {
  installPackages({ strace: '/usr/bin/strace' });
  const file = join(root, 'trace');
  const output = await work([...isolation, 'strace', '-fqq', '--seccomp-bpf', '-eexecve', '-s99999', `-o${file}`]);
  const calls = readFileSync(file, 'utf8').split('\n');
  expect(
    calls.some((call) => /runuser|timeout/.test(call)),
    'strace has recorded the programs',
  );
  expectEqual(
    calls.filter((call) => call.includes('canary')),
    [],
    'calls with a secret',
  );
  return output;
}

const traceScript = (server: Server, text: string): Promise<string> =>
  trace(server, (prefix) => must([...prefix, 'sh', '-s'], text));

function traceCall<Request, Answer>(server: Server, call: NodeCall<Request, Answer>, request: Request, as = {}) {
  return trace(server, (prefix) =>
    callWith((command) => localExec({ ...command, argv: [...prefix, ...command.argv] }), call, request, as),
  );
}

function buildCibWithSecrets({ root, bindir }: Server): CibFacts {
  const { cib } = facts();
  const attributes = {
    pgctl: `${bindir}/pg_ctl`,
    pgdata: root,
    primary_conninfo_opt: 'password=canary sslpassword=canary',
    monitor_password: 'canary',
  };
  return { ...cib, postgres: { ...cib.postgres, attributes } };
}

async function testLogin(server: Server): Promise<void> {
  const { layout } = await create(server);
  writeFileSync(join(layout.data, 'pg_hba.conf'), 'local all postgres peer\nlocal replication copier scram-sha-256\n');
  await asSuperuser(server, "CREATE ROLE copier LOGIN REPLICATION PASSWORD ' my canary '; SELECT pg_reload_conf()");
  const logIn = async (options: string): Promise<string> => {
    const login = {
      repuser: 'copier',
      pgport: String(server.port),
      psql: `${server.bindir}/psql`,
      primary_conninfo_opt: options,
    };
    // The name of the other node is the directory of the server's socket.
    const cibText = formatCibWith({ ...buildCibWithSecrets(server).postgres.attributes, ...login }, server.root);
    const { host } = await traceCall(server, inspectNodeCall, { cibText, resource: 'postgresql', node: 'db1' });
    return Object.values(host.refusedLogins)[0] ?? 'yes';
  };
  const passfile = join(server.root, 'passfile');
  await must(['install', '-o', 'postgres', '-m', '600', '/dev/null', passfile]);
  writeFileSync(passfile, '*:*:*:copier: my canary \n');
  for (const [options, wanted] of [
    ["password=' my canary ' sslpassword=canary", 'yes'],
    [`passfile=${passfile}`, 'yes'],
    ['password=canary', 'password authentication failed'],
  ] as const) {
    const output = await logIn(options);
    expect(output.includes(wanted), `${options}: ${output}`);
  }
}

const runIsolated: Exec = (command) => localExec({ ...command, argv: [...isolation, ...command.argv] });

/** Returns a script of all commands that a report has run. */
async function listReportCommands(cib: CibFacts): Promise<string> {
  const lines: string[] = [];
  const exec: Exec = (command) => {
    lines.push(`${formatCommandLine(command.argv)} </dev/null`);
    return runIsolated(command);
  };
  await collectNodeFiles(exec, cib, {});
  return [...lines, 'true'].join('\n');
}

async function testScripts(server: Server): Promise<void> {
  const cib = buildCibWithSecrets(server);
  const cibText = formatCibWith(cib.postgres.attributes);
  await traceCall(server, inspectNodeCall, { cibText, resource: 'postgresql', node: 'db1' });
  await traceScript(server, await listReportCommands(cib));
  const restore = { user: 'postgres', command: 'TOKEN=canary printenv TOKEN >%p', file: 'WAL' };
  const restored = await traceCall(
    server,
    inspectCopyCall,
    { pgdata: server.root, tablespaces: [], restore },
    { user: 'postgres' },
  );
  expectEqual(restored.restoreFailure, null, 'the test of restore_command');
  await traceCall(
    server,
    settingTestCall,
    buildSettingTest(contextOf(server, { settings: { 'app.jwt_secret': 'canary' } })),
  );
}

const testPcs = (): Promise<void> =>
  inRelease('bookworm', async ({ run, shell }) => {
    const secret = `canary "a" & <b> \\1 /c/ 'é'`;
    const creation = ['pcs', '-f', '/cib', 'stonith', 'create', 'pdu', 'fence_apc_snmp', 'ip=127.0.0.1'] as const;
    const { argv, input = '' } = moveSecretsToInput([...creation, `snmp_priv_passwd=${secret}`]);
    expect(!argv.join().includes('canary'), argv.join(' '));
    const { code, stderr } = await run(argv, { input });
    expect(code === 0, stderr);
    const { resources } = parseCibConfiguration(await shell('CIB_file=/cib cibadmin --query'));
    expectEqual(resources['pdu']?.attributes, { ip: '127.0.0.1', snmp_priv_passwd: secret }, 'the device');
  });

async function testProcessList(server: Server): Promise<void> {
  const exec: Exec = (command) =>
    runIsolated({ ...command, argv: ['sh', '-c', '"$@"; exit', 'unremarkable', ...command.argv] });
  const { files } = await collectNodeFiles(exec, buildCibWithSecrets(server), {});
  const list = files.find(({ name }) => name === 'machine.txt')?.text ?? '';
  expect(/ sh$/m.test(list) && !list.includes('unremarkable'), list);
}

const labels = ['security'] as const;

export const argumentCases: readonly Case<Server>[] = [
  { name: 'verify logs in with a secret that is in no argument', level: 'full', labels, play: testLogin },
  {
    name: 'the scripts of verify, report and the preflight put no secret in an argument',
    level: 'full',
    labels,
    play: testScripts,
  },
  { name: 'a secret option reaches the CIB through no argument of pcs', level: 'full', labels, play: testPcs },
  { name: 'a report has no argument of a foreign process', level: 'full', labels, play: testProcessList },
];
