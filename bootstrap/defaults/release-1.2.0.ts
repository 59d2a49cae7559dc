// The defaults that have changed since release 1.2.0: the unit and the script of the firewall, and Corosync's delay.
import type { FirewallProgram } from '../../lib/host/network/firewall-openers.ts';
import { unsentWalPort } from '../../meta/wal/unsent.ts';
import { firewallPrograms, formatFirewallScript } from '../network/firewall.ts';
import { formatFirewalldFunctions, listRichRules, zoneRulesFile } from '../network/firewalld-policy.ts';
import { listPortOpenings, type PortOpening } from '../network/port-openings.ts';
import { firewallScriptPath, firewallUnitPath, joinDelayDropInPath } from '../../region/inventory/paths.ts';
import { findStartDelaySeconds } from '../../region/inventory/watchdog-level.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { renewFiles, type EarlierRelease } from './release.ts';

/** Byte for byte, because cfha compares hashes. */
const formatZoneFunctions = (all: readonly PortOpening[]): string => `
wanted() {
  cat <<'RULES'
${listRichRules(all).join('\n')}
RULES
}
each() { while read -r rule; do firewall-cmd -q --permanent "--$1-rich-rule=$rule" </dev/null || return 1; done; }
remove() { { wanted; [ ! -e ${zoneRulesFile} ] || cat ${zoneRulesFile}; } | sort -u | each remove; }
stop() {
  remove
  rm -f ${zoneRulesFile}
  firewall-cmd -q --reload
}
# Permanent rules take effect only at the reload, so no port is closed meanwhile.
start() {
  remove
  mkdir -p /var/lib/cfha
  wanted >${zoneRulesFile}
  wanted | each add
  firewall-cmd -q --reload
}
check() {
  wanted | cmp -s - ${zoneRulesFile} && wanted | each query
}`;

/** A pair's own port may have that number, but a pair has no watcher. */
export const listFormerPortOpenings = (spec: RegionSpec): readonly PortOpening[] =>
  listPortOpenings(spec).filter(({ ports }) => ports !== String(unsentWalPort) || spec.pair !== undefined);

function formatFormerScript(spec: RegionSpec, program: FirewallProgram): string {
  const openings = listFormerPortOpenings(spec);
  const script = formatFirewallScript(spec, program, openings);
  return script.replace(formatFirewalldFunctions(openings), () => formatZoneFunctions(openings));
}

/** Returns the text that a file had up to 1.2.0. Only those of the firewall differ. */
export function toFormerFirewallText(
  { path, content }: Readonly<Record<'path' | 'content', string>>,
  spec: RegionSpec,
): string {
  if (spec.firewall === undefined) return content;
  if (path === firewallScriptPath) return formatFormerScript(spec, spec.firewall.program);
  if (path !== firewallUnitPath) return content;
  return content
    .replaceAll(/^(PartOf|ReloadPropagatedFrom)=.*\n|^WantedBy=.*\.service\n/gm, '')
    .replace('Before=', `PartOf=${firewallPrograms[spec.firewall.program].unit}\n$&`);
}

const lacksFirewallUnit: EarlierRelease['hasBuilt'] = ({ hosts }, { firewallFiles }) =>
  firewallFiles
    .filter(({ path }) => path === firewallUnitPath)
    .some((unit) => Object.values(hosts).every(({ files }) => files[firewallUnitPath]?.sha256 !== unit.sha256));

const lacksJoinDelay: EarlierRelease['hasBuilt'] = ({ hosts }, { spec }) =>
  findStartDelaySeconds(spec) !== undefined &&
  Object.values(hosts).every(({ files }) => files[joinDelayDropInPath] === undefined);

export const release120: EarlierRelease = {
  hasBuilt: (facts, context) => lacksFirewallUnit(facts, context) || lacksJoinDelay(facts, context),
  unknownGoals: ['fencing/join-delay'],
  changedDefaults: [
    (host, { spec, firewallFiles }) => renewFiles(host, firewallFiles, (file) => toFormerFirewallText(file, spec)),
  ],
};
