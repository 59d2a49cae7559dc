// The program that stands for a change on one node. It holds the lock, shows the present step, and writes the record.
// Its input is a pipe from the command, so it lives exactly as long as the command does, however slow that is.
import { regionLockFile, regionLockHolderFile, recordFolder } from './marks.ts';
import type { Argv } from '../host/processes/exec.ts';
import type { RecordItem } from './entry.ts';
import { parseItems } from './record.ts';
import { printItemsScript, storeFunction } from './store.ts';

/**
 * Has a file for each holder, named by the change's id: the holder's pid in the first line, and the work in the second.
 */
export const workFolder = '/run/cfha-work';

/**
 * The private node attribute with the ids in that folder. It shows the end of a change before the watcher's next
 * measurement.
 */
export const workAttribute = 'cfha-work';

export const lockedCode = 75;

// Any user who can open the lock file could take the lock, so chmod corrects the mode that an earlier version of cfha
// has left. After a cut connection, the former holder of the same change may still wait for input.
// sshd notices that its client is gone only when it sends something, so a line is printed every few seconds.
export const holderScript = `umask 077
holder=$2 record=${recordFolder} work=${workFolder}/$1 pulse=
${storeFunction}
is_held() { pid=$(head -n 1 "$1" 2>/dev/null) && grep -qsF "\${1##*/}" "/proc/$pid/cmdline"; }
publish() {
  ! pidof pacemaker-attrd || timeout 2 attrd_updater --name=${workAttribute} --private --update="ids:$(find ${workFolder} -type f -printf %f,)"
} >/dev/null 2>&1 9>&-
leave() {
  [ -z "$pulse" ] || kill "$pulse"
  rm -f "$work"
  [ -z "$holder" ] || rm -f ${regionLockHolderFile}
  exec 9>&-
  publish
}
seconds=0.2
if is_held "$work"; then kill "$pid"; seconds=10; fi
if [ -n "$holder" ]; then
  exec 9>>${regionLockFile}
  chmod 0600 ${regionLockFile}
  flock -w $seconds 9 || { cat ${regionLockHolderFile}; exit ${lockedCode}; }
  printf '%s\\n' "$holder" >${regionLockHolderFile}
fi
trap leave EXIT
trap exit HUP TERM
trap '' PIPE
mkdir -p ${workFolder}
for file in ${workFolder}/????????????; do is_held "$file" || rm -f "$file"; done
show() { printf '%s\\n' $$ "$1" >"$work.new" && mv "$work.new" "$work"; }
show ''
publish &
echo "clock $(date +%s%3N)"
${printItemsScript}
printf '\\nheld\\n'
if [ -n "$3" ]; then
  (while sleep "$3" >/dev/null && kill -0 $$ && echo; do :; done) 9>&- 2>/dev/null &
  pulse=$!
fi
while read -r verb name text; do
  case $verb in
    show) show "$text" ;;
    confirm) echo "confirmed $name" ;;
    *) store "$verb" "$name" "$text" || echo unwritten ;;
  esac
done`;

/** `holder`: the text for a command that finds the lock taken; empty to take no lock. */
export function holderArgv(id: string, holder: string, isRemote: boolean): Argv {
  return ['sh', '-c', holderScript, 'cfha-change', id, holder, isRemote ? '5' : ''];
}

/**
 * Ends as a holder does if the lock is taken. The test takes a free lock for a moment, so it runs only if a holder is
 * recorded.
 */
export const testLockArgv: Argv = [
  'sh',
  '-c',
  `[ ! -s ${regionLockHolderFile} ] || flock -w 1 ${regionLockFile} true || { cat ${regionLockHolderFile}; exit ${lockedCode}; }`,
];

/** Parses what a holder has printed before `held`: the node's time, and its copy of the record. */
export function parseGreeting(text: string): { clockMs: number | undefined; items: readonly RecordItem[] } {
  const digits = /^clock (\d+)$/m.exec(text)?.[1];
  return { clockMs: digits === undefined ? undefined : Number(digits), items: parseItems(text) };
}
