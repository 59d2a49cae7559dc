// The fence agents that send their login in clear text unless an option says otherwise. Pure.
// Source: the defaults of each agent, and fence_login in fencing.py.
import { getAgentName, type Device } from './device.ts';

/** `options`: a file with one of these has chosen. The first is set to `safe` or `plain`. */
type Transport = Readonly<{
  agents: RegExp;
  by: string;
  options: readonly [string, ...string[]];
  safe: string;
  plain: string;
}>;

const transports: readonly Transport[] = [
  {
    agents: /^fence_(vmware_(soap|rest|vcloud)|rhevm|cisco_ucs|skalar)$/,
    by: 'HTTP',
    options: ['ssl', 'ssl_secure', 'ssl_insecure'],
    safe: '1',
    plain: '0',
  },
  { agents: /^fence_ipmilan$/, by: 'IPMI 1.5', options: ['lanplus'], safe: '1', plain: '0' },
  {
    agents: /^fence_(apc|bladecenter|brocade|drac5|hds_cb|hpblade|ilo_mp|rsa|rsb|wti)$/,
    by: 'telnet',
    options: ['ssh', 'secure'],
    safe: '1',
    plain: '0',
  },
  {
    agents: /^fence_((apc|eaton|tripplite)_snmp|ibmblade|ifmib|lindypdu)$/,
    by: 'SNMP before version 3',
    options: ['snmp_version'],
    safe: '3',
    plain: '1',
  },
];

export type ClearTextLogin = Readonly<Record<'by' | 'option' | 'safe' | 'plain', string>>;

/** Returns undefined if the agent encrypts by itself, or if the options say what it must do. */
export function findClearTextLogin(device: Pick<Device, 'agent' | 'attributes'>): ClearTextLogin | undefined {
  const found = transports.find(({ agents }) => agents.test(getAgentName(device)));
  if (found === undefined || found.options.some((name) => Object.hasOwn(device.attributes, name))) return undefined;
  const { by, options, safe, plain } = found;
  return { by, option: options[0], safe, plain };
}
