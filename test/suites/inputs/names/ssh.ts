// The real ssh opens the key and the known_hosts file that cfha names. The sshd is the test’s own, at the end of a
// pipe.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sshArgv, type SshTarget } from '../../../../lib/host/ssh/ssh.ts';
import { expectEqual } from '../../../harness/bootstrap/goals.ts';
import { must, type Server } from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { installPackages } from '../../../harness/suite/debian-packages.ts';

const folders = ['Team Drive', `it's, "büro" #1`, '100%', '%h', '${HOME}', '~ a\\b\\\\c'];
const host: SshTarget = { address: 'db1', user: 'root', port: 22, configFile: '/dev/null' };

async function showKnownHosts({ root }: Server): Promise<void> {
  installPackages({ 'openssh-client': '/usr/bin/ssh' });
  for (const folder of folders) {
    const file = join(root, folder);
    writeFileSync(file, '');
    const [program, ...words] = sshArgv({ ...host, identity: file, known_hosts: file }, 'none', ['true']);
    const shown = await must([program, ...words.toSpliced(words.indexOf('-T'), 0, '-G')]);
    expectEqual(/^userknownhostsfile (.*)$/m.exec(shown)?.[1], file, 'the file that ssh shows');
  }
}

/**
 * Returns an ssh_config that starts an sshd for each connection. `key` is both the host's key and the only one that it
 * admits.
 */
async function configureSshd(root: string, key: string): Promise<string> {
  installPackages({ 'openssh-server': '/usr/sbin/sshd' });
  mkdirSync('/run/sshd', { recursive: true });
  await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key]);
  const [ofServer, ofClient] = [join(root, 'sshd_config'), join(root, 'ssh_config')];
  writeFileSync(ofServer, `HostKey ${key}\nAuthorizedKeysFile ${key}.pub\nStrictModes no\n`);
  writeFileSync(ofClient, `KexAlgorithms curve25519-sha256\nProxyCommand /usr/sbin/sshd -i -f ${ofServer}\n`);
  return ofClient;
}

async function logIn({ root }: Server): Promise<void> {
  const key = join(root, 'db1.key');
  const configFile = await configureSshd(root, key);
  for (const folder of folders) {
    const [identity, knownHosts] = [join(root, folder, 'key'), join(root, folder, 'known_hosts')];
    mkdirSync(join(root, folder));
    copyFileSync(key, identity);
    writeFileSync(knownHosts, `db1 ${readFileSync(`${key}.pub`, 'utf8')}`);
    for (const file of [identity, join(root, '%h.key')])
      await must(sshArgv({ ...host, configFile, identity: file, known_hosts: knownHosts }, 'none', ['true']));
  }
}

/** Only an ssh-agent has the key, as for a key with a passphrase. ssh is started as cfha starts it. */
async function logInByAgent({ root }: Server): Promise<void> {
  const [key, knownHosts] = [join(root, 'agent.key'), join(root, 'agent.hosts')];
  const configFile = await configureSshd(root, key);
  writeFileSync(knownHosts, `db1 ${readFileSync(`${key}.pub`, 'utf8')}`);
  const locate = (name: string) => JSON.stringify(import.meta.resolve(`../../../../lib/host/processes/${name}.ts`));
  const target = JSON.stringify({ ...host, configFile, known_hosts: knownHosts });
  const program = `import { sshCommand } from ${locate('ssh')}; import { localExec } from ${locate('local')};
const { stdout, stderr } = await localExec(sshCommand(${target}, 'none', ['sh', '-c', 'echo \${SSH_AUTH_SOCK:-not forwarded}']));
console.log(stdout || stderr);`;
  const withKey = ['ssh-agent', 'sh', '-ec', 'ssh-add -q "$0"; exec "$@"', key] as const;
  const said = await must([...withKey, process.execPath, '--input-type=module', '-e', program]);
  expectEqual(said.trim(), 'not forwarded', 'the agent on the host');
}

export const sshCases: readonly Case<Server>[] = [
  { name: 'names: ssh -G reads paths with blanks, quotes, % and ${', level: 'release', play: showKnownHosts },
  { name: 'names: ssh logs in with files at such paths, and with a token in a path', level: 'full', play: logIn },
  {
    name: 'names: ssh logs in with a key of ssh-agent, and does not forward the agent',
    level: 'full',
    play: logInByAgent,
  },
];
