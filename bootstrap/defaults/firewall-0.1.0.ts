// The firewall script of release 0.1.0, byte for byte. cfha only compares its hash with that of a node's script.
import type { PortOpening } from '../network/port-openings.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { listFormerPortOpenings } from './release-1.2.0.ts';
import { formerHeader } from './texts-0.1.0.ts';

const formatters = { nftables: formatNftables, iptables: formatIptables, firewalld: formatFirewalld };

export function formatFormerFirewallScript(spec: RegionSpec): string {
  if (spec.firewall === undefined) return '';
  const rank = (source: string): number => (spec.nodes.some(({ address }) => address === source) ? 0 : 1);
  const openings = listFormerPortOpenings(spec).map((one) => ({
    ...one,
    from: one.from.toSorted((a, b) => rank(a) - rank(b)),
  }));
  // shellcheck disable=all -- only compared, never run
  return `#!/bin/sh
${formerHeader}
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
${formatters[spec.firewall.program](openings)}
case \${1:-start} in
start) stop; start ;;
check) check ;;
stop) stop ;;
esac
`;
}

function formatNftables(all: readonly PortOpening[]): string {
  const drops = all.map(
    ({ protocol, ports, from }) => `    ${protocol} dport ${ports} ip saddr != { ${from.join(', ')} } drop`,
  );
  const sixes = all.map(({ protocol, ports }) => `    meta nfproto ipv6 ${protocol} dport ${ports} drop`);
  const accepts = all.map(
    ({ protocol, ports, from }) =>
      `    nft insert rule $chain ${protocol} dport ${ports} ip saddr '{' ${from.join(', ')} '}' accept comment '"cfha"'`,
  );
  // shellcheck disable=all -- only compared, never run
  return `
chains() {
  nft list chains | awk '$1 == "table" { family = $2; table = $3 } $1 == "chain" { chain = $2 }
    /type filter hook input/ && (family == "ip" || family == "inet") && table != "cfha" { print family, table, chain }'
}
ours() { nft -a list chain $1 | sed -n 's/.*comment "cfha" # handle \\([0-9]*\\)$/\\1/p'; }
stop() {
  nft delete table inet cfha 2>/dev/null || true
  chains | while read -r chain; do
    for handle in $(ours "$chain"); do nft delete rule $chain handle "$handle"; done
  done
}
start() {
  nft -f - <<'RULES'
table inet cfha {
  chain input {
    type filter hook input priority -10; policy accept;
    iif lo accept
${[...drops, ...sixes].join('\n')}
  }
}
RULES
  chains | while read -r chain; do
${accepts.join('\n')}
  done
}
check() {
  [ "$(nft list table inet cfha 2>/dev/null | grep -c ' drop$')" = ${drops.length + sixes.length} ] || exit 1
  chains | while read -r chain; do [ "$(ours "$chain" | wc -l)" = ${accepts.length} ] || exit 1; done
}`;
}

function formatIptables(all: readonly PortOpening[]): string {
  const range = (ports: string) => ports.replace('-', ':');
  const accepts = all.flatMap(({ protocol, ports, from }) =>
    from.map((source) => `  iptables -A CFHA -p ${protocol} --dport ${range(ports)} -s ${source} -j ACCEPT`),
  );
  const drops = all.map(({ protocol, ports }) => `  iptables -A CFHA -p ${protocol} --dport ${range(ports)} -j DROP`);
  // shellcheck disable=all -- only compared, never run
  return `
stop() {
  while iptables -D INPUT -j CFHA 2>/dev/null; do :; done
  iptables -F CFHA 2>/dev/null && iptables -X CFHA || true
}
start() {
  iptables -N CFHA
  iptables -A CFHA -i lo -j RETURN
${[...accepts, ...drops].join('\n')}
  iptables -I INPUT -j CFHA
}
check() {
  iptables -C INPUT -j CFHA 2>/dev/null && [ "$(iptables -S CFHA | grep -c '^-A')" = ${1 + accepts.length + drops.length} ]
}`;
}

function formatFirewalld(all: readonly PortOpening[]): string {
  const rules = all.flatMap(({ protocol, ports, from }) =>
    from.map(
      (source) => `rule family="ipv4" source address="${source}" port port="${ports}" protocol="${protocol}" accept`,
    ),
  );
  const each = (what: string) => rules.map((rule) => `  firewall-cmd -q --permanent --${what}-rich-rule='${rule}'`);
  // shellcheck disable=all -- only compared, never run
  return `
stop() {
${each('remove').join('\n')}
  firewall-cmd -q --reload
}
start() {
${each('add').join('\n')}
  firewall-cmd -q --reload
}
check() {
${each('query').join(' &&\n')}
}`;
}
