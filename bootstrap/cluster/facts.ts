// Reads the units of a host, and the files and the state of its cluster programs.
import { readlinkSync } from 'node:fs';
import * as z from 'zod';
import { readOrUndefined } from '../../lib/host/files/bounded-read.ts';
import { exists, readText } from '../../lib/host/files/disk.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { recordOf } from '../../lib/record-schema.ts';
import { executablePath } from '../../meta/executable-path.ts';
import { readUnitProperties, unitFactsSchema } from '../../lib/node/facts/units.ts';
import { askProgram } from '../../lib/host/processes/ask.ts';
import { succeeds } from '../../lib/host/processes/checked.ts';
import { firewallScriptPath } from '../../region/inventory/paths.ts';

const texts = z.array(z.string()).readonly();

export const unitQuestionSchema = z.object({
  units: texts,
  /** Those of `units` that run cfha for a long time. */
  services: texts,
});

export const unitAnswerSchema = z.object({
  units: recordOf(unitFactsSchema),
  /**
   * The services that still run the former cfha executable, because they were not restarted after its replacement.
   */
  outdatedServices: texts.optional(),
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

/** corosync-qdevice keeps running while its host is down or refuses the node, so its unit does not show the vote. */
const deviceVoteSchema = z.object({
  /** The quorum host to which the running daemon is connected, if any. */
  host: z.string().optional(),
  /** Whether Corosync counts the vote on this node. */
  isCast: z.boolean(),
});

export const clusterAnswerSchema = z.object({
  /** The content of corosync.conf. */
  corosync: z.string().optional(),
  /** The hosts for which pcs on this host has an authentication token (`pcs host auth`). */
  authenticated: texts,
  /** Whether the firewall rules that cfha has written are active. */
  firewall: z.boolean(),
  /** Undefined without `quorum` in the region file. */
  deviceVote: deviceVoteSchema.optional(),
});

/** `text`: the output of corosync-qdevice-tool and corosync-quorumtool. */
export function parseDeviceVote(text: string): z.infer<typeof deviceVoteSchema> {
  return {
    host: /^State:\s+Connected$/m.test(text) ? /^QNetd host:\s+(\S+):\d+$/m.exec(text)?.[1] : undefined,
    // The flags mean "alive" and "votes": corosync-quorumtool(8).
    isCast: / A,V,.*\(local\)$/m.test(text),
  };
}

async function askQuorumTools(exec: Exec): Promise<string> {
  const results = await Promise.all([
    exec({ argv: ['corosync-qdevice-tool', '-s'], timeoutMs: 10_000 }),
    exec({ argv: ['corosync-quorumtool', '-s', '-i'], timeoutMs: 10_000 }),
  ]);
  return results.map(({ stdout }) => stdout).join('\n');
}

export async function readClusterFiles(exec: Exec, hasDevice: boolean): Promise<z.infer<typeof clusterAnswerSchema>> {
  const [firewall, deviceVote] = await Promise.all([
    exists(firewallScriptPath) && succeeds(exec, [firewallScriptPath, 'check']),
    hasDevice ? askQuorumTools(exec).then(parseDeviceVote) : undefined,
  ]);
  // The file also has the tokens, which stay on the node.
  const keys = (readText('/var/lib/pcsd/known-hosts') ?? '').match(/(?<=")[\w.-]+(?=":\s*\{)/g) ?? [];
  const authenticated = keys.filter((key) => key !== 'known_hosts');
  return { corosync: readText('/etc/corosync/corosync.conf'), authenticated, firewall, deviceVote };
}
