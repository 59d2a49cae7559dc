// Creates the firewall script of a node. The script opens the ports of the cluster and of PostgreSQL for the region's
// addresses, and closes them for all others. The script does not change rules for other ports.
import { parseAddressRange, type Family } from '../../lib/host/network/address.ts';
import { gateTableName } from '../../lib/host/network/nftables.ts';
import { formatUnit, startAtBoot } from '../../lib/host/system-files/unit-text.ts';
import type { ReaderInput } from '../../lib/host/system-files/readers.ts';
import { firewallScriptPath, firewallUnitPath } from '../../region/inventory/paths.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { buildWantedFile, type WantedFile } from '../engine/wanted-file.ts';
import { type PortOpening, listPortOpenings } from './port-openings.ts';
import { formatFirewalldFunctions, listRichRules } from './firewalld-policy.ts';

const ipFamilies = ['ipv4', 'ipv6'] as const satisfies readonly Family[];

const selectSourceAddresses = ({ from }: PortOpening, family: Family): readonly string[] =>
  from.filter((source) => parseAddressRange(source)?.family === family);

type FirewallProgram = NonNullable<RegionSpec['firewall']>['program'];

/** For each supported firewall: its command, and the systemd unit that loads the administrator's rules. */
export const firewallPrograms: Readonly<Record<FirewallProgram, { readonly program: string; readonly unit: string }>> =
  {
    nftables: { program: 'nft', unit: 'nftables.service' },
    iptables: { program: 'iptables', unit: 'iptables.service' },
    firewalld: { program: 'firewall-cmd', unit: 'firewalld.service' },
  };

/** Returns the script and its systemd unit; none without `firewall` in the region file. */
export function listFirewallFiles(spec: RegionSpec): WantedFile[] {
  const program = spec.firewall?.program;
  if (program === undefined) return [];
  const script = {
    content: formatFirewallScript(spec, program),
    readerInputs: listFirewallReaderInputs(spec, program),
  };
  const unit = formatFirewallUnit(program);
  return [
    buildWantedFile({ ...script, path: firewallScriptPath, mode: '0700', description: 'the firewall’s rules' }),
    buildWantedFile({ path: firewallUnitPath, content: unit, description: 'the systemd unit of the firewall’s rules' }),
  ];
}

/**
 * Returns the content of /etc/cfha/firewall. The script's actions: start, stop, and check, which exits with 0 if the
 * rules are active.
 */
export function formatFirewallScript(
  spec: RegionSpec,
  program: FirewallProgram,
  openings = listPortOpenings(spec),
): string {
  return `#!/bin/sh
# Written by cfha bootstrap: change the region file, not this one.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
${formattersByFirewall[program](openings, spec)}
case \${1:-start} in
start) ${program === 'firewalld' ? '' : 'stop; '}start ;;
check) check ;;
stop) stop ;;
esac
`;
}

/** Returns the rules of the script in a form that the firewall can test without loading them. */
export function listFirewallReaderInputs(spec: RegionSpec, program: FirewallProgram): readonly ReaderInput[] {
  const all = listPortOpenings(spec);
  const path = firewallScriptPath;
  if (program === 'nftables') return [{ path, reader: 'nft', text: formatNftablesTable(all) }];
  if (program === 'firewalld') return [{ path, reader: 'firewalld', text: listRichRules(all).join('\n') }];
  return ipFamilies.map((family) => {
    const rules = listIptablesRules(all, family).map((rule) => `-A CFHA-TEST ${rule}\n`);
    return { path, reader: iptablesPrograms[family], text: `*filter\n:CFHA-TEST - [0:0]\n${rules.join('')}COMMIT\n` };
  });
}

type FirewallFormatter = (all: readonly PortOpening[], spec: RegionSpec) => string;

const formattersByFirewall: Readonly<Record<FirewallProgram, FirewallFormatter>> = {
  nftables: formatNftablesFunctions,
  iptables: formatIptablesFunctions,
  firewalld: formatFirewalldFunctions,
};

/** For each IP family: the nftables keyword for rules and tables, and the comment that identifies cfha's rules. */
const nftablesNamesByFamily = {
  ipv4: { table: 'ip', comment: 'cfha' },
  ipv6: { table: 'ip6', comment: 'cfha-ip6' },
} as const;

// In nftables a packet passes only if all tables accept it. Therefore the script inserts accept rules into the existing
// input chains, and puts the drop rules into a separate table. In a pair of sites, each server also has the table
// `gateTableName`, which blocks clients while that server must not accept them. The script adds no accept rule to that
// table, because the rule would lift the block.
function formatNftablesFunctions(all: readonly PortOpening[], { pair }: RegionSpec): string {
  const skipped = ['cfha', ...(pair === undefined ? [] : [gateTableName])].map((table) => `table != "${table}"`);
  const accepts = ipFamilies.flatMap((family) => {
    const { table, comment } = nftablesNamesByFamily[family];
    const rules = all.flatMap((opening) => {
      const sources = selectSourceAddresses(opening, family).join(', ');
      const match = `${opening.protocol} dport ${opening.ports} ${table} saddr '{' ${sources} '}'`;
      return sources === '' ? [] : [`    nft insert rule $chain ${match} accept comment '"${comment}"'`];
    });
    return rules.length === 0 ? [] : [{ table, comment, rules }];
  });
  return `
# A chain is three words: family, table, chain.
chains() {
  nft list chains | awk -v only="$1" '$1 == "table" { family = $2; table = $3 } $1 == "chain" { chain = $2 }
    /type filter hook input/ && (family == only || family == "inet") && ${skipped.join(' && ')} { print family, table, chain }'
}
# shellcheck disable=SC2086
ours() { nft -a list chain $1 | sed -n "s/.*comment \\"$2\\" # handle \\([0-9]*\\)$/\\1/p"; }
forget() {
  chains "$1" | while read -r chain; do
    # shellcheck disable=SC2086
    for handle in $(ours "$chain" "$2"); do nft delete rule $chain handle "$handle"; done
  done
}
stop() {
  nft delete table inet cfha 2>/dev/null || true
${ipFamilies.map((family) => `  forget ${nftablesNamesByFamily[family].table} ${nftablesNamesByFamily[family].comment}`).join('\n')}
}
start() {
  nft -f - <<'RULES'
${formatNftablesTable(all)}RULES
${accepts.map(({ table, rules }) => `  chains ${table} | while read -r chain; do\n${rules.map((rule) => `    # shellcheck disable=SC2086\n${rule}`).join('\n')}\n  done`).join('\n')}
}
check() {
  [ "$(nft list table inet cfha 2>/dev/null | grep -c ' drop$')" = ${ipFamilies.length * all.length} ] || exit 1
${accepts.map(({ table, comment, rules }) => `  chains ${table} | while read -r chain; do [ "$(ours "$chain" ${comment} | wc -l)" = ${rules.length} ] || exit 1; done || exit 1`).join('\n')}
}`;
}

function formatNftablesTable(all: readonly PortOpening[]): string {
  const drops = ipFamilies.flatMap((family) => all.map((opening) => formatDropRule(opening, family)));
  return `table inet cfha {
  chain input {
    type filter hook input priority -10; policy accept;
    iif lo accept
${drops.join('\n')}
  }
}
`;
}

function formatDropRule(opening: PortOpening, family: Family): string {
  const { protocol, ports } = opening;
  const sources = selectSourceAddresses(opening, family);
  return sources.length === 0
    ? `    meta nfproto ${family} ${protocol} dport ${ports} drop`
    : `    ${protocol} dport ${ports} ${nftablesNamesByFamily[family].table} saddr != { ${sources.join(', ')} } drop`;
}

const iptablesPrograms = { ipv4: 'iptables', ipv6: 'ip6tables' } as const;

function listIptablesRules(all: readonly PortOpening[], family: Family): readonly string[] {
  const range = (ports: string) => ports.replace('-', ':');
  return [
    '-i lo -j RETURN',
    ...all.flatMap((opening) =>
      selectSourceAddresses(opening, family).map(
        (source) => `-p ${opening.protocol} --dport ${range(opening.ports)} -s ${source} -j ACCEPT`,
      ),
    ),
    ...all.map(({ protocol, ports }) => `-p ${protocol} --dport ${range(ports)} -j DROP`),
  ];
}

function formatIptablesFunctions(all: readonly PortOpening[]): string {
  const start = (family: Family) => {
    const program = iptablesPrograms[family];
    const rules = listIptablesRules(all, family).map((rule) => `  ${program} -A CFHA ${rule}`);
    return [`  ${program} -N CFHA`, ...rules, `  ${program} -I INPUT -j CFHA`].join('\n');
  };
  const check = (family: Family) => {
    const program = iptablesPrograms[family];
    return `  { ${program} -C INPUT -j CFHA 2>/dev/null && [ "$(${program} -S CFHA | grep -c '^-A')" = ${listIptablesRules(all, family).length} ]; } || exit 1`;
  };
  return `
# A kernel without IPv6 has no such table.
six() { [ -e /proc/net/if_inet6 ]; }
stop() {
  for program in iptables ip6tables; do
    while $program -D INPUT -j CFHA 2>/dev/null; do :; done
    if $program -F CFHA 2>/dev/null; then $program -X CFHA || true; fi
  done
}
start() {
${start('ipv4')}
  six || return 0
${start('ipv6')}
}
check() {
${check('ipv4')}
  six || return 0
${check('ipv6')}
}`;
}

/**
 * Returns the systemd unit that runs /etc/cfha/firewall at boot. A start or a reload of nftables or iptables flushes
 * all rules, so the unit follows that service. firewalld keeps the rules itself.
 */
export function formatFirewallUnit(program: FirewallProgram): string {
  const { unit } = firewallPrograms[program];
  const follows = program !== 'firewalld';
  return formatUnit({
    comment: 'Written by cfha bootstrap.',
    Unit: {
      Description: "Ports of the region's cluster and of PostgreSQL, for their sources only",
      After: `${unit} netfilter-persistent.service`,
      ...(follows ? { PartOf: unit, ReloadPropagatedFrom: unit } : {}),
      Before: 'pcsd.service corosync.service pacemaker.service',
    },
    Service: {
      Type: 'oneshot',
      RemainAfterExit: 'yes',
      ExecStart: ['/etc/cfha/firewall', 'start'],
      ExecReload: ['/etc/cfha/firewall', 'start'],
      ExecStop: ['/etc/cfha/firewall', 'stop'],
    },
    Install: follows ? [startAtBoot, { WantedBy: unit }] : startAtBoot,
  });
}
