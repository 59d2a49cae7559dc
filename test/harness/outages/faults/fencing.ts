// Lost machines, and fence devices that would not work.
import { writeFileSync } from 'node:fs';
import type { Stage } from '../../region/stage.ts';
import { switchAddress } from '../../testbed/layout.ts';
import { dropPackets, perform, type Fault } from '../fault.ts';

const named = /fence device|fencing.*failed|cannot fence/i;
const fencePath = dropPackets('vcenter', `ip saddr ${switchAddress}`);
const hostMap = 'crm_resource --resource fencing --get-parameter pcmk_host_map';

const editHostMap = (edit: string): string =>
  `map=$(${hostMap}); crm_resource --resource fencing --set-parameter pcmk_host_map --parameter-value "$(echo "$map" | sed ${edit})"`;

function setVcenterPassword({ testbed }: Stage, password: string): Promise<void> {
  return Promise.try(() => writeFileSync(testbed.layout.vcenter.password, `${password}\n`));
}

/** The vCenter is not part of a save, so `load` does not end its fault. */
export const restoreVcenter = (stage: Stage): Promise<void> =>
  setVcenterPassword(stage, stage.region.passwords.vcenter.secret);

async function onOthers(stage: Stage, node: string, script: string): Promise<void> {
  for (const other of stage.nodes.filter((name) => name !== node)) await perform(stage, other, script);
}

export const fencing: readonly Fault[] = [
  {
    name: 'power-off',
    places: ['primary', 'standby'],
    cause: ({ testbed }, node) => testbed.power('off', node),
    inPairs: 'second',
    survived: 'without help',
  },
  {
    name: 'host-lost',
    places: ['primary'],
    cause: async (stage, node) => {
      await onOthers(stage, node, fencePath.cause);
      await stage.testbed.power('off', node);
    },
    repair: (stage, node) => onOthers(stage, node, fencePath.repair),
    named,
    survived: 'by commands',
  },
  { name: 'fence-path-lost', places: ['standby'], ...fencePath, named, inPairs: 'first' },
  {
    name: 'fence-password-changed',
    places: ['region'],
    cause: (stage) => setVcenterPassword(stage, 'changed'),
    repair: restoreVcenter,
    named,
    inPairs: 'first',
  },
  {
    name: 'machines-renamed',
    places: ['region'],
    cause: editHostMap('s/-vm/-old/g'),
    repair: editHostMap('s/-old/-vm/g'),
    named,
    inPairs: 'first',
  },
  {
    name: 'device-disabled',
    places: ['region'],
    cause: 'pcs stonith disable fencing',
    lasts: 'crm_resource --resource fencing --meta --get-parameter target-role | grep -q Stopped',
    repair: 'pcs stonith enable fencing',
    inPairs: 'first',
  },
  {
    name: 'device-banned',
    places: ['standby'],
    cause: 'pcs constraint location add no-fencing-here fencing "$node" -INFINITY',
    lasts: 'cibadmin --query --scope constraints | grep -q no-fencing-here',
    repair: 'pcs constraint delete no-fencing-here',
    inPairs: 'first',
  },
  {
    name: 'fencing-off',
    places: ['region'],
    cause: 'crm_attribute --name stonith-enabled --update false',
    lasts: 'crm_attribute --name stonith-enabled --query --quiet | grep -q false',
    repair: 'crm_attribute --name stonith-enabled --update true',
  },
];
