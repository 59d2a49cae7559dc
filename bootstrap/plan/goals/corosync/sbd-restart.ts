// The commands that restart the cluster on one node with other settings of sbd, which starts and stops only together
// with Corosync.
import { attributes } from '../../../../meta/attributes.ts';
import type { RegionContext } from '../../../context.ts';
import { sbdSettingsPath, sbdUnit, withSbdSettingsCopy } from '../../../files/sbd.ts';
import type { Command } from '../../goal.ts';

// The settings change only while sbd is stopped, so the file always describes the running daemon. pcs refuses a stop
// that would cost the other nodes their quorum. If sbd cannot use the watchdog, the node returns without sbd.
const restartScript = `file=$1 settings=$2
start_without_sbd() { systemctl disable ${sbdUnit}; rm -f "$file"; pcs cluster start --wait=300; }
pcs cluster stop
while [ "$(systemctl is-active ${sbdUnit})" = deactivating ]; do sleep 1; done
[ -n "$settings" ] || { start_without_sbd; exit; }
printf %s "$settings" >"$file.cfha-new"; chmod 0644 "$file.cfha-new"; sync "$file.cfha-new"; mv -f "$file.cfha-new" "$file"
systemctl enable ${sbdUnit}
pcs cluster start --wait=300 && exit
systemctl --quiet is-active ${sbdUnit} && exit 1
start_without_sbd
echo 'sbd did not start, so the node runs without it: see journalctl -u sbd' >&2; exit 1`;

const waitForStreamingScript = `for _ in $(seq 300); do
  { attrd_updater --query --name "$1" || :; attrd_updater --query --name "$3"; } 2>/dev/null | grep -Eq 'value="(HS:(a?sync|potential)|[0-9]+ waiting)"' &&
    attrd_updater --query --all --name "$1" | grep -q "HS:$2" && exec crm_resource --wait --timeout=300s
  sleep 2
done
echo 'PostgreSQL does not stream after ten minutes: see cfha status' >&2; exit 1`;

/** Returns the commands for a standby's node. With empty `settings` the node returns without sbd. */
export function listSbdRestartCommands({ spec, layout }: RegionContext, on: string, settings: string): Command[] {
  const file = sbdSettingsPath(layout);
  const status = attributes.status.name(spec.cluster.resources.postgresql);
  const delay = attributes.replayDelay.name(spec.cluster.resources.postgresql);
  return [
    {
      on,
      summary: `restart the cluster ${settings === '' ? 'without' : 'with'} sbd`,
      run: withSbdSettingsCopy(file, ['sh', '-euc', restartScript, 'sbd-restart', file, settings]),
    },
    {
      on,
      summary: 'wait until PostgreSQL streams',
      run: ['sh', '-euc', waitForStreamingScript, 'streams', status, spec.postgres.replication.mode, delay],
    },
  ];
}
