// The programs that fence agents call. Debian's package fence-agents does not depend on them.
import type { RegionSpec } from '../../../region/file/schema.ts';
import { listFenceDevices } from '../../../region/inventory/fence-devices.ts';

/** `option`: the agents' option that replaces the program. */
type CalledProgram = Readonly<{ program: string; option: string; agents: RegExp }>;

const calledPrograms: readonly CalledProgram[] = [
  { program: 'ipmitool', option: 'ipmitool_path', agents: /^fence_(ipmilan|ipmilanplus|idrac|ilo[345]|imm)$/ },
  { program: 'gnutls-cli', option: 'gnutlscli_path', agents: /^fence_ilo2?$/ },
  { program: 'amttool', option: 'amttool_path', agents: /^fence_amt$/ },
  { program: 'sg_persist', option: 'sg_persist_path', agents: /^fence_scsi$/ },
  { program: 'mpathpersist', option: 'mpathpersist_path', agents: /^fence_mpath$/ },
  { program: 'powerman', option: 'powerman_path', agents: /^fence_powerman$/ },
  {
    program: 'snmpget',
    option: 'snmpget_path',
    agents: /^fence_(\w+_snmp|cisco_mds|emerson|ibmblade|ifmib|intelmodular|ipdu|lindypdu)$/,
  },
];

/** Returns the programs that the region's fence agents need. */
export function listFencePrograms(spec: RegionSpec): readonly string[] {
  const devices = listFenceDevices(spec);
  const isNeeded = ({ option, agents }: CalledProgram): boolean =>
    devices.some(({ agent, options }) => agents.test(agent) && !Object.hasOwn(options, option));
  return calledPrograms.filter(isNeeded).map(({ program }) => program);
}
