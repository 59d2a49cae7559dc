// `cfha sites witness`: installs, runs or removes a witness. A witness is a third host without PostgreSQL. The
// witness's only service, the voter, votes on which site may accept clients. Such a witness needs only witness.json and
// one systemd unit.
import { dirname } from 'node:path';
import { waitUntil } from '../../lib/host/clock.ts';
import { deleteFile, exists, makeDirectory, readText, replaceFile } from '../../lib/host/files/disk.ts';
import { readShortInput } from '../../lib/host/files/open-file.ts';
import { readPrivateFile } from '../../lib/host/files/transfer.ts';
import { isOwnAddress } from '../../lib/host/network/own-addresses.ts';
import { canConnect } from '../../lib/host/network/port-probe.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { findOwnExecutable } from '../../lib/host/processes/own-executable.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { runReportingErrors } from '../../lib/host/terminal.ts';
import { testFiles } from '../../lib/host/system-files/installation.ts';
import { limits } from '../../lib/limits.ts';
import { installHostFiles, prepareVoterRecord, listChangedPaths } from '../commands/installation.ts';
import { removeHostFiles } from '../commands/removal.ts';
import { configFile } from '../config/site-name.ts';
import { readHostConfig } from '../config/site.ts';
import { stateFolder, voterFile, witnessFile } from '../paths.ts';
import { buildWitnessUnit } from '../rules/host-files.ts';
import { serveVoterUntilStopped } from '../services.ts';
import {
  printRefusal,
  createProgressOutput,
  hideUnrequestedPlan,
  type CommandTerminal,
  type SiteTerminal,
} from '../site-command.ts';
import { formatWitnessFile, parseWitnessFile, type WitnessSpec } from './witness-file.ts';
import { performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';

const rootOwner = { uid: 0, gid: 0 };
const inputLimits = { maxLength: limits.witnessFile.max, timeoutMs: 120_000 };
const installHint = 'on a site, run cfha sites witness file ADDRESS | ssh root@ADDRESS cfha sites witness install';

/** Installs a witness from the file on standard input. Returns 0 when the voter listens. */
export async function installWitnessCommand(options: ChangeOptions, terminal: SiteTerminal): Promise<number> {
  const cfha = findOwnExecutable();
  if (cfha === undefined || !terminal.root)
    return printRefusal(terminal, 'witness install needs root and the built executable: run it with sudo');
  const witness = terminal.ask === undefined ? parseWitnessFile(await readShortInput(inputLimits)) : undefined;
  if (witness === undefined)
    return printRefusal(terminal, `the standard input is not the file of a witness: ${installHint}`);
  const plan = () => hideUnrequestedPlan(proposeWitness(witness, cfha, terminal), options);
  return performChange({ plan, consent: 'implied' }, options, terminal);
}

function findInstallObstacle({ address, first, second }: WitnessSpec): string | undefined {
  if (!isOwnAddress(address))
    return `the file is for the witness ${address}, and this host does not have that address: install the file there`;
  const present = readInstalledPair();
  if (present?.isSite === true) return 'this host is a site, which has a voter already: choose a third host';
  return present === undefined || (present.first === first && present.second === second)
    ? undefined
    : `this host belongs to the pair ${present.first} and ${present.second}, and a host has only one voter: choose another host, or remove ${present.file}`;
}

/** Returns the pair that this host belongs to already, with the file that shows this; undefined if there is none. */
function readInstalledPair(): { first: string; second: string; file: string; isSite: boolean } | undefined {
  const found = readHostConfig(configFile, { readsSecret: false });
  const byConfig =
    'spec' in found
      ? { first: found.spec.first.address, second: found.spec.second.address, isSite: found.site !== undefined }
      : undefined;
  const witness = parseWitnessFile(readText(witnessFile));
  if (witness !== undefined && byConfig?.isSite !== true) return { ...witness, file: witnessFile, isSite: false };
  return byConfig && { ...byConfig, file: configFile };
}

function proposeWitness(witness: WitnessSpec, cfha: string, { runUninterrupted }: SiteTerminal): Proposal {
  const refused = findInstallObstacle(witness);
  if (refused !== undefined) return { refused };
  const { address, port, first, second, nodes = [] } = witness;
  const sites = [first, second, ...nodes];
  const unit = buildWitnessUnit(cfha, [address, ...sites]);
  const settings = { path: witnessFile, text: formatWitnessFile(witness) };
  const changed = listChangedPaths([settings, unit]);
  const install = async (out: (text: string) => void): Promise<0> => {
    await testFiles([unit], createSpawnExec());
    for (const folder of [stateFolder, dirname(witnessFile)].filter((path) => !exists(path)))
      makeDirectory(folder, { ...rootOwner, mode: 0o755 });
    prepareVoterRecord(witness.lease_ms, out);
    changed.forEach(out);
    replaceFile(witnessFile, settings.text, { ...rootOwner, mode: 0o600 });
    await installHostFiles([unit], createSpawnExec());
    if (!(await waitUntil(() => canConnect({ host: address, port }, 1000), 20)))
      throw new OperationalError(
        `the voter does not listen on ${address}:${port}, so this witness grants no vote: run journalctl -u cfha-global-keeper`,
      );
    out(
      `The witness listens on ${address}:${port}. This host's firewall must admit ${sites.join(' and ')} to that port.`,
    );
    return 0;
  };
  return {
    plan: [...changed.map((path) => `write ${path}`), `restart the voter on ${address}:${port}`],
    run: (report) => runUninterrupted('The installation continues.', () => install(createProgressOutput(report))),
  };
}

/** Runs the voter of a witness. The witness's unit calls this command. */
export function runWitnessCommand(terminal: CommandTerminal): Promise<number> {
  return runReportingErrors(terminal, async () => {
    const read = readPrivateFile(witnessFile);
    const witness = 'text' in read ? parseWitnessFile(read.text) : undefined;
    if (witness === undefined)
      return printRefusal(
        terminal,
        `${witnessFile} is missing, invalid or open to other users, so the voter does not start: ${installHint}`,
      );
    const { address, port, secret, first, second, nodes, postgres_port } = witness;
    const ports = { first: { host: first, port: postgres_port }, second: { host: second, port: postgres_port } };
    return serveVoterUntilStopped({ address, port, secret, ports, nodes }, terminal);
  });
}

/**
 * Removes the unit and the file of a witness. The file with the witness's last vote stays, so that a later installation
 * does not contradict that vote.
 */
export async function removeWitnessCommand(options: ChangeOptions, terminal: SiteTerminal): Promise<number> {
  if (!terminal.root) return printRefusal(terminal, 'witness remove needs root: run it with sudo');
  return performChange({ plan: proposeWitnessRemoval }, options, terminal);
}

function proposeWitnessRemoval(): Proposal {
  if (!exists(witnessFile)) return { nothing: `${witnessFile} does not exist` };
  // Only a unit that mentions witness.json is removed. `cfha sites install` writes a unit of the same name, which must
  // stay.
  const own = [buildWitnessUnit('', [])].filter(({ path }) => readText(path)?.includes(witnessFile) === true);
  return {
    plan: [...own.map(({ path }) => `stop the voter, and remove ${path}`), `remove ${witnessFile}`],
    warnings: ['This witness stops voting. If too few witnesses remain, no site can take over.'],
    run: async (report) => {
      await removeHostFiles(own, createSpawnExec());
      deleteFile(witnessFile);
      createProgressOutput(report)(`The witness is removed. ${voterFile}, with its last vote, stays.`);
      return 0;
    },
  };
}
