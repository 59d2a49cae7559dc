// The checks of `cfha sites bootstrap` before it changes anything. A finding is one problem that a check reports. This
// file adds the findings that only a pair can have, and filters out those that apply only to a Pacemaker cluster (a
// region).
import { isDeepStrictEqual } from 'node:util';
import { listNodeNames } from '../../bootstrap/engine/requirements.ts';
import type { WantedFile } from '../../bootstrap/engine/wanted-file.ts';
import { getOwn } from '../../lib/own-property.ts';
import { agentPath } from '../../region/inventory/paths.ts';
import type { HostFacts } from '../../bootstrap/look/facts.ts';
import type { Message } from '../../region/messages.ts';
import { listNodesWithOtherExecutable } from '../../bootstrap/preflight/findings/executable.ts';
import { parsePairSpec } from '../config/pair-file.ts';
import type { PairSpec } from '../config/schema.ts';
import { configFile } from '../config/site-name.ts';
import { witnessFile } from '../paths.ts';
import type { PairContext } from './context.ts';
import { getMember, isPairBuilt, lacksData, listPrimaries, type MemberFacts, type PairFacts } from './facts.ts';
import { serviceUnit, voterSecretPath } from './paths.ts';
import { formatConfigHeader } from './sites-file.ts';

/**
 * The findings that a pair ignores. A pair uses no cluster software and no name resolution, and has its own test of an
 * empty data directory.
 */
const regionOnlyCodes: readonly Message['code'][] = [
  'SYSTEM_TOO_OLD',
  'VERSIONS_DIFFER',
  'UNIT_MASKED',
  'WATCHDOG_NONE',
  'SUPPORT_AGENT',
  'NAME_ELSEWHERE',
  'NAME_IS_LOOPBACK',
  'DATA_MISSING',
];

/**
 * Whether a finding of a region's preflight is a problem on a site too. In a region only Pacemaker may start
 * PostgreSQL, but on a site the unit cfha-postgresql.service does.
 */
export function appliesToSite(finding: Message): boolean {
  return finding.code === 'STARTED_ELSEWHERE' ? finding.what !== serviceUnit : !regionOnlyCodes.includes(finding.code);
}

/**
 * Whether a finding shows that a host is unreachable, gives no root access, or has the wrong CPU type or too old a
 * cfha. Only these matter on a witness.
 */
export const showsUnusableHost = ({ code }: Message): boolean =>
  ['UNREACHABLE', 'NOT_ROOT', 'MACHINE_DIFFERS', 'CFHA_TOO_OLD'].includes(code);

export function listPairFindings(context: PairContext, facts: PairFacts): Message[] {
  return [
    ...listNodeNames(context).flatMap((host) => [
      ...listInstalledPairFindings(context, facts, host),
      ...listPasswordFindings(context, facts, host),
      ...listMissingDataFindings(context, facts, host),
    ]),
    ...Object.keys(facts.witnesses).flatMap((host) => listWitnessFindings(context, facts, host)),
    ...(listPrimaries(facts).length > 1 ? [{ code: 'PRIMARIES_SEVERAL' } as const] : []),
  ];
}

function parseInstalledConfig(text: string | undefined): PairSpec | undefined {
  const parsed = parsePairSpec(text ?? '');
  return 'spec' in parsed ? parsed.spec : undefined;
}

/**
 * The sections of global.yaml that must always be equal on both sites, and that bootstrap therefore refuses to change
 * in an installed pair. Each entry also names the keys of the sites file that set the section.
 */
const fixedSections = [
  ['first', 'first'],
  ['second', 'second'],
  ['witnesses', 'witnesses'],
  ['database', 'postgres.database, postgres.replication.user or tls'],
  ['postgres', 'postgres.version, postgres.data or postgres.port'],
] as const;

function listInstalledPairFindings(context: PairContext, facts: PairFacts, host: string): Message[] {
  const member = getMember(facts, host);
  const { config: text, votesFor } = member;
  if (votesFor.length > 0) return [{ code: 'PAIR_FOREIGN', host, file: witnessFile }];
  if (text === undefined) return [];
  const installed = parseInstalledConfig(text);
  if (installed === undefined || !text.startsWith(formatConfigHeader(context.keys)))
    return [{ code: 'PAIR_FOREIGN', host, file: configFile }];
  const secrets = getOwn(context.installations, host)?.inputs.filter(({ path }) => path === voterSecretPath) ?? [];
  // TLS can be added.
  const { ca } = context.config.database;
  const kept = { ...installed, database: { ...(ca !== undefined && { ca }), ...installed.database } };
  const changed = [
    ...fixedSections.flatMap(([name, keys]) => (isDeepStrictEqual(kept[name], context.config[name]) ? [] : keys)),
    ...secrets.filter((file) => isFileChanging(file, member)).map(() => 'the secret of the witnesses'),
  ];
  return changed.map((what) => ({ code: 'PAIR_CHANGED', host, what }));
}

/** Whether a host has this file with other content. False for a missing file. */
const isFileChanging = ({ path, sha256 }: WantedFile, { files }: HostFacts): boolean =>
  (getOwn(files, path)?.sha256 ?? sha256) !== sha256;

/**
 * Returns a finding if a new password could cause a failover. A run writes the password files before it changes the
 * roles. In between, the standby's checks of the primary fail, and only the primary's lease prevents a promotion.
 */
function listPasswordFindings(context: PairContext, facts: PairFacts, host: string): Message[] {
  const member = getMember(facts, host);
  const isChanging = context.secretFiles.some((file) => isFileChanging(file, member));
  return isChanging && canFailOverWithoutLease(context, member) ? [{ code: 'PAIR_PASSWORD', host }] : [];
}

/**
 * Whether failed checks can promote the standby while the primary holds no lease. A primary without global.yaml holds
 * none, even if the sites file has witnesses, because the run installs the standby first.
 */
function canFailOverWithoutLease(context: PairContext, { config, server }: HostFacts & MemberFacts): boolean {
  const installed = parseInstalledConfig(config);
  if (installed === undefined) return server.state === 'primary' && context.config.failover.automatic !== false;
  return installed.witnesses === undefined && installed.failover.automatic !== false;
}

/**
 * Returns a finding if a site of an existing pair has no data, and bootstrap must not clone it. Bootstrap clones only a
 * site that has never run, and only if the other site has the data. On a site that has run, the directory could be
 * empty because a mount is missing.
 */
function listMissingDataFindings(context: PairContext, facts: PairFacts, host: string): Message[] {
  const member = getMember(facts, host);
  if (!lacksData(member) || !isPairBuilt(facts)) return [];
  const { first } = context.config;
  const hasRun = member.followedEpoch !== undefined || member.units[serviceUnit]?.enabled === true;
  // The source of the base backup must run. Bootstrap can start a stopped first site, but the second site must be the
  // primary already.
  const hasSource = host === first.host ? listPrimaries(facts).length > 0 : !lacksData(getMember(facts, first.host));
  return hasSource && !hasRun ? [] : [{ code: 'DATA_MISSING', of: 'pair', host, data: context.layout.data }];
}

function listWitnessFindings(context: PairContext, facts: PairFacts, host: string): Message[] {
  const { config, votesFor, files } = getMember(facts, host);
  const listSites = ({ first, second }: PairSpec) => [first.address, second.address];
  const installed = parseInstalledConfig(config);
  const pairsByFile = { [witnessFile]: votesFor, [configFile]: installed === undefined ? [] : listSites(installed) };
  const replacesAgent =
    files[agentPath] !== undefined && listNodesWithOtherExecutable(context, { hosts: facts.witnesses }).includes(host);
  return [
    ...Object.entries(pairsByFile)
      .filter(([, sites]) => sites.length > 0 && !isDeepStrictEqual(sites, listSites(context.config)))
      .map(([file]) => ({ code: 'PAIR_FOREIGN', host, file }) as const),
    ...(replacesAgent ? [{ code: 'WITNESS_IN_REGION', host } as const] : []),
  ];
}
