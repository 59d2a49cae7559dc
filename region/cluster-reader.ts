// Reads the configuration of Corosync, Pacemaker and PostgreSQL on this node, for `cfha init --from-cluster`.
import { lookup } from 'node:dns/promises';
import { listOwnNetworks } from '../lib/host/network/own-addresses.ts';
import type { RunningCluster } from './cluster-facts.ts';
import { readSmallFile } from '../lib/host/files/transfer.ts';
import type { Exec } from '../lib/host/processes/exec.ts';
import { queryCibArgv } from '../lib/pacemaker/cib/state.ts';
import { parseCibConfiguration, type Configuration } from '../lib/pacemaker/cib/configuration.ts';
import { parseCorosyncConf, type CorosyncConf } from '../lib/pacemaker/corosync/conf.ts';
import { formatPgOptionsAssignment } from '../lib/postgres/client/session-settings.ts';
import { isLoopback } from '../lib/host/network/address.ts';
import { isPostgresAgent } from '../meta/agent-names.ts';

// Queries PostgreSQL's version, its settings in force, and its databases, the largest first. Also queries the client
// networks in CIDR notation: those from which pg_hba.conf admits the owner of the largest database.
const serverFactsSql = `WITH databases AS (
  SELECT datname::text AS name, pg_get_userbyid(datdba)::text AS owner, row_number() OVER (ORDER BY pg_get_userbyid(datdba) = 'postgres', pg_database_size(oid) DESC, oid) AS place
  FROM pg_database WHERE NOT datistemplate AND datname <> 'postgres')
SELECT json_build_object(
  'version', current_setting('server_version_num')::int / 10000,
  'settings', (SELECT json_object_agg(name, current_setting(name)) FROM pg_settings),
  'databases', (SELECT json_agg(json_build_object('name', name, 'owner', owner) ORDER BY place) FROM databases),
  'rolesWithPassword', ARRAY(SELECT rolname FROM pg_authid WHERE rolpassword IS NOT NULL),
  'networks', (SELECT json_agg(DISTINCT network(set_masklen(ip, prefix))::text)
               FROM (SELECT CASE WHEN netmask IS NOT NULL THEN address::inet END AS ip, netmask FROM pg_hba_file_rules, databases
                     WHERE type LIKE 'host%' AND auth_method <> 'reject'
                       AND place = 1 AND database && ARRAY['all', name] AND user_name && ARRAY['all', owner]) rules,
                 generate_series(0, CASE family(ip) WHEN 4 THEN 32 ELSE 128 END) prefix
               WHERE host(netmask(set_masklen(ip, prefix))) = netmask AND NOT ip <<= '127.0.0.0/8' AND NOT ip <<= '::1'))`;

export async function readRunningCluster(exec: Exec): Promise<RunningCluster | { problem: string }> {
  const conf = readSmallFile('/etc/corosync/corosync.conf');
  if ('problem' in conf)
    return {
      problem: `/etc/corosync/corosync.conf ${conf.problem}. Run cfha init --from-cluster on a node of the cluster`,
    };
  const cib = await exec({ argv: queryCibArgv, timeoutMs: 20_000 });
  if (cib.code !== 0) return { problem: 'the cluster does not answer on this node (systemctl status pacemaker)' };
  const configuration = parseCibConfiguration(cib.stdout);
  const psql = [
    'runuser',
    '-u',
    'postgres',
    '--',
    'env',
    formatPgOptionsAssignment(),
    'psql',
    '-XAtq',
    ...listSocketOptions(configuration),
    '-d',
    'postgres',
    '-c',
    serverFactsSql,
  ] as const;
  const answer = await exec({ argv: psql, timeoutMs: 20_000 });
  const corosync = await resolveNodeAddresses(parseCorosyncConf(conf.text));
  return {
    corosync,
    quorumAddress: corosync.device && (await resolveAddress(corosync.device.host)),
    configuration,
    addresses: listOwnNetworks(),
    server: answer.code === 0 ? parseServerRow(answer.stdout) : undefined,
  };
}

/** Returns the options with which psql finds the socket of the cluster's PostgreSQL. */
function listSocketOptions({ resources }: Configuration): string[] {
  const { pgport, socketdir } =
    Object.values(resources).find((one) => one && isPostgresAgent(one.agent))?.attributes ?? {};
  return [...(pgport ? [`--port=${pgport}`] : []), ...(socketdir ? [`--host=${socketdir}`] : [])];
}

/** Replaces host names in corosync.conf by their addresses. A name that does not resolve is left unchanged. */
async function resolveNodeAddresses(conf: CorosyncConf): Promise<CorosyncConf> {
  const nodes = conf.nodes.map(async ({ name, address, second }) => ({
    name,
    address: (await resolveAddress(address)) ?? address,
    ...(second === undefined ? {} : { second: (await resolveAddress(second)) ?? second }),
  }));
  return { ...conf, nodes: await Promise.all(nodes) };
}

/** Returns the first address of a host that is not a loopback address; undefined if there is none. */
export async function resolveAddress(host: string): Promise<string | undefined> {
  const found = await lookup(host, { all: true }).catch(() => []);
  return found.find(({ address }) => !isLoopback(address))?.address;
}

function parseServerRow(json: string): RunningCluster['server'] {
  const result = JSON.parse(json) as {
    version: number;
    rolesWithPassword: string[];
    settings: Record<string, string> | null;
    databases: { name: string; owner: string }[] | null;
    networks: string[] | null;
  };
  const { version, rolesWithPassword, settings, databases, networks } = result;
  return { version, rolesWithPassword, settings: settings ?? {}, databases: databases ?? [], networks: networks ?? [] };
}
