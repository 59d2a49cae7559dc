// Chooses the login for a host. A name in ssh_config may belong to another region's host, so that host must show the
// file's address.
import { addAbortListener } from 'node:events';
import { monotonicMs } from '../clock.ts';
import { isSameAddress } from '../network/address.ts';
import { describeSshErrors, remoteArgv, sshCommand, sshFailureCode, type SshTarget } from './ssh.ts';
import { startConversation } from '../processes/long-running.ts';
import { describeLogin, listLogins, type Login, type NamedTarget } from './logins.ts';

export type LoginChoice = SshTarget | Readonly<{ problem: string }>;

/** `locateControl` returns the ControlPath for a login. `signal` ends the attempts. */
type Attempts = Readonly<{ locateControl: (login: SshTarget) => string; signal: AbortSignal }>;

/** Returns the first login that works. A single possible login is returned untested. */
export async function chooseLogin(target: NamedTarget, attempts: Attempts): Promise<LoginChoice> {
  const logins = await listLogins(target);
  if (logins.length === 1) return target;
  const problems: string[] = [];
  const silent = new Set<string>();
  for (const login of logins) {
    const place = `${login.address} ${login.port}`;
    if (silent.has(place) || attempts.signal.aborted) continue;
    const beganMs = monotonicMs();
    const failure = await testLogin(login, target.address, attempts);
    if (failure === undefined) return login;
    problems.push(`as ${describeLogin(login)}: ${failure.says}`);
    // Another user would wait as long in vain.
    if (failure.code === sshFailureCode && monotonicMs() - beganMs >= getConnectMs(login)) silent.add(place);
  }
  return { problem: problems.join('; ') };
}

const getConnectMs = ({ connectSeconds = 10 }: SshTarget): number => connectSeconds * 1000;

/**
 * Returns why a login is of no use. A plain one must succeed, and any other must give root's rights on the host with
 * this address.
 */
async function testLogin(
  login: Login,
  address: string,
  { locateControl, signal }: Attempts,
): Promise<Readonly<{ code: number; says: string }> | undefined> {
  const addresses: string[] = [];
  const remote = remoteArgv(login.user, { argv: ['ip', '-o', 'address'] });
  const ssh = startConversation(sshCommand(login, locateControl(login), remote), {
    onLine: (line) => void addresses.push(/ inet6? ([^ /]+)/.exec(line)?.[1] ?? ''),
  });
  using _limit = setTimeout(ssh.abandon, 3 * getConnectMs(login));
  using _closing = addAbortListener(signal, ssh.abandon);
  const code = (await ssh.end()) ?? sshFailureCode;
  const hasAddress = addresses.some((one) => isSameAddress(one, address));
  if (hasAddress || (login.isPlain && code !== sshFailureCode)) return undefined;
  const says = code === 0 ? `that host does not have the address ${address}` : describeSshErrors(ssh.readErrors());
  return { code, says };
}
