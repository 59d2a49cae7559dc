// Translates /etc/sysconfig/pgsql-replication, the configuration of the reference architecture's scripts, into a global.yaml.
import { stringify } from 'yaml';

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

/** Parses lines of the form NAME=value. A value that only a shell can evaluate is returned as a problem. */
export function parseSysconfig(text: string): Sysconfig {
  const values: Partial<Record<SysconfigName, string>> = {};
  const problems: string[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const read = /^\s*(#|$)/.test(line) ? {} : parseAssignment(line);
    if ('problem' in read) problems.push(`line ${index + 1}${read.problem}`);
    else Object.assign(values, read);
  }
  for (const name of ['PRIMARY_HOST', 'STANDBY_HOST', 'PGSQL_SQL_USER'] as const)
    if (values[name] === undefined) problems.push(`${name} is missing`);
  return { values, problems };
}

function parseAssignment(line: string): Partial<Record<SysconfigName, string>> | { problem: string } {
  const [, name = '', ...quotingForms] = assignmentPattern.exec(line) ?? [];
  const value = quotingForms.find((form) => (form as string | undefined) !== undefined);
  if (value === undefined)
    return { problem: ` is not of the form NAME=value with a literal value: ${line.trim().slice(0, 60)}` };
  return isSysconfigName(name) ? { [name]: value } : { problem: `: ${name} is not used by cfha, and is ignored` };
}

const assignmentPattern = /^\s*(?:export\s+)?([A-Z_]+)=(?:"([^"$`\\]*)"|'([^']*)'|([A-Za-z0-9_./:@%+-]*))\s*(?:#.*)?$/;

function isSysconfigName(name: string): name is SysconfigName {
  return (sysconfigNames as readonly string[]).includes(name);
}

/** The values that global.yaml needs and /etc/sysconfig/pgsql-replication lacks. The import reads these values from this host. */
export type HostValues = {
  readonly addresses: { readonly first: string | undefined; readonly second: string | undefined };
  readonly programs: string;
  readonly data: string;
  readonly service: string;
  readonly home: string;
};

/** Returns the text of a global.yaml. An unknown value is `?`, so that cfha refuses the file until an administrator corrects it. */
export function formatImportedConfig({ values }: Sysconfig, found: HostValues): string {
  const { WAL_ARCHIVE_WRITE: write, WAL_ARCHIVE_READ: read } = values;
  const site = (host: string | undefined, address: string | undefined) => ({
    host: host?.toLowerCase() ?? '?',
    address: address ?? '?',
  });
  return stringify({
    first: site(values.PRIMARY_HOST, found.addresses.first),
    second: site(values.STANDBY_HOST, found.addresses.second),
    database: {
      name: 'vmdb_production',
      user: values.PGSQL_SQL_USER ?? '?',
      replication_user: 'replicator',
      passfile: `${found.home}/.pgpass`,
      password_auth: 'md5', // the default of the reference architecture's PostgreSQL 9.2
    },
    postgres: { programs: found.programs, data: found.data, service: found.service },
    failover: { failures: Number(values.MAX_PRIMARY_FAILCOUNT ?? 2), interval: 60 },
    ...(write === undefined ? {} : { archive: { write, read: read ?? write, days: 7 } }),
    ssh: { user: values.PGSQL_SSH_USER ?? 'root' },
  });
}
