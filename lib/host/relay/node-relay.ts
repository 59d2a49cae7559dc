// Opens a relay to a node of a region file or a sites file.
import { resolveSshFiles } from '../connections.ts';
import { isOwnAddress } from '../network/own-addresses.ts';
import type { Argv } from '../processes/exec.ts';
import { remoteArgv, sshCommand, stretchSshLimits, type SshSettings } from '../ssh/ssh.ts';
import { chooseLogin } from '../ssh/login-choice.ts';
import type { Dialogue } from '../terminal.ts';
import { openRelay, type Relay } from './caller-end.ts';

/** `timeout`: the seconds of `--timeout`. */
type NodeLogin = Readonly<{
  name: string;
  address: string;
  ssh: SshSettings;
  folder: string;
  timeout?: number | undefined;
}>;

/** The connection ends with the program `argv`, or after 30 s of silence. */
export function openNodeRelay(
  { name, address, ssh, folder, timeout }: NodeLogin,
  argv: Argv,
  dialogue: Dialogue,
): Relay {
  if (isOwnAddress(address)) return openRelay({ argv }, dialogue, timeout);
  const target = {
    ...resolveSshFiles(ssh, folder),
    name,
    address,
    aliveSeconds: 5,
    aliveCount: 5,
    ...stretchSshLimits(timeout),
  };
  const closed = new AbortController();
  let relay: Relay | undefined;
  return {
    reply: chooseLogin(target, { locateControl: () => 'none', signal: closed.signal }).then((login) => {
      if ('problem' in login) return login;
      if (closed.signal.aborted) return { problem: 'the connection was closed' };
      relay = openRelay(sshCommand(login, 'none', remoteArgv(login.user, { argv })), dialogue, timeout);
      return relay.reply;
    }),
    run: async (args) => relay?.run(args),
    close: () => {
      closed.abort();
      relay?.close();
    },
  };
}
