// Finds the settings and the rules of pg_hba.conf with which a server would not start, or would not serve the
// application.
import { X509Certificate, createHash } from 'node:crypto';
import { regionIncludeLine } from '../../../agent/rules/settings/include-line.ts';
import { findWildcard, isAddress, isInNetwork, isLoopback, isSameAddress } from '../../../lib/host/network/address.ts';
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { readCertificateExpiry } from '../server/certificate.ts';
import { readAgentParameters } from '../../facts/agent-parameters.ts';
import { readNextValue, type ServerCatalog } from './catalog.ts';
import type { Listening } from './hosts.ts';
import type { Defect, ServerFitness } from '../../facts/topics/server.ts';
import { isTrueSetting } from '../../../lib/postgres/settings/config-text.ts';

export type ServerSetup = Pick<View, 'parameters' | 'vip'>;
type Rule = ServerCatalog['rules'][number];

/** With a `subject`, the defect is relative. */
function unfit(says: string, todo: string, subject?: string): Defect {
  return { code: 'SETTINGS_UNFIT', says, todo, subject, relative: subject !== undefined };
}

export const breaksRestart = (defect: Defect): Defect => ({ ...defect, afterRestart: 'broken' });
const deafensRestart = (defect: Defect): Defect => ({ ...defect, afterRestart: 'deaf' });
const reload = 'then select pg_reload_conf()';

export function findSettingDefects(
  catalog: ServerCatalog,
  { view, node }: { readonly view: ServerSetup; readonly node: string },
  listening: Listening,
): readonly Defect[] {
  const hasTls = isTrueSetting(catalog.settings['ssl']);
  const keepsTls = isTrueSetting(readNextValue(catalog, 'ssl'));
  const noTls = unfit('TLS is off', `set ssl = on, ${reload}`, 'ssl');
  return [
    ...findLostRegionSettings(catalog).map(deafensRestart),
    ...findInvalidLines(catalog).map(breaksRestart),
    ...findReadOnlyDefault(catalog),
    ...findDeafness(listening, view, node),
    ...(hasTls ? [] : [noTls]),
    ...(hasTls && !keepsTls ? [deafensRestart(noTls)] : []),
    ...findMissingReplicationRule(catalog, readAgentParameters(view).repuser).map(breaksRestart),
  ];
}

/**
 * A setting that needs a restart, such as listen_addresses, keeps its source when the server reloads without that file.
 */
function findLostRegionSettings({ sources = [], files }: ServerCatalog): readonly Defect[] {
  const file = sources.find((one) => one.endsWith('/cfha.conf'));
  if (file === undefined || files.some(({ place }) => place?.includes('/cfha.conf line ') === true)) return [];
  const todo = `restore ${file} if it is missing, add the line ${regionIncludeLine} to postgresql.conf, ${reload}`;
  return [unfit('the configuration lacks the settings of cfha.conf', todo)];
}

export function findWeaknesses(catalog: ServerCatalog, view: ServerSetup): Defect[] {
  return [...findLaxDurability(catalog), ...findNamelessCertificate(catalog, view)];
}

function findInvalidLines({ files, pending, rules, settings }: ServerCatalog): readonly Defect[] {
  // pg_file_settings also has an error for a valid change that needs a restart. A removed setting of that kind has no
  // place.
  const invalid = files.filter(
    ({ name, error, place }) => error !== null && place !== null && !pending.some((one) => one.name === name),
  );
  // The error of a rule can quote a password, so it is not published.
  const invalidRules = rules
    .filter(({ type }) => type === null)
    .map(({ line_number: line }) => ({ place: `${settings['hba_file'] ?? ''} line ${line}`, error: 'invalid rule' }));
  return [...invalid, ...invalidRules].map(({ place, error }) =>
    unfit(`${place ?? ''} prevents a start: ${error ?? ''}`, `correct ${place ?? ''}, ${reload}`),
  );
}

function findReadOnlyDefault(catalog: ServerCatalog): readonly Defect[] {
  const name = 'default_transaction_read_only';
  if (!isTrueSetting(catalog.settings[name]) && !isTrueSetting(readNextValue(catalog, name))) return [];
  return [unfit(`${name} is on`, `alter system set ${name} = off; select pg_reload_conf()`, name)];
}

function findLaxDurability(catalog: ServerCatalog): readonly Defect[] {
  return ['fsync', 'full_page_writes', 'synchronous_commit']
    .filter((name) => /^(off|false|no|0)$/i.test(readNextValue(catalog, name)))
    .map((name) => unfit(`${name} is off`, `alter system set ${name} = on; select pg_reload_conf()`, name));
}

/** Clients with verify-full expect the virtual IP in the certificate of whichever node serves them. */
function findNamelessCertificate({ replication: row = {} }: ServerCatalog, { vip }: ServerSetup): readonly Defect[] {
  if (vip === undefined || readCertificateExpiry(row) == null) return [];
  const certificate = new X509Certificate(String(row['certificate']));
  if ((certificate.checkIP(vip.address) ?? certificate.checkHost(vip.address)) !== undefined) return [];
  return [
    unfit(
      `the TLS certificate lacks ${vip.address}`,
      `install a certificate with that address, ${reload}`,
      'certificate',
    ),
  ];
}

function findDeafness(listening: Listening, view: ServerSetup, node: string): readonly Defect[] {
  const listenToAll = "alter system set listen_addresses = '*'";
  // A server that restarts at its promotion may listen at any name of the virtual IP.
  if (view.vip === undefined || readAgentParameters(view).restart_on_promote)
    return listening.next.every(isLocal) && !listening.now.every(isLocal)
      ? [deafensRestart(unfit('listen_addresses admits no other host after a restart', listenToAll))]
      : [];
  const { address } = view.vip;
  const fitting = ['*', findWildcard(address), address];
  const fits = (one: string): boolean => fitting.some((other) => isSameAddress(one, other));
  const says = `listen_addresses lacks ${address}`;
  if (!listening.next.some(fits)) return [deafensRestart(unfit(says, listenToAll))];
  return listening.now.some(fits) ? [] : [unfit(says, `cfha restart ${node}`)];
}

const isLocal = (host: string): boolean => host === 'localhost' || (isAddress(host) && isLoopback(host));

export function isRemote({ type, address }: Rule): boolean {
  return type !== null && address !== null && !isLocal(address);
}

function findMissingReplicationRule({ rules }: ServerCatalog, repuser: string): readonly Defect[] {
  // A group or a pattern may match the user.
  const matches = (name: string): boolean => name === repuser || /^(all$|[+/])/.test(name);
  const admits = ({ database, user_name: users, auth_method: method }: Rule): boolean =>
    method !== 'reject' && (database ?? []).includes('replication') && (users ?? []).some(matches);
  if (rules.filter(isRemote).some(admits)) return [];
  return [unfit('pg_hba.conf admits no standby', `add a replication line for ${repuser} to pg_hba.conf, ${reload}`)];
}

/** Each node may name its peers, so the rules for single nodes lose their address, and then count once. */
function mergeNodeRules(rules: readonly Rule[], nodeHosts: readonly string[]): readonly Rule[] {
  const isForNode = ({ address, netmask }: Rule): boolean =>
    nodeHosts.some((host) =>
      netmask === null
        ? host.toLowerCase() === address?.toLowerCase()
        : isInNetwork(`${address ?? ''}/${netmask}`, host),
    );
  const seen = new Set<string>();
  return rules.flatMap((rule) => {
    if (!isForNode(rule)) return rule;
    const general = { ...rule, address: 'a node', netmask: null };
    if (seen.has(formatRule(general))) return [];
    seen.add(formatRule(general));
    return general;
  });
}

const formatRule = (rule: Rule): string => JSON.stringify({ ...rule, line_number: 0, error: null });

const maxRules = 200;

/**
 * Returns the line and a short digest of each rule for clients on other hosts. Rules for replication are left out,
 * because they may name the other nodes. The last digest covers all rules beyond `maxRules`.
 */
export function digestClientRules(
  { rules }: Pick<ServerCatalog, 'rules'>,
  repuser: string,
  nodeHosts: readonly string[],
): ServerFitness['rules'] {
  const remote = rules.filter(
    (rule) => isRemote(rule) && rule.database?.join() !== 'replication' && rule.user_name?.join() !== repuser,
  );
  const forClients = mergeNodeRules(remote, nodeHosts);
  const texts = forClients.map(formatRule);
  return forClients.slice(0, maxRules).map(({ line_number: line }, n) => {
    const covered = texts.slice(n, n === maxRules - 1 ? undefined : n + 1);
    return [line, createHash('sha256').update(covered.join()).digest('hex').slice(0, 6)];
  });
}
