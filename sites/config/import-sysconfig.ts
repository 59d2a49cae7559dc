// Translates /etc/sysconfig/pgsql-replication, the configuration of Red Hat's `pgsql-*` failover scripts, into a
// global.yaml.
import { formatYaml } from '../../lib/config-file/yaml/writer.ts';
import { revealHiddenCharacters } from '../../lib/host/files/saved-text.ts';
import { redactSecrets } from '../../lib/host/log.ts';
import { expandShellValue } from './shell-value.ts';

/** The variables in /etc/sysconfig/pgsql-replication that cfha understands. */
const sysconfigNames = [
  'PRIMARY_HOST',
  'STANDBY_HOST',
  'PGSQL_SQL_USER',
  'PGSQL_SSH_USER',
  'MAX_PRIMARY_FAILCOUNT',
  'PGSQL_HOME',
  'WAL_ARCHIVE_WRITE',
  'WAL_ARCHIVE_READ',
] as const;
type SysconfigName = (typeof sysconfigNames)[number];

export type Sysconfig = {
  readonly values: Readonly<Partial<Record<SysconfigName, string>>>;
  readonly problems: readonly string[];
};

export const sysconfigFile = '/etc/sysconfig/pgsql-replication';
/**
 * The shell library that each of Red Hat's `pgsql-*` scripts loads. The library sets variables, and reads
 * `sysconfigFile`.
 */
export const scriptLibraryFile = '/usr/libexec/pgsql-replication.sh';

/**
 * Returns the values that Red Hat's `pgsql-*` scripts get from the sysconfig file `text` and from their `library`.
 * $NAME is expanded to the value that an earlier line has assigned. No shell runs, so a line of `text` that only a
 * shell can evaluate is returned as a problem.
 */
export function parseSysconfig(text: string, library = ''): Sysconfig {
  const [before = '', after = ''] = library.split(/^.*(?:\.|source)\s+"?\/etc\/sysconfig\/pgsql-replication\b.*$/m);
  const variables = new Map<string, string>();
  assignTopLevelVariables(before, variables);
  const problems = text.split(/\r?\n/).flatMap((line, index) => {
    const problem = /^\s*(#|$)/.test(line) ? undefined : assignVariable(line, variables);
    return problem === undefined ? [] : `line ${index + 1}${problem}`;
  });
  assignTopLevelVariables(after, variables);
  const values: Sysconfig['values'] = Object.fromEntries([...variables].filter(([name]) => isSysconfigName(name)));
  for (const name of ['PRIMARY_HOST', 'STANDBY_HOST', 'PGSQL_SQL_USER'] as const)
    if (values[name] === undefined) problems.push(`${name} is missing`);
  return { values, problems };
}

/**
 * Adds the variables that a script sets to `variables`, and returns them. Indented lines are skipped: they may belong
 * to a function.
 */
export function assignTopLevelVariables(script: string, variables = new Map<string, string>()): Map<string, string> {
  for (const line of script.split(/\r?\n/)) if (/^\w/.test(line)) assignVariable(line, variables);
  return variables;
}

/**
 * Evaluates NAME=value. Returns the line's problem, if any. If the value cannot be evaluated, removes the variable from
 * `variables`.
 */
function assignVariable(line: string, variables: Map<string, string>): string | undefined {
  const [, name = '', text = ''] = /^\s*(?:export\s+|readonly\s+)?(\w+)=(.*)$/.exec(line) ?? [];
  const value = name === '' ? undefined : expandShellValue(text, variables);
  if (value === undefined) {
    variables.delete(name);
    const shown = revealHiddenCharacters(redactSecrets(line, []).slice(0, 60)).trim();
    return ` is not of the form NAME=value with literal text and known variables: ${shown}`;
  }
  variables.set(name, value);
  return isSysconfigName(name) ? undefined : `: ${name} is not used by cfha, except in the values of other variables`;
}

function isSysconfigName(name: string): name is SysconfigName {
  return (sysconfigNames as readonly string[]).includes(name);
}

/**
 * The values that global.yaml needs and /etc/sysconfig/pgsql-replication lacks. The import reads these values from this
 * host.
 */
export type HostValues = {
  readonly addresses: { readonly first: string | undefined; readonly second: string | undefined };
  readonly programs: string;
  readonly data: string;
  readonly service: string;
  readonly home: string;
  /**
   * Whether the host loads iptables rules at boot. With Red Hat's `pgsql-*` scripts, those rules block PostgreSQL's
   * port on the second site.
   */
  readonly hasIptablesRules?: boolean;
};

const parseFailureCount = (text = '2'): number | '?' => (/^\s*\d+\s*$/.test(text) ? Number(text) : '?');

/**
 * Returns the text of a global.yaml. An unknown value is `?`, so that cfha refuses the file until an administrator
 * corrects it.
 */
export function formatImportedConfig({ values }: Sysconfig, found: HostValues): string {
  const { WAL_ARCHIVE_WRITE: write, WAL_ARCHIVE_READ: read } = values;
  const site = (host: string | undefined, address: string | undefined) => ({
    host: host?.toLowerCase() ?? '?',
    address: address ?? '?',
  });
  return formatYaml({
    first: site(values.PRIMARY_HOST, found.addresses.first),
    second: site(values.STANDBY_HOST, found.addresses.second),
    database: {
      name: 'vmdb_production',
      user: values.PGSQL_SQL_USER ?? '?',
      replication_user: 'replicator',
      passfile: `${found.home}/.pgpass`,
      password_auth: 'md5', // Red Hat's scripts were written for PostgreSQL 9.2, which has no SCRAM
    },
    postgres: { programs: found.programs, data: found.data, service: found.service },
    failover: { failures: parseFailureCount(values.MAX_PRIMARY_FAILCOUNT), interval: 60, automatic: false },
    ...(write === undefined ? {} : { archive: { write, read: read ?? write, days: 7 } }),
    ...(found.hasIptablesRules === true ? { gate: { firewall: 'iptables' } } : {}),
    ssh: { user: values.PGSQL_SSH_USER ?? 'root' },
  });
}
