// Opens PostgreSQL's port in the host's own firewall (`gate.firewall` in global.yaml). If that firewall blocks the
// port, clients cannot connect even while cfha's own packet filter, the gate, admits them.
import type { Exec } from '../../lib/host/processes/exec.ts';
import { buildPortOpening } from '../../lib/host/network/firewall-openers.ts';
import type { LogLine } from '../rules/facts.ts';
import type { PairSpec } from '../config/schema.ts';

/** The time limit for one call of iptables or firewall-cmd. */
const timeoutMs = 20_000;

/**
 * Opens PostgreSQL's port in the host's firewall. Returns a log line about the change or its failure; undefined if the
 * port was open.
 */
export async function openFirewallPort(
  { gate: { firewall }, postgres: { port } }: PairSpec,
  exec: Exec,
): Promise<LogLine | undefined> {
  const wanted = buildPortOpening(firewall, port);
  if (wanted === undefined || (await exec({ argv: wanted.isOpen, timeoutMs })).code === 0) return undefined;
  for (const argv of wanted.open) {
    const { code, stderr, failure } = await exec({ argv, timeoutMs });
    const because = failure ?? (stderr.trim() || `exit code ${String(code)}`);
    if (code !== 0)
      return ['WARNING', `${firewall} could not open port ${port}, so clients cannot reach PostgreSQL: ${because}`];
  }
  return ['INFO', `Port ${port} is now open in ${firewall}: only cfha’s packet filter controls the access of clients`];
}
