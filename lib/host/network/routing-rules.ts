// Builds and reads the barrier: routing rules that discard what a server sends from its port. No firewall's flush
// touches routing rules. ip-rule(8). The selectors need Linux 4.17. The table `local` has priority 0, so clients on the
// host itself pass.
import type { Argv } from '../processes/exec.ts';
import type { GateRules } from './nftables.ts';

export type AddressFamily = '-4' | '-6';

/**
 * `uid`: the server's user. The kernel's own resets have no such owner, so a closed gate still rejects clients at once.
 */
export type BarrierRules = GateRules & { readonly uid: number };

/** The words after `ip rule add`, separated by spaces. */
export type RoutingRule = string;

const endRule: RoutingRule = 'pref 3 nop';

const buildExemption = (address: string, port: number): RoutingRule =>
  `pref 1 to ${address} ipproto 6 sport ${port} goto 3`;

export const buildBlockingRule = ({ port, uid }: Pick<BarrierRules, 'port' | 'uid'>): RoutingRule =>
  `pref 2 uidrange ${uid}-${uid} ipproto 6 sport ${port} blackhole`;

/**
 * Returns the rules in a safe order to add them. A lifted barrier keeps its exemptions, so that one more rule raises
 * it.
 */
export function listWantedRules(rules: BarrierRules, family: AddressFamily, isRaised: boolean): readonly RoutingRule[] {
  const exemptions = [endRule, ...rules.always.map((address) => buildExemption(address, rules.port))];
  return [...(family === '-4' ? exemptions : []), ...(isRaised ? [buildBlockingRule(rules)] : [])];
}

export const listRulesArgv = (family: AddressFamily): Argv => ['ip', family, 'rule', 'show'];

/** systemd-networkd removes foreign rules, unless their protocol is `kernel`. */
export function changeRuleArgv(family: AddressFamily, verb: 'add' | 'del', rule: RoutingRule): Argv {
  return ['ip', family, 'rule', verb, 'protocol', 'kernel', ...rule.split(' ')];
}

/** Returns the barrier's rules in the output of `listRulesArgv`, for any port, in a safe order to delete them. */
export function parseBarrierRules(listing: string): readonly RoutingRule[] {
  // Early versions of ip omit some spaces.
  const blocking = listing.matchAll(/^2:\s+from all uidrange (\d+)-\1 *ipproto \S+ sport (\d+) *blackhole/gm);
  const exemptions = listing.matchAll(/^1:\s+from all to ([\d.]+) *ipproto \S+ sport (\d+) *goto 3(?!\d)/gm);
  return [
    ...[...blocking].map(([, uid, port]) => buildBlockingRule({ uid: Number(uid), port: Number(port) })),
    ...[...exemptions].map(([, address = '', port]) => buildExemption(address, Number(port))),
    ...(/^3:\s+from all nop\b/m.test(listing) ? [endRule] : []),
  ];
}
