// Faults of the fence devices.
import { perform } from '../../../harness/outages/fault.ts';
import { fencing } from '../../../harness/outages/faults/fencing.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { findFault, repairByHand, waitFor } from '../faults.ts';
import type { Remedies } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

const lostHost = findFault(fencing, 'host-lost');
const lostPath = findFault(fencing, 'fence-path-lost');

const editHostMap = (edit: string): string =>
  `map=$(crm_resource --resource fencing --get-parameter pcmk_host_map)
  pcs stonith update fencing pcmk_host_map="$(echo "$map" | sed '${edit}')"`;

const swapMachines = editHostMap('s/db1:/dbX:/; s/db2:/db1:/; s/dbX:/db2:/');

const editRecord = (edit: string): string =>
  `record() { crm_attribute --node "$node" --name cfha-fenced-by-fencing "$@"; }
  record --update "$(record --query --quiet | sed '${edit}')"`;

/** Pacemaker's next monitor would fail too, but only within a minute. */
async function spoilPassword(stage: Stage, primary: string): Promise<void> {
  for (const node of stage.nodes) await perform(stage, node, 'echo former >/etc/cfha/fencing.password');
  await perform(
    stage,
    primary,
    `pcs stonith refresh fencing; ${waitFor('pcs resource failcount show | grep -q fencing')}`,
  );
}

export const fencingRemedies: Remedies<RegionRemedyCase> = {
  cases: [
    {
      name: 'fencing is off, and its device is disabled',
      level: 'release',
      breaks: ['nodes_fenceable'],
      provoke: 'pcs stonith disable fencing; pcs property set stonith-enabled=false',
    },
    {
      name: 'the standby does not reach the fence device',
      breaks: ['nodes_fenceable'],
      on: 'standby',
      ...repairByHand(lostPath, /repair the fence device/),
    },
    {
      name: 'the nodes have a wrong password for the fence device',
      breaks: ['nodes_fenceable'],
      provoke: spoilPassword,
      names: /the fence device fencing does not report .*: fence_vmware_soap: /,
    },
    {
      name: 'a fencing level has a device that does not exist',
      breaks: ['fencing_levels_work'],
      provoke: 'pcs stonith level add 1 "$node" gone --force; pcs stonith level add 2 "$node" fencing',
      names: /gone, which does not exist/,
    },
    {
      name: 'the fence device has one machine for both nodes',
      breaks: ['fencing_distinct'],
      provoke: editHostMap('s/db2-vm/db1-vm/'),
      names: /db1 and db2 are both fenced by/,
    },
    {
      name: 'a drill has measured a fence device that is slower than the fencing delay',
      breaks: ['fencing_delay_suffices'],
      provoke: editRecord('s/^compared/proved/; s/$/ 40/'),
      names: /has needed 40 s/,
      ends: 'otherwise',
    },
    {
      name: 'the fence device takes a missing machine for one that is off',
      breaks: ['fencing_options', 'fencing_proved'],
      provoke: 'pcs stonith update fencing missing_as_off=1',
      names: /missing_as_off=1/,
      seconds: 420,
      ends: 'otherwise',
    },
    {
      name: 'the drill finds the machines of the nodes swapped',
      breaks: ['no_fence_drill_failed'],
      provoke: async (stage, node) => {
        await perform(stage, node, swapMachines);
        await stage.on('admin', [stage.cfha, 'verify', stage.region.path, '--only', 'fence', '--yes']);
      },
      byHand: { words: /correct its pcmk_host_map/, repair: swapMachines },
      seconds: 420,
      ends: 'otherwise',
    },
    {
      name: 'the host of the primary is lost together with the fence device',
      breaks: ['lost_nodes_fenced'],
      provoke: lostHost.cause,
      byHand: {
        words: /power db\d on/,
        repair: async (stage, node) => {
          await perform(stage, stage.otherThan(node), lostPath.repair ?? '');
          await stage.testbed.power('on', node);
        },
      },
      seconds: 300,
      ends: 'otherwise',
    },
  ],
};
