// Faults that keep a server from starting, or from serving as the primary.
import { applyRegionFile } from '../../../harness/region/kinds/jobs.ts';
import { withTls } from '../../../harness/region/kinds/tls.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import type { Remedies } from '../case.ts';
import type { RegionRemedyCase } from '../region.ts';

function turnTlsOn(plain: Stage): Promise<Stage> {
  const stage = withTls(plain);
  return applyRegionFile(stage, stage.region.text);
}

const crash = 'kill -9 "$(postmaster)"';
const pem = '"$home/.cfha/server.pem"';

/** One file has the certificate and the key. */
const renewKeyAlone = `certificate=$(openssl x509 -in ${pem})
{ echo "$certificate"; openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256; } >${pem}; reload`;

const installExpired = `cd "$(mktemp -d)"
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -keyout key -out request
openssl x509 -req -in request -signkey key -days -1 | cat - key >${pem}; reload`;

const reportingRule = 'host reports reporter 192.0.2.0/24 scram-sha-256';
const addRule = `echo '${reportingRule}' >>"$data/pg_hba.conf"; reload`;

/** The watcher starts a crashed server again at once, so the process takes the port as soon as it is free. */
const takePort = `systemd-run --unit=squatter perl -MIO::Socket::INET -e '
  select(undef, undef, undef, 0.01) until $socket = IO::Socket::INET->new(LocalPort => 5432, Listen => 1, ReuseAddr => 1);
  sleep'
sleep 1; ${crash}`;

const ofNextStarts: readonly RegionRemedyCase[] = [
  {
    name: 'next start: ALTER SYSTEM names a library that no node has',
    breaks: ['standbys_fit', 'primary_fit'],
    on: 'all',
    provoke: `sql "alter system set shared_preload_libraries = 'pg_stat_statement'"`,
    names: /next start would fail: could not access file "pg_stat_statement"/,
  },
  {
    name: 'next start: the TLS key of each node is renewed without its certificate',
    breaks: ['standbys_fit', 'primary_fit'],
    prepare: turnTlsOn,
    on: 'all',
    provoke: renewKeyAlone,
    names: /server.pem": key values mismatch/,
  },
  {
    name: 'next start: a setting of the standby waits for a restart',
    breaks: ['settings_applied'],
    ends: 'otherwise',
    on: 'standby',
    provoke: `sql 'alter system set max_files_per_process = 900'; reload`,
    names: /need a restart: max_files_per_process/,
  },
];

const ofFailedStarts: readonly RegionRemedyCase[] = [
  {
    name: 'failed start: postgresql.auto.conf has a syntax error',
    level: 'release',
    breaks: ['nodes_in_service'],
    on: 'standby',
    provoke: `echo 'work_mem = = 1' >>"$data/postgresql.auto.conf"; ${crash}`,
    names: /cannot start on \w+: syntax error in file "postgresql.auto.conf"/,
  },
  {
    name: 'next start: the agent of the standby cannot write its files',
    breaks: ['standbys_fit'],
    on: 'standby',
    provoke: 'chmod 500 "$home/tmp"',
    names: /cannot write to \S+\/tmp \(EACCES\)/,
  },
  {
    name: 'failed start: the data directory is open to everybody',
    breaks: ['nodes_in_service'],
    on: 'standby',
    provoke: `chmod 777 "$data"; ${crash}`,
    names: /has the mode 777/,
  },
  {
    name: 'failed start: another service has taken the port',
    breaks: ['nodes_in_service'],
    on: 'standby',
    provoke: takePort,
    names: /perl \(pid \d+, squatter.service\) listens on port 5432/,
  },
  {
    name: 'failed start: no server loads its TLS key',
    breaks: ['nodes_in_service'],
    prepare: turnTlsOn,
    on: 'all',
    provoke: `${renewKeyAlone}; ${crash}`,
    names: /cannot start on \w+: could not load private key file/,
  },
];

const ofClients: readonly RegionRemedyCase[] = [
  {
    name: 'clients: the certificate of the primary has expired',
    breaks: ['certificate_valid'],
    prepare: turnTlsOn,
    provoke: installExpired,
    names: /has expired|cannot verify/,
  },
  {
    name: 'clients: ALTER SYSTEM has turned TLS off on the primary',
    breaks: ['replication_admitted'],
    prepare: turnTlsOn,
    provoke: `sql 'alter system set ssl = off'; reload`,
    names: /does not support SSL/,
  },
  {
    name: 'clients: only the primary has a new rule',
    breaks: ['standbys_fit'],
    ends: 'otherwise',
    provoke: addRule,
    names: /lacks line \d+ of that file/,
  },
  {
    name: 'clients: the primary has lost their rules',
    breaks: ['clients_have_rules', 'primary_has_all_rules'],
    ends: 'otherwise',
    provoke: `sed -i '/^host/{/replicat\\|127.0.0.1\\|::1/!d}' "$data/pg_hba.conf"; reload`,
    names: /which is a rule for clients/,
  },
];

export const startRemedies: Remedies<RegionRemedyCase> = { cases: [...ofNextStarts, ...ofFailedStarts, ...ofClients] };
