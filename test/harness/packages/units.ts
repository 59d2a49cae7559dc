// A package upgrade leaves the units of the earlier release in place. They must work with the new executable.
import assert from 'node:assert/strict';

/** Runs a script on one host, and returns its output. Throws if the script fails. */
type Shell = (script: string) => Promise<string>;

const listUnitsScript = "cd /etc/systemd/system; grep -l '^ExecStart=/usr/sbin/cfha ' cfha-*.service";

/** systemd refuses to restart the unit of the gate, so its command runs directly. */
const formatRestartScript = (unit: string): string => `set -ex
show() { systemctl show --value -p "$1" ${unit}; }
if [ "$(show RefuseManualStop)" = yes ]; then
  $(sed -n 's/^ExecStart=//p' /etc/systemd/system/${unit})
elif [ "$(show Type)" = oneshot ]; then
  systemctl restart ${unit}
else
  systemctl restart ${unit}
  pid=$(show MainPID)
  sleep 4
  test "$(show MainPID)" = "$pid"
  test "/proc/$pid/exe" -ef /usr/sbin/cfha
fi`;

/** Restarts each unit that calls cfha, and returns their names. Throws if a job fails, or a service ends. */
export async function restartUnits(shell: Shell): Promise<readonly string[]> {
  const units = (await shell(listUnitsScript)).trim().split('\n');
  for (const unit of units) await shell(formatRestartScript(unit));
  return units;
}

/** Returns the commands in the units and cron tables that only those of release 1.3.0 may have. */
export async function listFormerCalls(shell: Shell): Promise<string> {
  return shell("grep -hsE 'cfha (global|maintenance) ' /etc/systemd/system/cfha-* /etc/cron.d/cfha-* || true");
}

export function expectUnits(found: readonly string[], names: readonly string[]): void {
  const lacking = names.filter((name) => !found.includes(`cfha-${name}.service`));
  assert.deepEqual(lacking, [], `the host has only the units ${found.join(', ')}`);
}
