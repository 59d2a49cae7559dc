// Measures how long a standby has sent nothing. pg_stat_replication.reply_time cannot tell, because the standby's clock
// sets it.
import { formatUrlHost } from '../../../lib/host/network/address.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';

/** Returns the ms since the kernel has received data from this client; undefined if it shows no such connection. */
export async function measureSilenceMs(
  client: { readonly address: string; readonly port: number },
  exec: Exec,
): Promise<number | undefined> {
  const peer = `${formatUrlHost(client.address)}:${client.port}`;
  const { code, stdout } = await exec({
    argv: ['ss', '--no-header', '--tcp', '--info', '--numeric', 'dst', peer],
    timeoutMs: 1000,
  });
  // ss leaves out a value of 0.
  return code === 0 && stdout.trim() !== '' ? Number(/\blastrcv:(\d+)/.exec(stdout)?.[1] ?? 0) : undefined;
}
