// Reads the units of a host, and the files and the state of its cluster programs.
import { readlinkSync } from 'node:fs';
import * as z from 'zod';
import { readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { exists, readText } from '../../lib/host/files/disk.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { executablePath } from '../../meta/executable-path.ts';
import { readUnitProperties, unitFactsSchema } from '../../node/facts/units.ts';
import { askProgram } from '../../lib/host/processes/ask.ts';
import { succeeds } from '../../lib/host/processes/checked.ts';

const texts = z.array(z.string()).readonly();

export const unitQuestionSchema = z.object({
  units: texts,
  /** Those of `units` that run cfha for a long time. */
  services: texts,
});

export const unitAnswerSchema = z.object({
  units: recordOf(unitFactsSchema),
  outdatedServices: texts,
  /** Undefined if Pacemaker does not run, or does not answer because it is starting or stopping. */
  cib: z.string().optional(),
});

const runsReplacedExecutable = (pid = '0'): boolean =>
  readOrUndefined(() => readlinkSync(`/proc/${pid}/exe`)) === `${executablePath} (deleted)`;

/** The CIB is read only if pacemaker.service is among the units. */
export async function readUnitsAndCib(
  exec: Exec,
  { units, services }: z.infer<typeof unitQuestionSchema>,
): Promise<z.infer<typeof unitAnswerSchema>> {
  const all = await readUnitProperties(exec, units, ['ActiveState', 'UnitFileState', 'MainPID']);
  const byName = new Map(all.map((unit) => [unit.get('Id') ?? '', unit]));
  const isActive = (name: string): boolean => byName.get(name)?.get('ActiveState') === 'active';
  const states = [...byName].map(
    ([name, unit]) => [name, { active: isActive(name), enabled: unit.get('UnitFileState') === 'enabled' }] as const,
  );
  return {
    units: Object.fromEntries(states),
    outdatedServices: services.filter((name) => runsReplacedExecutable(byName.get(name)?.get('MainPID'))),
    cib: isActive('pacemaker.service') ? await askProgram(exec, ['cibadmin', '--query'], 20) : undefined,
  };
}

export const clusterAnswerSchema = z.object({
  /** The content of corosync.conf. */
  corosync: z.string().optional(),
  authenticated: texts,
  firewall: z.boolean(),
  /** What the tools of Corosync print about the quorum device. */
  deviceVote: z.string().optional(),
});

async function askQuorumTools(exec: Exec): Promise<string> {
  const results = await Promise.all([
    exec({ argv: ['corosync-qdevice-tool', '-s'], timeoutMs: 10_000 }),
    exec({ argv: ['corosync-quorumtool', '-s', '-i'], timeoutMs: 10_000 }),
  ]);
  return results.map(({ stdout }) => stdout).join('\n');
}

const firewallScript = '/etc/cfha/firewall';

export async function readClusterFiles(exec: Exec, hasDevice: boolean): Promise<z.infer<typeof clusterAnswerSchema>> {
  const [firewall, deviceVote] = await Promise.all([
    exists(firewallScript) && succeeds(exec, [firewallScript, 'check']),
    hasDevice ? askQuorumTools(exec) : undefined,
  ]);
  // The file also has the tokens, which stay on the node.
  const keys = (readText('/var/lib/pcsd/known-hosts') ?? '').match(/(?<=")[\w.-]+(?=":\s*\{)/g) ?? [];
  const authenticated = keys.filter((key) => key !== 'known_hosts');
  return { corosync: readText('/etc/corosync/corosync.conf'), authenticated, firewall, deviceVote };
}
