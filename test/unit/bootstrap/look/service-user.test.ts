import { spawn, spawnSync } from 'node:child_process';
import { afterEach, beforeEach, expect } from '@jest/globals';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { toHostFacts } from '../../../../bootstrap/look/facts.ts';
import { hashText } from '../../../../lib/host/files/transfer.ts';
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { isRoot } from '../../service-user.ts';
import { asRoot } from '../../skipping.ts';
import { aContext } from '../pretend-hosts.ts';
import { buildLookRequest } from '../../../../bootstrap/look/look-request.ts';
import { lookAtHost } from '../../../../bootstrap/look/call.ts';
import { hashExecutable } from '../../../../bootstrap/look/files.ts';
import { readArchive } from '../../../../bootstrap/backup/archive/facts.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';

const uid = 65534;
let folder = '';
let data = '';

beforeEach(() => {
  folder = mkdtempSync(isRoot ? '/run/look-places-' : '/tmp/look-places-');
  chmodSync(folder, 0o755);
  data = join(folder, 'main');
  mkdirSync(data);
  chownSync(data, uid, uid);
  writeFileSync(join(folder, 'secret'), 'of root', { mode: 0o600 });
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const { spec, layout } = aContext();

const serviceUser = 'nobody';

/** The answer of a look at a host whose service user is `nobody`; `bindir` has pg_controldata and postgres. */
async function look() {
  const request = buildLookRequest(spec, {
    ...layout,
    data,
    bindir: join(folder, 'bin'),
    passfile: join(data, 'passfile'),
  });
  const startedMs = performance.now();
  const answer = await lookAtHost(createSpawnExec(), { ...request, user: serviceUser });
  return { seconds: (performance.now() - startedMs) / 1000, host: toHostFacts(answer, 'postgresql') };
}

const facts = async () => (await look()).host;

function program(name: string, text: string): void {
  mkdirSync(join(folder, 'bin'), { recursive: true });
  writeFileSync(join(folder, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
}

function ours(region = 'dc1'): void {
  writeFileSync(join(data, 'PG_VERSION'), '15\n');
  writeFileSync(join(data, 'cfha.conf'), `# cfha region ${region}\n`);
  program('pg_controldata', 'echo "Database system identifier:           7001"; id -u >"$2/ran-as"');
}

asRoot.it('data of the region are reported, and PostgreSQL’s programs run as its user', async () => {
  ours();
  const host = await facts();
  expect(host.data).toEqual({ state: 'ours', version: 15, systemId: '7001', region: 'dc1' });
  expect(statSync(join(data, 'ran-as')).uid).toBe(uid);
  expect(host.files[join(data, 'cfha.conf')]).toMatchObject({ owner: 'root' });
});

asRoot.it('the data that cfha remove has left belong to no region', async () => {
  ours();
  writeFileSync(join(data, 'cfha.conf'), '# cfha remove: # cfha region dc1\n');
  expect((await facts()).data).toMatchObject({ state: 'foreign', version: 15 });
});

asRoot.it('a link to a file of root is none of the files', async () => {
  ours();
  symlinkSync(join(folder, 'secret'), join(data, 'passfile'));
  symlinkSync(join(folder, 'secret'), join(data, 'pg_hba.conf'));
  const { files } = await facts();
  const hash = hashText('of root');
  expect(Object.values(files).map((file) => file.sha256)).not.toContain(hash);
});

asRoot.it.each(['PG_VERSION', 'cfha.conf', 'postmaster.pid', 'pg_hba.conf', 'passfile'])(
  'a pipe at %s is not waited for',
  async (name) => {
    ours();
    rmSync(join(data, name), { force: true });
    spawnSync('mkfifo', [join(data, name)]);
    const { seconds, host } = await look();
    expect(host.data.state).toMatch(/ours|foreign/);
    expect(seconds).toBeLessThan(15);
  },
);

asRoot.it.each(['PG_VERSION', 'cfha.conf', 'postmaster.pid'])(
  'lines in %s become no lines of the answer',
  async (name) => {
    ours();
    const lines = `15\nroot yes\nfile ${'a'.repeat(64)} 0755 root /usr/sbin/cfha\nauthenticated db9\nfirewall yes\ndata empty\n`;
    writeFileSync(join(data, name), lines);
    const host = await facts();
    expect([host.authenticated.includes('db9'), host.firewall, host.data.state]).toEqual([false, false, 'ours']);
    expect(host.files['/usr/sbin/cfha']?.sha256).not.toBe('a'.repeat(64));
  },
);

asRoot.it('what the server’s user prints passes only where it may: as its own data, its own files', async () => {
  ours();
  const forged = `data absent\nfile ${'a'.repeat(64)} 0755 root /usr/sbin/cfha\nfirewall yes\nauthenticated db9`;
  program(
    'pg_controldata',
    `printf ${quoted(`${forged}\n`)} >/proc/$PPID/fd/1 2>/dev/null; printf ${quoted(`${forged}\n`)}`,
  );
  const host = await facts();
  expect([host.authenticated.includes('db9'), host.firewall, host.data.state]).toEqual([false, false, 'ours']);
});

asRoot.it('a large file costs no more than its first megabyte', async () => {
  ours();
  writeFileSync(join(data, 'pg_hba.conf'), 'x');
  truncateSync(join(data, 'pg_hba.conf'), 2 ** 31);
  const answer = await look();
  expect(answer.seconds).toBeLessThan(10);
  expect(answer.host.files[join(data, 'pg_hba.conf')]).toBeDefined();
});

asRoot.it('a process id of another program is no server', async () => {
  ours();
  writeFileSync(join(data, 'postmaster.pid'), `${process.pid}\n`);
  expect((await facts()).server).toEqual({ state: 'stopped' });
});

asRoot.it('a server whose program an update has replaced still runs', async () => {
  ours();
  const file = join(folder, 'bin/postgres');
  copyFileSync('/bin/sleep', file);
  const server = spawn(file, ['60'], { argv0: 'sleep' });
  try {
    rmSync(file);
    program('postgres', '');
    writeFileSync(join(data, 'postmaster.pid'), `${server.pid}\n`);
    expect((await facts()).server).toEqual({ state: 'unanswering' });
  } finally {
    server.kill();
  }
});

asRoot.it('the executable is hashed again only after a change', async () => {
  const file = join(folder, 'secret');
  const { stamp = '', sha256 } = (await hashExecutable(file, undefined)) ?? {};
  const known = { stamp, sha256: 'known' };
  expect([sha256, await hashExecutable(file, known)]).toEqual([hashText('of root'), known]);
  writeFileSync(file, 'longer than before');
  expect(await hashExecutable(file, known)).toMatchObject({ sha256: hashText('longer than before') });
});

asRoot.it('an archive shows its identity and its backups', async () => {
  const read = () => readArchive(createSpawnExec(), data);
  expect(await read()).toEqual({ hasBackup: false });
  writeFileSync(join(data, 'cfha-archive.json'), '{}');
  mkdirSync(join(data, 'backups/2027'), { recursive: true });
  expect(await read()).toEqual({ identity: '{}', hasBackup: false });
  writeFileSync(join(data, 'backups/2027/backup.json'), '');
  expect(await read()).toEqual({ identity: '{}', hasBackup: true });
});
