// Finds the logins that depend on the old server's host, and not only on what is copied.
import { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import * as z from 'zod';
import { isAbsolute, resolve } from 'node:path';
import { allAddresses, findEnclosingNetwork, isLoopback } from '../../../lib/host/network/address.ts';
import { formatRule, type AccessRule } from '../../../region/access/access-file.ts';
import { findAddressOverlap } from '../../../region/access/rule-overlap.ts';
import type { AccessOrigin } from '../access/old-access.ts';
import { selectRows, type Client } from '../copy/clients.ts';
import { findPasswordForm, judge, listMemberships, matchesDatabase, matchesOrigin, matchesRole } from './admission.ts';
import type { Difference } from './difference.ts';
import type { Picture } from './picture.ts';
import type { Wishes } from './wishes.ts';

const describe = (rule: AccessRule): string => `"${formatRule({ rule, text: '' })}"`;

const hostMethods = ['pam', 'gss', 'sspi', 'bsd', 'oauth'];

const isHostName = (address: string): boolean =>
  !['all', 'samehost', 'samenet'].includes(address) && !address.startsWith('.') && !address.includes('/');

const resolves = (name: string): Promise<boolean> =>
  lookup(name).then(
    () => true,
    () => false,
  );

async function findRuleTie(rule: AccessRule): Promise<Difference | undefined> {
  const { method, address = 'all' } = rule;
  const says = `the rule ${describe(rule)}`;
  if (hostMethods.includes(method))
    return { says: `${says} needs the old host’s set-up of ${method}`, remedy: 'Set that up on all nodes' };
  if (address === 'samehost' || address === 'samenet')
    return {
      says: `${says} means other clients on a node`,
      remedy: 'Write their addresses into the old server’s rule',
    };
  if (isHostName(address) && !(await resolves(address)))
    return {
      says: `${says} has a name that a node cannot resolve`,
      remedy: 'Add the name to DNS, or to /etc/hosts of all nodes',
    };
  return undefined;
}

function findFirewallGap(rule: AccessRule, { admitted }: Wishes): Difference | undefined {
  const { method, address } = rule;
  if (admitted === undefined || address === undefined || method === 'reject') return undefined;
  if (isLoopback(address.replace(/\/.*/, ''))) return undefined;
  const isOpen = (network: string): boolean =>
    admitted.some((one) => findAddressOverlap(findEnclosingNetwork(one), network) === 'all');
  if ((address === 'all' ? allAddresses : [address]).every(isOpen)) return undefined;
  return {
    says: `the region’s firewall shuts out clients of the rule ${describe(rule)}`,
    remedy: 'Write a rule for them into postgres.access, which opens the firewall',
  };
}

export async function listRuleTies(rules: readonly AccessRule[], wishes: Wishes): Promise<readonly Difference[]> {
  const ties = await Promise.all(rules.map(findRuleTie));
  return [...ties, ...rules.map((rule) => findFirewallGap(rule, wishes))].filter((one) => one !== undefined);
}

/** Debian gives each server this certificate, which no client is meant to trust. */
const placeholderCertificate = '/etc/ssl/certs/ssl-cert-snakeoil.pem';

/** `hasTls`: whether the region has TLS. */
export async function listTlsTies(
  origin: AccessOrigin,
  wishes: Wishes,
  hasTls: boolean,
): Promise<readonly Difference[]> {
  const { ssl, ssl_cert_file: file = '' } = origin.settings;
  if (ssl !== 'on') return [];
  if (!hasTls)
    return [
      {
        says: 'the old server has TLS and the region has none, so clients that need it cannot log in',
        remedy: 'Give the region TLS',
      },
    ];
  if (!wishes.hasTls || file === placeholderCertificate) return [];
  const isReadable = origin.version >= 11 || !isAbsolute(file);
  const issuer = isReadable
    ? new X509Certificate(await origin.files.read(resolve(origin.data, file))).issuer
    : 'its CA';
  if (issuer === wishes.issuer) return [];
  return [
    {
      says: `clients that verify the server’s certificate trust ${issuer.replaceAll('\n', ', ')}, which has not issued those of the nodes`,
      remedy:
        'Give these clients the region’s CA too, and then accept. Or write certificates of that issuer into nodes[].tls',
    },
  ];
}

const sessionSchema = z.object({ role: z.string(), database: z.string() });

// Patroni and the superuser's own psql end with the old host. A worker of the server has no port, and no address.
const localSessionsSql = `SELECT DISTINCT usename AS role, datname AS database FROM pg_stat_activity
WHERE datname IS NOT NULL AND usename IS NOT NULL AND pid <> pg_backend_pid() AND usesysid <> 10
  AND (client_port = -1 OR client_addr <<= '127.0.0.0/8' OR client_addr = '::1') AND application_name !~ '^(Patroni|pg_cron)'
ORDER BY 1, 2`;

/** Such a client will come over the network, from the old host's `address`. */
export async function listLocalClients(client: Client, address: string, next: Picture): Promise<readonly Difference[]> {
  const sessions = await selectRows(client, 'postgres', sessionSchema, localSessionsSql);
  const isAdmitted = ({ role: name, database }: z.infer<typeof sessionSchema>): boolean => {
    const role = next.roles.find((one) => one.name === name);
    if (role === undefined) return false;
    const groups = listMemberships(next, role);
    const rule = next.rules.find(
      (one) =>
        matchesRole(one, role, groups) &&
        matchesDatabase(one, database, role, groups) &&
        matchesOrigin(one, { address, isEncrypted: next.hasTls }),
    );
    return judge(rule, findPasswordForm(role)).proof !== undefined;
  };
  return sessions
    .filter((session) => !isAdmitted(session))
    .map(({ role, database }) => ({
      says: `${role} is connected to ${database} on the old server’s own host, and the region would refuse it from ${address}`,
      remedy: 'Admit that address in the old server’s pg_hba.conf, and give the role a password if it has none',
    }));
}

const invalidRulesSql = 'SELECT line_number AS line, error FROM pg_hba_file_rules WHERE type IS NULL ORDER BY 1';

// pg_stat_file() has whole seconds.
const unloadedSql = `SELECT current_setting(name) AS file FROM (VALUES ('hba_file'), ('ident_file')) files (name)
WHERE (pg_stat_file(current_setting(name), true)).modification > pg_conf_load_time()`;

/** The files are carried, so they must have the rules that are in force. Needs PostgreSQL 11. */
export async function listRulesNotInForce(client: Client): Promise<readonly Difference[]> {
  const invalid = await selectRows(client, 'postgres', z.object({ line: z.number() }), invalidRulesSql);
  const unloaded = await selectRows(client, 'postgres', z.object({ file: z.string() }), unloadedSql);
  return [
    ...invalid.map(({ line }) => ({
      says: `line ${line} of the old server’s access rules is invalid, so other rules are in force than its files have`,
      remedy: 'Correct that line, which pg_hba_file_rules explains, and reload the old server',
    })),
    ...unloaded.map(({ file }) => ({
      says: `${file} has changed since the old server loaded it`,
      remedy: 'Check the file, and run there: SELECT pg_reload_conf()',
    })),
  ];
}
