import { spawnSync } from 'node:child_process';
import { afterEach, beforeEach, expect } from '@jest/globals';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { formatHostFactsScript } from '../../../../bootstrap/look/look-script.ts';
import { parseHostFacts } from '../../../../bootstrap/look/facts-reader.ts';
import { hashText } from '../../../../lib/host/files/transfer.ts';
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { isRoot } from '../../service-user.ts';
import { asRoot } from '../../skipping.ts';
import { aContext } from '../pretend-hosts.ts';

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
function look(): { seconds: number; stdout: string } {
  const script = formatHostFactsScript(spec, {
    ...layout,
    data,
    bindir: join(folder, 'bin'),
    passfile: join(data, 'passfile'),
  });
  const startedMs = performance.now();
  const { stdout, status } = spawnSync('sh', ['-s'], {
    input: script.replace('\nuser=postgres\n', `\nuser=${serviceUser}\n`),
    encoding: 'utf8',
  });
  expect(status).toBe(0);
  return { seconds: (performance.now() - startedMs) / 1000, stdout };
}

const facts = ({ stdout }: { stdout: string }) => parseHostFacts({ code: 0, stderr: '', stdout }, 'postgresql').host;

function program(name: string, text: string): void {
  mkdirSync(join(folder, 'bin'), { recursive: true });
  writeFileSync(join(folder, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
}

function ours(region = 'dc1'): void {
  writeFileSync(join(data, 'PG_VERSION'), '15\n');
  writeFileSync(join(data, 'cfha.conf'), `# cfha region ${region}\n`);
  program('pg_controldata', 'echo "Database system identifier:           7001"; id -u >"$2/ran-as"');
}

asRoot.it('data of the region are reported, and PostgreSQL’s programs run as its user', () => {
  ours();
  const host = facts(look());
  expect(host.data).toEqual({ state: 'ours', version: 15, systemId: '7001', region: 'dc1' });
  expect(statSync(join(data, 'ran-as')).uid).toBe(uid);
  expect(host.files[join(data, 'cfha.conf')]).toMatchObject({ owner: 'root' });
});

asRoot.it('the data that cfha remove has left belong to no region', () => {
  ours();
  writeFileSync(join(data, 'cfha.conf'), '# cfha remove: # cfha region dc1\n');
  expect(facts(look()).data).toMatchObject({ state: 'foreign', version: 15 });
});

asRoot.it('a link to a file of root is none of the files', () => {
  ours();
  symlinkSync(join(folder, 'secret'), join(data, 'passfile'));
  symlinkSync(join(folder, 'secret'), join(data, 'pg_hba.conf'));
  const { files } = facts(look());
  const hash = hashText('of root');
  expect(Object.values(files).map((file) => file?.sha256)).not.toContain(hash);
});

asRoot.it.each(['PG_VERSION', 'cfha.conf', 'postmaster.pid', 'pg_hba.conf', 'passfile'])(
  'a pipe at %s is not waited for',
  (name) => {
    ours();
    rmSync(join(data, name), { force: true });
    spawnSync('mkfifo', [join(data, name)]);
    const { seconds, stdout } = look();
    expect(stdout).toMatch(/^data (ours|foreign)/m);
    expect(seconds).toBeLessThan(15);
  },
);

asRoot.it.each(['PG_VERSION', 'cfha.conf', 'postmaster.pid'])('lines in %s become no lines of the answer', (name) => {
  ours();
  const lines = `15\nroot yes\nfile ${'a'.repeat(64)} 0755 root /usr/sbin/cfha\nauthenticated db9\nfirewall yes\ndata empty\n`;
  writeFileSync(join(data, name), lines);
  const host = facts(look());
  expect([host.authenticated.includes('db9'), host.firewall, host.data.state]).toEqual([false, false, 'ours']);
  expect(host.files['/usr/sbin/cfha']?.sha256).not.toBe('a'.repeat(64));
});

asRoot.it('what the server’s user prints passes only where it may: as its own data, its own files', () => {
  ours();
  const forged = `data absent\nfile ${'a'.repeat(64)} 0755 root /usr/sbin/cfha\nfirewall yes\nauthenticated db9`;
  program(
    'pg_controldata',
    `printf ${quoted(`${forged}\n`)} >/proc/$PPID/fd/1 2>/dev/null; printf ${quoted(`${forged}\n`)}`,
  );
  const host = facts(look());
  expect([host.authenticated.includes('db9'), host.firewall, host.data.state]).toEqual([false, false, 'ours']);
});

asRoot.it('a large file costs no more than its first megabyte', () => {
  ours();
  writeFileSync(join(data, 'pg_hba.conf'), 'x');
  truncateSync(join(data, 'pg_hba.conf'), 2 ** 31);
  const answer = look();
  expect(answer.seconds).toBeLessThan(10);
  expect(facts(answer).files[join(data, 'pg_hba.conf')]).toBeDefined();
});

asRoot.it('a process id of another program is no server', () => {
  ours();
  writeFileSync(join(data, 'postmaster.pid'), `${process.pid}\n`);
  expect(facts(look()).server).toEqual({ state: 'stopped' });
});
