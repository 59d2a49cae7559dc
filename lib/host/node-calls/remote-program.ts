// Lets a node call on another host run in a cfha of this build: the installed executable if it is the same, or else a
// temporary copy. The copy has no name. A process on the host keeps it open until the connection ends, so nothing is
// left behind, even after a kill or a power loss.
import { statSync } from 'node:fs';
import { machine } from 'node:os';
import { executablePath } from '../../../meta/executable-path.ts';
import { describeTooOldBuild, findTooOldBuild, oldHostRemedy } from '../../../meta/program-version.ts';
import { formatSize } from '../../units/size.ts';
import type { Argv, Result, Command, Exec } from '../processes/exec.ts';
import type { LockHolderStartResult } from '../processes/long-running.ts';
import { findRunningExecutable } from '../processes/own-executable.ts';
import { sshFailureCode } from '../ssh/ssh.ts';
import { readBuildId } from './build-id.ts';
import { buildVariable, findCallIndex, otherBuildCode, withProgram } from './protocol.ts';

type Connection = Readonly<{
  exec: Exec;
  /** Starts a program that lives until the connection is closed. */
  hold: (argv: Argv) => Promise<LockHolderStartResult>;
}>;

/** The words in front of a command that open the copy as descriptor 9. */
type Copy = Readonly<{ opener: Argv }>;

/** Root executes the installed file only if root owns it. */
const installedProgram: Argv = ['sh', '-c', '[ -O "$0" ] || exit 127; exec "$0" "$@"', executablePath];

/** The folders are tried in this order. `test -x` fails on a file system that is mounted with noexec. */
const copyFolders = ['/var/tmp', '/run', '/tmp', '/usr/sbin'] as const;

const otherMachineCode = 3;
const noFolderCode = 4;

// The empty line ends what the start-up file of a login shell has printed.
const holderScript = `bytes=$1; [ "$(uname -m)" = "$2" ] || { uname -m; exit ${otherMachineCode}; }
shift 2
for folder; do
  file=$(mktemp "$folder/cfha.XXXXXXXXXX") || continue
  exec 9<"$file"; rm -f -- "$file"; copy=/proc/$$/fd/9
  if chmod 0700 "$copy" && [ -x "$copy" ] && [ $(($(stat -f -c '%a * %S' "$folder"))) -ge "$bytes" ]; then
    printf '%s\\n' '' "$copy" "$(readlink "$copy")" held
    exec cat >/dev/null
  fi
done
exit ${noFolderCode}`;

// After a reboot, the holder's id may be that of another user's process. So the open file must be root's, and must have
// the copy's random name.
const openerScript = `command exec 9<"$0" && [ -O /proc/self/fd/9 ] && [ "$(readlink /proc/self/fd/9)" = "$1" ] || exit 127
shift; exec "$@"`;

/** The shell's codes for a program that cannot be executed or found, and the code of another build. */
const hasNotStarted = ({ code }: Result): boolean => code === 126 || code === 127 || code === otherBuildCode;

/** Returns the `exec` of a connection, which also runs node calls. `host`: the name for messages. */
export function addNodeCalls(host: string, connection: Connection): Exec {
  let copy: Promise<Copy | Result> | undefined;
  const run = (command: Command, place: Copy | Result | undefined): Promise<Result> =>
    connection.exec({
      ...command,
      env: { ...command.env, [buildVariable]: readBuildId() },
      argv:
        place === undefined || !('opener' in place)
          ? withProgram(command.argv, installedProgram)
          : [...place.opener, ...withProgram(command.argv, ['/proc/self/fd/9'])],
    });
  const call = async (command: Command, executable: string): Promise<Result> => {
    const earlier = copy;
    const first = await run(command, await earlier);
    if (!hasNotStarted(first)) return first;
    // Calls that run at the same time share one copy.
    if (copy === earlier || copy === undefined) copy = placeCopy(host, connection, executable);
    const placed = await copy;
    if (!('opener' in placed)) return placed;
    const second = await run(command, placed);
    return hasNotStarted(second) ? refuseAfterStart(host, second) : second;
  };
  return async (command) => {
    if (findCallIndex(command.argv) < 0) return connection.exec(command);
    const executable = findRunningExecutable();
    return executable === undefined
      ? refuse(host, 'dist/cfha is not built. Run: npm run build')
      : call(command, executable);
  };
}

async function placeCopy(host: string, connection: Connection, executable: string): Promise<Copy | Result> {
  // Every command that works on a host with another build passes here, before its first change.
  const installed = await connection.exec({ argv: [...installedProgram, '--version'], timeoutMs: 60_000 });
  const tooOld = findTooOldBuild(installed.stdout);
  if (tooOld !== undefined) return refuse(host, `${describeTooOldBuild(tooOld)}. ${oldHostRemedy}`);
  // The copy takes at most half of the free space, which the host's own programs need too.
  const size = 2 * statSync(executable).size;
  const holder = await connection.hold(['sh', '-c', holderScript, 'cfha', String(size), machine(), ...copyFolders]);
  if ('refused' in holder) {
    if (holder.code === otherMachineCode)
      return refuse(
        host,
        `it lacks this build of cfha, and its processor is ${holder.refused}, not ${machine()}. Run the command on a node, or use the build of cfha that the nodes have`,
      );
    if (holder.code === noFolderCode)
      return refuse(
        host,
        `none of ${copyFolders.join(', ')} has ${formatSize(size)} of room and allows a program to run. Make room in one, or install this version of cfha there`,
      );
    return { code: holder.code ?? sshFailureCode, stdout: '', stderr: holder.refused };
  }
  const [path = '', name = ''] = holder.readOutput().trimEnd().split('\n').slice(-3);
  const opener: Argv = ['sh', '-c', openerScript, path, name];
  const sent = await connection.exec({
    argv: [...opener, 'dd', 'of=/proc/self/fd/9', 'bs=1M', 'conv=notrunc', 'status=none'],
    inputFile: executable,
  });
  if (sent.code === 0) return { opener };
  await holder.release();
  return sent;
}

function refuseAfterStart(host: string, { stderr }: Result): Result {
  const cause = stderr.trim().split('\n').at(-1) ?? '';
  return refuse(
    host,
    `its temporary copy does not start (${cause}). If fapolicyd or SELinux forbids that, install the package of this version of cfha there`,
  );
}

function refuse(host: string, reason: string): Result {
  return { code: 1, stdout: '', stderr: `cfha cannot run on ${host}: ${reason}` };
}
