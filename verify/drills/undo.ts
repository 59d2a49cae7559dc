// An undo script repairs the failure that a drill causes, such as a blocked network. This file stores these scripts on
// the hosts before the failure, and runs the scripts afterwards. In case cfha is killed or loses its connection, a
// systemd timer on each host runs the script 20 minutes after it was stored.
import { runScript, type Hosts } from '../../lib/host/hosts.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import type { UndoScript } from './drill.ts';
import { buildRepairScript } from './repairs.ts';

const undoFolder = '/var/lib/cfha/verify';
const undoFile = `${undoFolder}/undo.sh`;
const undoUnit = 'cfha-verify-undo';
const undoTimerMinutes = 20;
const undoSeconds = 120;
const stopTimersCommand = `systemctl --quiet stop '${undoUnit}*.timer' 2>/dev/null`;

/**
 * Returns a script that stores `text` as the undo script, and starts a timer. The timer runs the undo script after 20
 * minutes, unless cfha has already run it. A script that an earlier run has left must succeed before it is replaced.
 */
function buildStoreUndoScript(text: string): string {
  // Only root can read the file, because the scripts may contain a fence device's password.
  // Each timer has its own name, because systemd refuses the name of a unit that is still loaded.
  return `( ${runAndDeleteUndoScript} ) || { echo 'an earlier drill is not undone: repair that, then remove ${undoFile}' >&2; exit 1; }
umask 077; mkdir -p ${undoFolder} && printf '%s\\n' ${quoted(text)} >${undoFile}.new && sync && mv ${undoFile}.new ${undoFile} || exit 1
${stopTimersCommand}
systemd-run --quiet --unit="${undoUnit}-$(date +%s)-$$" --on-active=${String(undoTimerMinutes)}min sh -c 'sh ${undoFile} && rm -f ${undoFile}'
`;
}

const runAndDeleteUndoScript = `[ -e ${undoFile} ] || exit 0
sh ${undoFile} || exit 1
rm -f ${undoFile}; rmdir --ignore-fail-on-non-empty ${undoFolder}
${stopTimersCommand}
echo undone
`;

/** Concatenates the undo scripts that belong to the same host. Returns one script for each host. */
export function joinUndoScripts(undos: readonly UndoScript[]): ReadonlyMap<string, string> {
  return new Map([...Map.groupBy(undos, ({ on }) => on)].map(([on, repairs]) => [on, buildRepairScript(repairs)]));
}

/**
 * Stores the undo script on each host. Returns an error message if that fails. After such an error the drill must not
 * cause any failure.
 */
export async function recordUndoScripts(hosts: Hosts, undos: readonly UndoScript[]): Promise<string | undefined> {
  for (const [host, text] of joinUndoScripts(undos)) {
    const { code, stderr } = await runScript(hosts, host, {
      text: buildStoreUndoScript(text),
      seconds: undoSeconds + 20,
    });
    if (code !== 0) return `${host}: the undo script could not be recorded: ${stderr.trim()}`;
  }
  return undefined;
}

/** Runs the recorded undo script of a host, if there is one. */
export function runRecordedUndo(hosts: Hosts, host: string): Promise<Result> {
  return runScript(hosts, host, { text: runAndDeleteUndoScript, seconds: undoSeconds });
}
