import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { stringify } from 'yaml';
import {
  fingerprintFile,
  resolveConfiguredPath,
  writeFileArgv,
  readSmallFile,
  hashText,
} from '../../../../lib/host/files/transfer.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { openLogFile, maskSecrets } from '../../../../lib/host/log.ts';
import { formatCommandLine, quoted } from '../../../../lib/host/processes/shell.ts';
import { remoteArgv, sshArgv, type SshTarget } from '../../../../lib/host/ssh/ssh.ts';
import { parsePairSpec } from '../../../../sites/config/pair-file.ts';
import { aGlobalFile } from '../../sites/pretend-sites.ts';

let folder = '';
// Root puts its files only where root alone can write: not into /tmp.
beforeAll(() => void (folder = mkdtempSync(join(process.geteuid?.() === 0 ? '/run' : tmpdir(), 'cfha-host-'))));
afterAll(() => rmSync(folder, { recursive: true }));

describe('a shell', () => {
  it('reads quoted words back as they are', async () => {
    const text = fc.string({ unit: 'binary-ascii' }).filter((word) => !word.includes('\0'));
    const property = fc.property(fc.array(text, { minLength: 1, maxLength: 5 }), async (words) => {
      const { stdout } = await localExec({ argv: ['sh', '-c', `printf '%s\\0' ${formatCommandLine(words)}`] });
      expect(stdout.split('\0').slice(0, -1)).toEqual(words);
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it('is not troubled by plain words', () => {
    expect([quoted('a=b:c/d'), quoted(''), quoted("it's")]).toEqual(['a=b:c/d', "''", `'it'\\''s'`]);
  });
});

describe('a local command', () => {
  it('ends with its code and words, and an outcome if it has none', async () => {
    expect(await localExec({ argv: ['sh', '-c', 'cat; echo e >&2; exit 3'], input: 'in' })).toEqual({
      code: 3,
      stdout: 'in',
      stderr: 'e\n',
    });
    expect(await localExec({ argv: ['/no/such/program'] })).toMatchObject({ code: undefined, failure: 'not found' });
    expect(await localExec({ argv: ['sleep', '9'], timeoutMs: 50 })).toMatchObject({
      code: undefined,
      failure: 'timed out',
    });
  });

  it('sees none of our environment', async () => {
    expect(
      (await localExec({ argv: ['env'] })).stdout.split('\n').filter((line) => !/^(PWD|_|SHLVL)=/.test(line)),
    ).toEqual(['PATH=/usr/sbin:/usr/bin:/sbin:/bin', 'LC_ALL=C', '']);
  });

  it('has a process group of its own, so that Ctrl-C does not reach it', async () => {
    const { stdout } = await localExec({
      argv: ['sh', '-c', 'echo $$; ps -o pgid= -p $$ || cut -d " " -f 5 /proc/$$/stat'],
    });
    const [pid, group] = stdout.trim().split(/\s+/);
    expect(group).toBe(pid);
  });
});

describe('ssh', () => {
  const target = { address: '10.77.0.11', user: 'root', port: 22 };

  function writeConfig(name: string, text: string): string {
    const path = join(folder, `ssh_config-${name}`);
    writeFileSync(path, `Host ${target.address}\n${text}`);
    return path;
  }

  /** Returns the options that ssh itself would apply to our command line. */
  function effectiveOptions(to: SshTarget): Readonly<Record<string, string>> {
    const [program, ...words] = sshArgv(to, '/tmp/x/%C', ['true']);
    const lines = execFileSync(program, words.toSpliced(words.indexOf('-T'), 0, '-G'), { encoding: 'utf8' }).split(
      '\n',
    );
    return Object.fromEntries(lines.map((line) => [line.split(' ', 1)[0] ?? '', line.slice(line.indexOf(' ') + 1)]));
  }

  it('gets the command as one quoted line, never as something to interpret', () => {
    const argv = sshArgv(target, '/tmp/x/%C', remoteArgv('root', { argv: ['echo', '$(reboot); a b'] }));
    expect(argv.slice(-3)).toEqual([
      '--',
      '10.77.0.11',
      "env PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C echo '$(reboot); a b'",
    ]);
    expect(argv).toContain('BatchMode=yes');
    expect(argv).toContain('StrictHostKeyChecking=accept-new');
  });

  it('requires a known host if a file of known hosts is given', () => {
    const argv = sshArgv({ ...target, known_hosts: '/k', identity: '/i' }, '/c', ['true']);
    expect(argv).toEqual(
      expect.arrayContaining(['StrictHostKeyChecking=yes', 'UserKnownHostsFile=/k', 'IdentityFile=/i']),
    );
  });

  it.each([
    ['yes', 'true'],
    ['no', 'accept-new'],
    ['off', 'accept-new'],
    ['ask', 'accept-new'],
    ['accept-new', 'accept-new'],
  ])('with StrictHostKeyChecking %s in ssh_config, ssh applies %s', (configured, effective) => {
    const configFile = writeConfig(configured, `StrictHostKeyChecking ${configured}\n`);
    expect(effectiveOptions({ ...target, configFile })).toMatchObject({ stricthostkeychecking: effective });
  });

  it('with known_hosts, ssh applies yes whatever ssh_config allows', () => {
    const configFile = writeConfig('known', 'StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n');
    const options = effectiveOptions({ ...target, configFile, known_hosts: '/etc/cfha/hosts' });
    expect(options).toMatchObject({ stricthostkeychecking: 'true', userknownhostsfile: '/etc/cfha/hosts' });
  });

  it('applies the known_hosts of global.yaml', () => {
    const read = parsePairSpec(stringify({ ...aGlobalFile, ssh: { known_hosts: '/etc/cfha/hosts' } }));
    if ('problems' in read) throw new Error(JSON.stringify(read.problems));
    const options = effectiveOptions({ ...read.spec.ssh, address: target.address });
    expect(options).toMatchObject({ stricthostkeychecking: 'true', userknownhostsfile: '/etc/cfha/hosts' });
  });

  it('forwards nothing and runs no command of ssh_config', () => {
    const lines = [
      'ForwardAgent yes',
      'ForwardX11 yes',
      'LocalForward 5000 localhost:22',
      'RemoteForward 5001 localhost:22',
      'DynamicForward 5002',
      'Tunnel yes',
      'GSSAPIDelegateCredentials yes',
      'PermitLocalCommand yes',
      'LocalCommand touch /nowhere/at/all',
      'RemoteCommand id',
      'BatchMode no',
    ];
    const options = effectiveOptions({ ...target, configFile: writeConfig('forwarding', `${lines.join('\n')}\n`) });
    expect(options).toMatchObject({
      forwardagent: 'no',
      forwardx11: 'no',
      tunnel: 'false',
      gssapidelegatecredentials: 'no',
      permitlocalcommand: 'no',
      batchmode: 'yes',
      clearallforwardings: 'yes',
    });
    expect(Object.keys(options)).not.toEqual(expect.arrayContaining(['remotecommand']));
  });

  it('becomes root by sudo without a question', () => {
    expect(remoteArgv('admin', { argv: ['id'] }).slice(0, 3)).toEqual(['sudo', '-n', 'env']);
  });
});

describe('a file', () => {
  const me = userInfo().username;

  it('is put whole, with mode and owner', async () => {
    const path = join(folder, 'new/file');
    const result = await localExec({
      argv: writeFileArgv({ path, mode: '0600', owner: me, bytes: 3 }, '0700'),
      input: 'abc',
    });
    expect(result).toMatchObject({ code: 0, stderr: '' });
    expect([
      readFileSync(path, 'utf8'),
      statSync(path).mode & 0o777,
      statSync(join(folder, 'new')).mode & 0o777,
    ]).toEqual(['abc', 0o600, 0o700]);
  });

  it('that arrives in part leaves the old one', async () => {
    const path = join(folder, 'old');
    writeFileSync(path, 'old');
    const result = await localExec({ argv: writeFileArgv({ path, mode: '0600', owner: me, bytes: 9 }), input: 'new' });
    expect(result).toMatchObject({ code: 1, stderr: 'the transfer of the file was incomplete\n' });
    expect(readFileSync(path, 'utf8')).toBe('old');
  });

  it('is read if it is small and text, or it is said why not', () => {
    writeFileSync(join(folder, 'a'), 'text');
    expect(readSmallFile(join(folder, 'a'))).toEqual({ text: 'text' });
    expect(readSmallFile(join(folder, 'a'), 2)).toEqual({ problem: 'is larger than the limit of 2 bytes' });
    expect([readSmallFile(folder), readSmallFile('/no/such')]).toEqual([
      { problem: 'is not a file' },
      { problem: 'does not exist' },
    ]);
  });

  it('has a fingerprint', async () => {
    writeFileSync(join(folder, 'f'), 'text');
    expect(await fingerprintFile(join(folder, 'f'))).toMatchObject({ bytes: 4, sha256: hashText('text') });
  });

  it('is named from a folder or from home', () => {
    expect([
      resolveConfiguredPath('/f', 'a'),
      resolveConfiguredPath('/f', '/a'),
      resolveConfiguredPath('/f', '~/a').endsWith('/a'),
    ]).toEqual(['/f/a', '/a', true]);
  });
});

describe('the log', () => {
  it('holds lines without secrets', async () => {
    const path = join(folder, 'log/cfha.log');
    const log = await openLogFile(path, ['geheim']);
    log.write('command', { failed: 'the password geheim is wrong' });
    await log.close();
    const text = readFileSync(path, 'utf8');
    expect(text).toContain('the password *** is wrong');
    expect(JSON.parse(text)).toMatchObject({ message: 'command' });
  });

  it('that cannot be written is none', async () => {
    writeFileSync(join(folder, 'no-folder'), '');
    const log = await openLogFile(join(folder, 'no-folder/log'), []);
    log.write('x');
    await log.close();
    expect(maskSecrets('a geheim b', ['geheim', 'a'])).toBe('a *** b');
  });
});
