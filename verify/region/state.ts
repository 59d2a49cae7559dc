// Reads the configuration, roles and files of a region as lines of text. The lines from before and after the drills are
// compared.
import type { Hosts } from '../../lib/host/hosts.ts';
import type { CibFacts } from '../../status/facts/cib-facts.ts';
import { readParameter } from '../../status/facts/cib-queries.ts';
import { sshFailureCode } from '../../lib/host/ssh/ssh.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { findPrimaryNode, getAttribute } from '../../lib/pacemaker/cib/region-view.ts';
import { hideSecretsInSetting } from '../../lib/host/log.ts';

/**
 * Returns the commands that print what a drill might change on a node, each with the label of its lines. Of the IPv6
 * routes only the type `unreachable` counts, which a drill adds. Others can change at any router advertisement.
 */
function listInventoryCommands({ postgres }: CibFacts): readonly (readonly [label: string, argv: Argv])[] {
  const read = (name: 'pgdata' | 'tmpdir' | 'pgdba'): string => readParameter(postgres, name);
  const asPgdba = ['env', '--chdir=/', 'runuser', '-u', read('pgdba'), '--'] as const;
  const hash = (names: string) => ['-maxdepth', '1', '-type', 'f', '-name', names, '-exec', 'sha256sum', '{}', '+'];
  return [
    ['file ', [...asPgdba, 'find', '-L', read('pgdata'), ...hash('[!.]*.conf')]],
    ['file ', ['find', '-L', '/etc/corosync/corosync.conf', '/etc/cfha', '/etc/hosts', ...hash('[!.]*')]],
    ['nft ', ['nft', 'list', 'ruleset']],
    ['route ', ['ip', 'route', 'show']],
    ['route ', ['ip', '-6', 'route', 'show', 'type', 'unreachable']],
    ['left: ', ['ls', '-d', '/var/lib/cfha/verify']],
    ['', ['find', `${read('tmpdir')}/PGSQL.lock`, '-maxdepth', '0', '-printf', 'lock']],
    [
      '',
      [
        ...asPgdba,
        'find',
        `${read('pgdata')}/pg_wal/`,
        '-mindepth',
        '1',
        '-maxdepth',
        '1',
        '-iname',
        '*cfha*',
        '-printf',
        '%f\\n',
      ],
    ],
  ];
}

/** After a switchover, this table of the agent stays until the standby's next monitor. */
const closureTablePattern = /^table inet cfha_standby_\d+ \{$[^]*?^\}$/gm;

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
  const { 'last-lrm-refresh': _, ...properties } = cib.properties;
  const readNode = async (name: string) => {
    const lines: string[] = [];
    for (const [label, argv] of listInventoryCommands(cib)) {
      const result = await hosts.run(name, { argv, timeoutMs: 30_000 });
      // A node that is off would make each further command wait. Its lines then count as gone.
      if (result.code === sshFailureCode) break;
      const text = result.stdout.replaceAll(closureTablePattern, '');
      lines.push(...(text.match(/.+/g) ?? []).map((line) => `${name}: ${label}${line}`));
    }
    return lines;
  };
  const nodes = await Promise.all(hosts.names.map(readNode));
  return [...describeCib({ ...cib, properties }), ...nodes.flat()];
}
