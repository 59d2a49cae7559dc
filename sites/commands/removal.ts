// `cfha sites remove`: removes the units and links that `cfha sites install` has created, and the gate. The data and
// the files in /var/lib/cfha stay.
import { lstatSync, readlinkSync } from 'node:fs';
import { exists, deleteFile as removeFile } from '../../lib/host/files/disk.ts';
import { OperationalError, type Exec, type Result } from '../../lib/host/processes/exec.ts';
import { removeGateArgv } from '../../lib/host/network/nftables.ts';
import { isRecordedOpen } from '../gate/deadline.ts';
import { recordWithoutExtension } from '../gate/gate.ts';
import { runProgram, stopUnitIfKnown } from '../site/programs.ts';
import { evidenceFile, jobsByScriptName } from '../paths.ts';
import { gateRecordFile } from '../gate/record.ts';
import { retentionSlotName } from '../../meta/consumer-slots.ts';
import {
  gateUnitName,
  listPossibleHostFiles,
  voterUnitName,
  watchUnitName,
  type HostFile,
} from '../rules/host-files.ts';
import { removeGuardAndBarrier } from '../gate/guard-unit.ts';

/**
 * The arguments of `removeInstallation`. `dropSlot` drops cfha's replication slot, and is called after
 * `cfha sites watch` has stopped.
 */
export type RemovalOptions = {
  readonly service: string;
  readonly cfha: string;
  readonly exec: Exec;
  readonly dropSlot: () => Promise<void>;
};

/** Removes an installation. Returns what was removed (`gone`) and what could not be removed (`left`). */
export async function removeInstallation(
  removing: RemovalOptions,
): Promise<{ gone: readonly string[]; left: readonly string[] }> {
  const { service, cfha, exec, dropSlot } = removing;
  const files = listPossibleHostFiles({ cfha, service });
  // `cfha sites watch` stops first, because it would recreate a removed gate. Then the gate must be removed at once. An
  // open gate closes by itself unless that service keeps extending its timeout, and would then cut off the clients.
  const byCron = await removeHostFiles(
    files.filter(({ path }) => path.startsWith('/etc/cron.d/')),
    exec,
  );
  await stopWatch(exec);
  // While this host has a voter, the other site takes a primary without a lease for closed, and replaces it.
  await stopUnitIfKnown(exec, voterUnitName);
  // The guard would end the clients' sessions with the lease, or when the record is gone.
  if (isRecordedOpen()) await recordWithoutExtension(Infinity, 5000);
  const gateRemovals = [await exec({ argv: removeGateArgv, timeoutMs: 20_000 })];
  if (exists(gateRecordFile)) await removeGuardAndBarrier(exec);
  [gateRecordFile, evidenceFile].forEach(removeFile);
  const gone = await removeHostFiles(files, exec);
  const links = Object.keys(jobsByScriptName)
    .map((name) => `/usr/sbin/${name}`)
    .filter((path) => isLinkTo(path, cfha));
  links.forEach(removeFile);
  gateRemovals.push(await exec({ argv: removeGateArgv, timeoutMs: 20_000 }));
  const gate = gateRemovals.some(({ code }) => code === 0) ? ['the packet filter: all clients reach the port'] : [];
  return {
    gone: [...gate, ...byCron, ...gone, ...links],
    left: [...describeRemainingGate(gateRemovals.at(-1)), ...(await dropSlotOrDescribeFailure(dropSlot))],
  };
}

async function stopWatch(exec: Exec): Promise<void> {
  const { code, stderr, failure } = await exec({
    argv: ['systemctl', 'stop', watchUnitName],
    timeoutMs: 100_000,
  });
  // systemctl exits with 5 if the unit does not exist.
  if (code !== 0 && code !== 5)
    throw new OperationalError(
      `cfha-global-watch does not stop (${failure ?? stderr.trim()}): the packet filter and the units remain. Run the command again`,
    );
}

/**
 * If the packet filter still exists, returns a message with the command that removes it by hand; otherwise an empty
 * list.
 */
function describeRemainingGate(last: Result | undefined): readonly string[] {
  const isGone = last !== undefined && (last.code === 0 || last.stderr.includes('No such file'));
  return isGone
    ? []
    : [
        `the gate (packet filter), which blocks clients now that cfha-global-watch is gone. Remove the gate: ${removeGateArgv.join(' ')} (${last?.failure ?? last?.stderr.trim() ?? ''})`,
      ];
}

function dropSlotOrDescribeFailure(dropSlot: () => Promise<void>): Promise<readonly string[]> {
  return dropSlot().then(
    () => [],
    (error: unknown) => [
      `the slot that retains WAL for the other site, and would fill the disk. Drop the slot: select pg_drop_replication_slot('${retentionSlotName}') (${error instanceof Error ? error.message : String(error)})`,
    ],
  );
}

function isLinkTo(path: string, target: string): boolean {
  return exists(path) && lstatSync(path).isSymbolicLink() && readlinkSync(path) === target;
}

/** Stops and disables units and removes their files. Returns the paths of the removed files. */
export async function removeHostFiles(files: readonly HostFile[], exec: Exec): Promise<readonly string[]> {
  const existing = files.filter(({ path }) => exists(path));
  const units = existing.flatMap(({ enable }) => enable ?? []);
  for (const unit of units) await runProgram({ exec }, ['systemctl', 'disable', '--quiet', unit], 60);
  for (const unit of units.filter((one) => !one.includes('gate')))
    await runProgram({ exec }, ['systemctl', 'stop', unit], 60);
  for (const { path } of existing) removeFile(path);
  if (units.length === 0) return existing.map(({ path }) => path);
  // PostgreSQL's unit requires the gate's unit until systemd has reloaded. Before the reload, stopping the gate's unit
  // would also stop PostgreSQL.
  await runProgram({ exec }, ['systemctl', 'daemon-reload'], 60);
  if (units.includes(gateUnitName)) await exec({ argv: ['systemctl', 'stop', gateUnitName], timeoutMs: 60_000 });
  return existing.map(({ path }) => path);
}
