// Installs systemd units, and the files that belong to them, on this host.
import { OperationalError, type Argv, type Exec } from '../processes/exec.ts';
import { findFileRefusal } from './reader-test.ts';
import { listReaderArguments, testFilesFunction, withReader, type SystemFile } from './readers.ts';

/** The files, and the names of the units to enable, then to start, then to restart. */
export type UnitInstallation = Readonly<{
  files: readonly SystemFile[];
  enable: readonly string[];
  start?: readonly string[];
  restart: readonly string[];
}>;

// shellcheck disable=SC2086 -- the name of a unit has no blanks
const installScript = `${testFilesFunction}enable=$1 start=$2 restart=$3; shift 3
test_files "$@"
umask 022
while [ $# -gt 0 ]; do
  has_text "$2" "$3" || {
    mkdir -p -- "\${2%/*}"; rm -f -- "$2.cfha-new"; printf %s "$3" >"$2.cfha-new"
    sync -- "$2.cfha-new"; mv -fT -- "$2.cfha-new" "$2"; sync -- "\${2%/*}"
  }
  shift 3
done
systemctl daemon-reload
systemctl --quiet enable $enable
for unit in $start; do systemctl start "$unit"; done
for unit in $restart; do systemctl restart "$unit"; done`;

/**
 * Returns the command that tests and writes the files, and starts the units. If one file is refused, the command
 * changes nothing.
 */
export function installUnitsArgv({ files, enable, start = [], restart }: UnitInstallation): Argv {
  const units = [enable, start, restart].map((names) => names.join(' '));
  return ['sh', '-euc', installScript, 'install-units', ...units, ...listReaderArguments(files.map(withReader))];
}

/** Runs `installUnitsArgv`. Throws `OperationalError` if it fails. */
export function installUnits(installation: UnitInstallation, exec: Exec): Promise<void> {
  return runScript(installUnitsArgv(installation), exec);
}

/**
 * Throws `OperationalError` if a reader refuses a file. For a command that changes other things before it installs its
 * units.
 */
export async function testFiles(files: readonly SystemFile[], exec: Exec): Promise<void> {
  const refusal = await findFileRefusal(files.map(withReader), exec);
  if (refusal !== undefined) throw new OperationalError(`the installation of the units has failed: ${refusal}`);
}

async function runScript(argv: Argv, exec: Exec): Promise<void> {
  const { code, stderr, failure } = await exec({ argv, timeoutMs: 300_000 });
  if (code !== 0) throw new OperationalError(`the installation of the units has failed: ${failure ?? stderr.trim()}`);
}
