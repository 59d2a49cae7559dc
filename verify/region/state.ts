// Reads the configuration, roles and files of a region as lines of text. The lines from before and after the drills are
// compared.
import { runScript, type Hosts } from '../../lib/host/hosts.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { readParameter } from '../../status/facts/cib-queries.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import { findPrimaryNode, getAttribute } from '../../lib/pacemaker/cib/region-view.ts';
import { hideSecretsInSetting } from '../../lib/host/log.ts';

/**
 * Returns a script that prints what a drill might change on a node: files, firewall rules and routes, one item on each
 * line. Of the IPv6 routes, the script prints only the type `unreachable`, which a drill adds. Other IPv6 routes can
 * change at any router advertisement.
 */
function buildNodeInventoryScript(pgdata: string, tmpdir: string): string {
  return `sha256sum ${quoted(pgdata)}/*.conf /etc/corosync/corosync.conf /etc/cfha/* /etc/hosts 2>/dev/null | sed 's/^/file /'
nft list ruleset 2>/dev/null | sed 's/^/nft /'
ip route show | sed 's/^/route /'
ip -6 route show type unreachable | sed 's/^/route /'
[ -e /var/lib/cfha/verify ] && echo 'left: /var/lib/cfha/verify'
[ -e ${quoted(tmpdir)}/PGSQL.lock ] && echo 'lock'
ls ${quoted(pgdata)}/pg_wal | grep -i cfha
true
`;
}

function describeCib(cib: CibFacts): readonly string[] {
  const { view, postgres, properties, defaults, constraints, cloneMeta, primitives } = cib;
  const withoutPasswords = (key: string, value: unknown) =>
    typeof value === 'string' ? hideSecretsInSetting(key, value) : value;
  const sections = { properties, defaults, cloneMeta, constraints, postgres, primitives };
  const states = view.nodes.map((node) =>
    [
      node.name,
      node.role ?? 'stopped',
      `standby=${String(node.standby)}`,
      `failures=${String(node.failures)}`,
      getAttribute(view, node, 'dataStatus') ?? '',
    ].join(' '),
  );
  return [
    ...Object.entries(sections).map(([name, value]) => `${name} ${JSON.stringify(value, withoutPasswords)}`),
    `primary: ${findPrimaryNode(view)?.name ?? 'none'}`,
    ...states,
  ];
}

/**
 * Returns the configuration, roles and files of the region as lines of text. The cluster property `last-lrm-refresh` is
 * left out, because Pacemaker itself changes it.
 */
export async function readRegionInventory(hosts: Hosts, cib: CibFacts): Promise<readonly string[]> {
  const [pgdata, tmpdir] = [readParameter(cib.postgres, 'pgdata'), readParameter(cib.postgres, 'tmpdir')];
  const { 'last-lrm-refresh': _, ...properties } = cib.properties;
  const readNode = async (name: string) => {
    // shellcheck disable=SC2010 -- the names are only compared
    const { stdout } = await runScript(hosts, name, { text: buildNodeInventoryScript(pgdata, tmpdir), seconds: 30 });
    const lines = stdout.split('\n').filter(Boolean);
    return lines.map((line) => `${name}: ${line}`);
  };
  const nodes = await Promise.all(hosts.names.map(readNode));
  return [...describeCib({ ...cib, properties }), ...nodes.flat()];
}
