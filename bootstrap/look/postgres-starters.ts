// Finds everything that starts PostgreSQL outside the cluster: systemd units, Debian's start.conf, cron and rc.local.
import { decodeBase64, type ScriptOutput } from '../../lib/host/processes/script-output.ts';
import { configValuesFunction } from '../../lib/postgres/settings/config-scripts.ts';
import type { PostgresStarter } from '../../node/facts/starters.ts';

export type { PostgresStarter };

// Lists the PostgreSQL clusters of Debian's packages, with start mode and data directory. The program runs as the
// service user, who owns the configuration files of these clusters. `head` limits the input of sed, which holds a whole
// line in memory.
const listDebianClustersProgram = `${configValuesFunction}for conf in /etc/postgresql/*/*/start.conf; do
  [ -f "$conf" ] || continue
  folder=\${conf%/start.conf}
  place=$(head -c 16777216 -- "$folder/postgresql.conf" 2>/dev/null | config_values data_directory | tail -n 1 | cut -d ' ' -f 2-)
  echo "cluster \${folder#/etc/postgresql/} $(grep -Eo '^[[:space:]]*(auto|manual|disabled)' "$conf" | tr -d '[:space:]') $place"
done`;

/**
 * The shell variable `listing`, which `findStartersScript` needs. That script also needs the variable `user`, and the
 * functions of owner-script.ts.
 */
export const starterVariables = { listing: listDebianClustersProgram } as const;

// Prints everything that may start PostgreSQL: enabled or active systemd units, Debian's PostgreSQL clusters, and lines
// of cron and rc.local.
export const findStartersScript = `
wanted=$(ls -d /etc/systemd/system/*.target.wants/*.service /etc/systemd/system/*.target.requires/*.service \\
  /run/systemd/system/*.target.wants/*.service /run/systemd/generator*/*.target.wants/*.service 2>/dev/null | sed 's#.*/##' | sort -u | head -n 500)
active=$(timeout 10 systemctl list-units --type=service --state=active --plain --no-legend 2>/dev/null | cut -d ' ' -f 1 | head -n 500)
# shellcheck disable=SC2086 # names of units have no blanks
timeout 10 systemctl show -p Id -p ExecStart -p Environment -- $wanted $active 2>/dev/null |
  awk -v RS= -v ORS='\\n\\n' '/ExecStart=.*(postgres|postmaster|pg_ctl|patroni|repmgrd)/' | head -c 65536 | base64 -w0 | sed 's/^/starters /'
echo
as_user "$user" timeout 20 sh -c "$listing" clusters 2>/dev/null | head -c 65536 | grep '^cluster '
grep -HsE -D skip '^[[:space:]]*@reboot.*(pg_ctl|postgres|postmaster)' /etc/crontab /etc/cron.d/* /var/spool/cron/crontabs/* /var/spool/cron/* | head -n 20 | sed 's/^/reboot /'
grep -HsE -D skip '^[^#]*(pg_ctl|postgres|postmaster)' /etc/rc.local /etc/rc.d/rc.local | head -n 20 | sed 's/^/reboot /'
`;

const starterProgramPattern = /^(postgres|postmaster|pg_ctl|pg_ctlcluster|patroni|repmgrd)$/;

/**
 * Matches options such as `-U postgres`, in which `postgres` is the name of a user or of a database, not of the
 * program.
 */
const nameOptionPattern = /\s(?:--(?:user|username|database|dbname)|-[uUd])\s+postgres(?=\s|$)/g;

/** Parses the output of `findStartersScript`. */
export function parseStarters(answer: ScriptOutput): readonly PostgresStarter[] {
  const clusters = answer.all('cluster').map(parseDebianCluster);
  const units = (decodeBase64(answer.one('starters')) ?? '')
    .split(/\n\n+/)
    .flatMap((text) => parseUnitStarter(text, clusters));
  const auto = clusters.filter(({ start }) => start === 'auto');
  return [
    ...new Map(units.map((one) => [one.what, one])).values(),
    ...auto.map(({ name, data }) => ({ what: `/etc/postgresql/${name}/start.conf`, command: 'auto', data })),
    ...answer.all('reboot').map((line) => {
      const [what = '', ...rest] = line.split(':');
      return { what, command: rest.join(':').trim(), data: findPgdataOption(rest.join(':')) };
    }),
  ];
}

type DebianCluster = { readonly name: string; readonly start: string; readonly data: string };

/**
 * Parses a line about one of Debian's PostgreSQL clusters, such as 15/main. The default data directory of that cluster
 * is /var/lib/postgresql/15/main.
 */
function parseDebianCluster(line: string): DebianCluster {
  const [name = '', start = '', ...place] = line.split(' ');
  const data = place.join(' ').trim();
  return { name, start, data: data === '' ? `/var/lib/postgresql/${name}` : data };
}

function parseUnitStarter(text: string, clusters: readonly DebianCluster[]): readonly PostgresStarter[] {
  const value = (key: string) => new RegExp(`^${key}=(.*)$`, 'm').exec(text)?.[1] ?? '';
  const command = /argv\[\]=(.*?) ; ignore_errors/.exec(value('ExecStart'))?.[1] ?? value('ExecStart');
  const words = command
    .replaceAll(nameOptionPattern, ' ')
    .split(/[\s'";&|()]+/)
    .filter((word) => word !== '');
  const starts = words.some(
    (word) => starterProgramPattern.test(word.replace(/^.*\//, '')) || word.startsWith('/etc/init.d/postgresql'),
  );
  if (!starts) return [];
  const cluster = clusters.find(({ name }) => words.includes(name.replace('/', '-')));
  const inEnvironment = /(?:^|[\s"'])PGDATA=([^\s"']+)/.exec(value('Environment'))?.[1];
  return [{ what: value('Id'), command, data: findPgdataOption(command) ?? inEnvironment ?? cluster?.data }];
}

function findPgdataOption(command: string): string | undefined {
  return /(?:^|\s)(?:-D\s*|--pgdata[= ])["']?(\/[^\s"']+)/.exec(command)?.[1];
}

const removeTrailingSlash = (path: string): string => path.replace(/\/+$/, '');

/**
 * systemd shows a command without its quotes, so a directory in a command is known only up to its first blank or quote.
 */
function mayBeSameDirectory(found: string, data: string): boolean {
  return (
    removeTrailingSlash(found) === removeTrailingSlash(data) || found.replaceAll('\\', '') === data.split(/[\s"']/)[0]
  );
}

/**
 * Returns the units and files that start PostgreSQL on this data directory. A unit or file that names no data directory
 * is included, because it might use this directory.
 */
export function selectStartersForData(starters: readonly PostgresStarter[], data: string): readonly PostgresStarter[] {
  return starters.filter((one) => one.data === undefined || mayBeSameDirectory(one.data, data));
}
