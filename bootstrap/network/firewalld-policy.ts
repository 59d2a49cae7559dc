// The rules for firewalld. A policy comes before all zones, so neither a device's zone nor a service of that zone
// changes the result. firewalld.policy(5), since firewalld 0.9.
import { parseAddressRange } from '../../lib/host/network/address.ts';
import type { PortOpening } from './port-openings.ts';

const policyFile = '/etc/firewalld/policies/cfha.xml';

/** Up to cfha 1.2.0, the rules were in the default zone, and this file listed them. */
export const zoneRulesFile = '/var/lib/cfha/firewalld-rules';

type Admission = Readonly<Record<'family' | 'source' | 'ports' | 'protocol', string>>;

function listAdmissions(all: readonly PortOpening[]): readonly Admission[] {
  return ['ipv4', 'ipv6'].flatMap((family) =>
    all.flatMap(({ from, ports, protocol }) =>
      from
        .filter((source) => parseAddressRange(source)?.family === family)
        .map((source) => ({ family, source, ports, protocol })),
    ),
  );
}

/** Returns the rules that accept, in the form that firewall-cmd can test. */
export function listRichRules(all: readonly PortOpening[]): readonly string[] {
  return listAdmissions(all).map(
    ({ family, source, ports, protocol }) =>
      `rule family="${family}" source address="${source}" port port="${ports}" protocol="${protocol}" accept`,
  );
}

function listPolicyRules(all: readonly PortOpening[]): readonly string[] {
  const formatPort = ({ ports, protocol }: Admission | PortOpening): string =>
    `<port port="${ports}" protocol="${protocol}"/>`;
  const accepts = listAdmissions(all).map(
    (one) =>
      `<rule priority="-1" family="${one.family}"><source address="${one.source}"/>${formatPort(one)}<accept/></rule>`,
  );
  return [...new Set([...accepts, ...all.map((one) => `<rule>${formatPort(one)}<drop/></rule>`)])];
}

/**
 * The policy is permanent, so firewalld loads it at each start. It changes only at a reload, and no port is closed
 * meanwhile.
 */
export function formatFirewalldFunctions(all: readonly PortOpening[]): string {
  const rules = listPolicyRules(all);
  return `
policy() {
  cat <<'POLICY'
<?xml version="1.0" encoding="utf-8"?>
<policy priority="-100" target="CONTINUE">
  <ingress-zone name="ANY"/>
  <egress-zone name="HOST"/>
${rules.map((rule) => `  ${rule}`).join('\n')}
</policy>
POLICY
}
reload() {
  firewall-cmd -q --state || return 0
  if [ -e ${zoneRulesFile} ]; then
    sed 's/^/--remove-rich-rule=/' ${zoneRulesFile} | xargs -r -d '\\n' firewall-cmd -q --permanent
    rm ${zoneRulesFile}
  fi
  firewall-cmd -q --reload
}
stop() {
  rm -f ${policyFile}
  reload
}
start() {
  policy >${policyFile}.new
  sync ${policyFile}.new
  mv ${policyFile}.new ${policyFile}
  reload
}
check() {
  policy | cmp -s - ${policyFile} && [ "$(firewall-cmd --policy=cfha --list-rich-rules | grep -c .)" = ${rules.length} ]
}`;
}
