// What cfha does for SELinux, as far as a kernel without it can show.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildLabelQuestion } from '../../../../bootstrap/storage/selinux.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { runInOwnUnitArgv } from '../../../../lib/host/processes/systemd.ts';
import { contextOf, must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';
import { placeStandIns } from './stand-ins.ts';
import { labelDirectoryCall, readLabels } from '../../../../bootstrap/storage/labels.ts';
import type { Argv, Exec } from '../../../../lib/host/processes/exec.ts';

/** Runs a unit's program without the caller's descriptors. */
const detachedRun =
  'while [ "$1" != -- ]; do [ "$1" != --pipe ] || exit 1; shift; done; shift; exec "$@" </dev/null >/dev/null 2>&1 3>&- 4>&-';

async function runWithoutDescriptors({ root }: Server): Promise<void> {
  const unit = runInOwnUnitArgv(['sh', '-c', 'cat; ls /run; echo off >&2; exit 2'], 60);
  const run = async (systemdRun: string, mode: string): Promise<readonly unknown[]> => {
    const script = `mount -nt tmpfs -o ${mode} run /run && "$@"; code=$?; ls /run; exit $code`;
    const { code, stdout, stderr } = await localExec({
      argv: [
        ...placeStandIns(root, { 'systemd-run': systemdRun }),
        'unshare',
        '--mount',
        'sh',
        '-c',
        script,
        'sh',
        ...unit,
      ],
      input: 'password=secret\n',
    });
    return [code, stdout, stderr.trim().split(': ').at(-1)];
  };
  assert.deepEqual(await run(detachedRun, 'rw'), [2, 'password=secret\n', 'off']);
  assert.deepEqual(await run('stat -c %U:%a /run/* >&2; exit 1', 'rw'), [1, '', 'root:700']);
  assert.deepEqual(await run(detachedRun, 'ro'), [1, '', 'Read-only file system']);
}

async function compileModule({ root }: Server): Promise<void> {
  installPackages({ secilc: '/usr/bin/secilc' });
  const sources = ['base-policy.cil', '../../../../packaging/selinux/el/cfha.cil'].map((name) =>
    join(import.meta.dirname, name),
  );
  const { code, stdout, stderr } = await localExec({ argv: ['secilc', '-vv', ...sources], cwd: root });
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stdout + stderr, /Disabling optional/);
  assert.match(readFileSync(join(root, 'file_contexts'), 'utf8'), /archive-wal.*postgresql_log_t/);
}

const execWith =
  (standIns: Argv): Exec =>
  (command) =>
    localExec({ ...command, argv: [...standIns, ...command.argv] });

async function findMissingLabels(server: Server): Promise<void> {
  const { root, port } = server;
  const { spec, layout } = contextOf(server, { log: { rotate: 'logrotate' } });
  const prepare =
    'cd "$0"; mkdir -p main/pg_tblspc own/PG_15 foreign/PG_15; chown postgres own; touch main/PG_VERSION; ln -s "$0/own" "$0/foreign" main/pg_tblspc';
  await must(['sh', '-euc', prepare, root]);
  const look = async (programType: string, ports: string): Promise<readonly string[]> => {
    const standIns = placeStandIns(root, {
      getenforce: 'echo Enforcing',
      matchpathcon: 'echo u:r:default_t:s0',
      semanage: `echo 'postgresql_port_t   tcp   ${ports}'`,
      stat: `case $2$4 in %C*/postgres) echo u:r:${programType}:s0 ;; %C*) [ -e "$4" ] && echo u:r:var_t:s0 ;; *) exec /usr/bin/stat "$@" ;; esac`,
    });
    const { labels = {} } = await readLabels(execWith(standIns), buildLabelQuestion(spec, layout, 'db1'));
    return Object.entries(labels).map(([name, { wanted, is = '' }]) => `label ${name} ${wanted} ${is}`.trim());
  };
  const [data, log, tablespace] = ['main', 'main/log', 'own'].map((name) => `label ${root}/${name} default_t var_t`);
  assert.deepEqual(await look('bin_t', '5432'), [data, log]);
  assert.deepEqual(await look('postgresql_exec_t', '5432, 9898'), [data, log, tablespace, `label tcp/${port} none`]);
  assert.equal((await look('postgresql_exec_t', '6000-10000, 5432')).at(-1), `label tcp/${port} postgresql_port_t`);
}

async function findUnlabelledDisk(server: Server): Promise<void> {
  const { root } = server;
  const { spec, layout } = contextOf(server, {});
  const standIns = placeStandIns(root, {
    getenforce: 'echo Enforcing',
    matchpathcon: 'echo u:r:postgresql_db_t:s0',
    semanage: 'true',
    restorecon: `echo "$*" >>${root}/restored`,
    stat: `case $2$4 in %C*/postgres) t=postgresql_exec_t ;; %C${root}) t=unlabeled_t ;; %C*) t=postgresql_db_t ;; *) exec /usr/bin/stat "$@" ;; esac; echo u:r:$t:s0`,
  });
  const { labels } = await readLabels(execWith(standIns), buildLabelQuestion(spec, layout, 'db1'));
  assert.deepEqual(labels?.[layout.data], { wanted: 'postgresql_db_t', is: 'unlabeled_t' });
  // Other users can change this path, so the service user runs restorecon.
  await must(['sh', '-c', 'chmod -R a+rx "$0"/bin-*; install -m 666 /dev/null "$0/restored"', root]);
  const request = { type: 'postgresql_db_t', pattern: '', folder: `${root}/absent`, user: 'postgres' };
  await labelDirectoryCall.run(request, { exec: execWith(standIns), say: () => undefined });
  assert.equal(readFileSync(join(root, 'restored'), 'utf8'), `${root}\n`);
}

async function findDeniedS3(server: Server): Promise<void> {
  const { spec, layout } = contextOf(server, {});
  const look = async (endpoint: string, allowed: string): Promise<string | undefined> => {
    const standIns = placeStandIns(server.root, {
      getenforce: 'echo Enforcing',
      matchpathcon: 'echo u:r:postgresql_db_t:s0',
      semanage: `printf '%s\\n' 'http_port_t  tcp  80, 443, 9000' 'unreserved_port_t  tcp  61000-65535, 1024-32767'`,
      selinux_check_access: `[ "$2 $4" = 'system_u:object_r:${allowed}:s0 name_connect' ]`,
      stat: 'case $2 in %C) echo u:r:postgresql_exec_t:s0 ;; *) exec /usr/bin/stat "$@" ;; esac',
    });
    const withS3 = { ...spec, backup: { repository: { s3: { endpoint } } } } as typeof spec;
    return (await readLabels(execWith(standIns), buildLabelQuestion(withS3, layout, 'db1'))).deniedS3Port;
  };
  assert.equal(await look('s3.example.com', 'none'), 'http_port_t');
  assert.equal(await look('s3.example.com:9000', 'http_port_t'), undefined);
  assert.equal(await look('s3.example.com:9001', 'http_port_t'), 'unreserved_port_t');
}

export const selinuxCases: readonly Case<Server>[] = [
  {
    name: 'EL: a unit gets its input without descriptors, and leaves no secret',
    level: 'release',
    labels: ['security'],
    play: runWithoutDescriptors,
  },
  { name: 'EL: the SELinux module of the .rpm compiles', level: 'release', play: compileModule },
  {
    name: 'EL: bootstrap finds the log, the tablespaces and the port that lack their labels',
    level: 'release',
    play: findMissingLabels,
  },
  {
    name: 'EL: bootstrap labels the top of a disk that an administrator has mounted',
    level: 'release',
    play: findUnlabelledDisk,
  },
  { name: 'EL: bootstrap finds that a confined server may not connect to S3', level: 'release', play: findDeniedS3 },
];
