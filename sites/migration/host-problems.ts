// Checks before a migration that global.yaml matches the settings with which Red Hat's `pgsql-*` scripts run on this
// site.
import type { Sysconfig } from '../config/import-sysconfig.ts';
import { parseScriptCall } from '../config/reference-calls.ts';
import type { PairSpec } from '../config/schema.ts';
import { archiveScriptFile, pruneScriptFile } from './reference-files.ts';

/** The settings with which the scripts run on a site. */
export type ScriptSettings = Readonly<{
  values: Sysconfig['values'];
  /** MAX_AGE in the scripts' daily cron job: for how many days the archive keeps WAL. */
  maxAge: string | undefined;
  archiveCommand: string;
  /** The output of `iptables -S INPUT`. */
  iptables: string;
}>;

/**
 * Returns each difference between global.yaml and the settings of Red Hat's scripts that would lose WAL, or make a site
 * unreachable.
 */
export function findSettingProblems(spec: PairSpec, settings: ScriptSettings): readonly string[] {
  return [
    ...findValueMismatches(spec, settings),
    ...findArchiveCommandProblems(spec, settings.archiveCommand),
    ...findFirewallProblems(spec, settings.iptables),
  ];
}

function findValueMismatches({ first, second, archive }: PairSpec, { values, maxAge }: ScriptSettings): string[] {
  const shorten = (host: string | undefined) => host?.toLowerCase().split('.')[0];
  const trim = (folder: string | undefined) => folder?.replace(/\/+$/, '');
  const pairs = [
    ['PRIMARY_HOST', shorten(values.PRIMARY_HOST), 'first.host', shorten(first.host)],
    ['STANDBY_HOST', shorten(values.STANDBY_HOST), 'second.host', shorten(second.host)],
    ['WAL_ARCHIVE_WRITE', trim(values.WAL_ARCHIVE_WRITE), 'archive.write', trim(archive?.write)],
    ['WAL_ARCHIVE_READ', trim(values.WAL_ARCHIVE_READ), 'archive.read', trim(archive?.read)],
    [`MAX_AGE in ${pruneScriptFile}`, maxAge, 'archive.days', archive?.days.toString()],
  ] as const;
  return pairs.flatMap(([name, former, key, value]) =>
    former === undefined || former === value
      ? []
      : `${name} is ${former}, but ${key} is ${value ?? 'not set'}: correct global.yaml on both sites`,
  );
}

function findArchiveCommandProblems({ archive }: PairSpec, command: string): readonly string[] {
  const path = parseScriptCall(command)?.path;
  if (path === undefined) return [];
  // On a host with a merged /usr, /sbin is /usr/sbin.
  if (![path, `/usr${path}`].includes(archiveScriptFile))
    return [
      `archive_command runs ${path}, which would fail after the migration has renamed the scripts’ shell library: let it run ${archiveScriptFile}`,
    ];
  return archive === undefined
    ? ['archive_command needs the key archive, or WAL would fill the disk: add that key to global.yaml on both sites']
    : [];
}

function findFirewallProblems({ gate, postgres: { port } }: PairSpec, iptables: string): readonly string[] {
  const blocks = /^-P INPUT DROP| -j (DROP|REJECT)\b/m.test(iptables);
  const admits = new RegExp(` --dport ${port} .*-j ACCEPT`).test(iptables);
  return gate.firewall === 'nftables' && blocks && !admits
    ? [
        `iptables blocks port ${port}, so no client would reach this site: set gate.firewall to iptables in global.yaml on both sites`,
      ]
    : [];
}
