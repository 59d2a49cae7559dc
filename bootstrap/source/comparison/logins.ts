// Compares each login of an old server with the same login to the region: every role, to every database, from every
// kind of address, with and without TLS. Pure.
import { findEnclosingNetwork, isLoopback, parseAddressRange } from '../../../lib/host/network/address.ts';
import { formatRule, type AccessRule } from '../../../region/access/access-file.ts';
import {
  findPasswordForm,
  judge,
  listMemberships,
  listTellingAddresses,
  matchesDatabase,
  matchesOrigin,
  matchesRole,
  type Database,
  type Origin,
  type PasswordForm,
  type Verdict,
} from './admission.ts';
import type { Difference } from './difference.ts';
import type { Picture, Role } from './picture.ts';
import type { Wishes } from './wishes.ts';

/** A server's rules for one role and one database, each with its position in the file. */
type Gate = Readonly<{ rules: readonly (readonly [number, AccessRule])[]; form: PasswordForm; hasTls: boolean }>;

type Change = Readonly<{ before: Verdict; after: Verdict; rule: AccessRule | undefined; isLast: boolean }>;

/** The rules of the region file that come first: how many they are, and where the last ones begin. */
type Sections = Readonly<{ first: number; lastFrom: number }>;

function openGates(picture: Picture, role: Role): (database: Database) => Gate {
  const groups = listMemberships(picture, role);
  const ofRole = role.login ? [...picture.rules.entries()].filter(([, rule]) => matchesRole(rule, role, groups)) : [];
  return (database) => ({
    rules: ofRole.filter(([, rule]) => matchesDatabase(rule, database, role, groups)),
    form: findPasswordForm(role),
    hasTls: picture.hasTls,
  });
}

/** A client of a server without TLS connects in clear text. */
function decide({ rules, hasTls }: Gate, { address, isEncrypted }: Origin): Gate['rules'][number] | undefined {
  return rules.find(([, rule]) => matchesOrigin(rule, { address, isEncrypted: isEncrypted && hasTls }));
}

/** What `postgres.access` or the cluster's own rules say is the administrator's choice, unless a hash defeats it. */
function findChange(old: Gate, next: Gate, origin: Origin, { first, lastFrom }: Sections): Change | undefined {
  const before = judge(decide(old, origin)?.[1], old.form);
  const [position = Infinity, rule] = decide(next, origin) ?? [];
  const after = judge(rule, next.form);
  if (before.proof === after.proof || (position < first && !after.isHashRefused)) return undefined;
  // A client that would like TLS, and gets none from the old server, tries again without it.
  if (origin.isEncrypted && !old.hasTls && after.proof === undefined) return undefined;
  return { before, after, rule, isLast: rule !== undefined && position >= lastFrom };
}

const describeVerdict = ({ proof }: Verdict): string =>
  proof === undefined ? 'refused' : `admitted by ${proof.split(' ')[0]}`;

function describeChange({ before, after, rule }: Change): string {
  const by = rule === undefined ? '' : ` ("${formatRule({ rule, text: '' })}")`;
  return `${describeVerdict(before)} today, and ${describeVerdict(after)} in the region${by}`;
}

/** `networks`: those from which the old server admits the role. */
function suggestRemedy({ after, isLast }: Change, networks: readonly string[]): string {
  if (after.isHashRefused)
    return 'The password is stored as an md5 hash. Remove that rule from postgres.access, as the old server’s rules move too';
  if (!isLast) return 'Write a rule for these logins into postgres.access';
  if (networks.length === 0) return 'postgres.clients admits them';
  return `postgres.clients admits them. To admit only today’s hosts, write \`clients: [${networks.join(', ')}]\``;
}

function listAdmittedNetworks({ rules }: Gate): readonly string[] {
  const networks = rules.flatMap(([, { address, method }]) =>
    address === undefined || method === 'reject' ? [] : address,
  );
  const remote = networks.filter((one) => parseAddressRange(one) !== undefined && !isLoopback(one.replace(/\/.*/, '')));
  return [...new Set(remote.map(findEnclosingNetwork))];
}

type Found = Readonly<{ change: string; remedy: string; places: string }>;

function compareGates(old: Gate, next: Gate, origins: readonly Origin[], sections: Sections): readonly Found[] {
  const changes = origins.flatMap((origin) => {
    const change = findChange(old, next, origin, sections);
    return change === undefined ? [] : [{ change, place: origin.address ?? 'the Unix socket' }];
  });
  return [...Map.groupBy(changes, ({ change }) => describeChange(change))].map(([change, same]) => ({
    change,
    remedy: same[0] === undefined ? '' : suggestRemedy(same[0].change, listAdmittedNetworks(old)),
    places: [...new Set(same.map(({ place }) => place))].join(', '),
  }));
}

function listOrigins(old: Picture, next: Picture): readonly Origin[] {
  const addresses = listTellingAddresses([...old.rules, ...next.rules]);
  // The loss of TLS is a difference of its own.
  const ways = next.hasTls ? [false, true] : [false];
  return [
    { address: undefined, isEncrypted: false },
    ...addresses.flatMap((address) => ways.map((isEncrypted) => ({ address, isEncrypted }))),
  ];
}

const formatGate = ({ rules, form }: Gate): string => `${form} ${rules.map(([position]) => position).join()}`;

export function compareLogins(old: Picture, next: Picture, wishes: Wishes): readonly Difference[] {
  const sections = { first: wishes.firstRules.length, lastFrom: next.rules.length - wishes.lastRules.length };
  const origins = listOrigins(old, next);
  // Most pairs of a role and a database meet the same rules.
  const known = new Map<string, readonly Found[]>();
  const found = old.roles.flatMap((role) => {
    const moved = next.roles.find(({ name }) => name === role.name);
    // roles.ts reports a role that is missing, or whose right to log in changes.
    if (moved?.login !== role.login) return [];
    const oldGates = openGates(old, role);
    const nextGates = openGates(next, moved);
    const databases = [
      ...old.databases.map(({ name }) => name),
      ...(role.replication || role.superuser ? [undefined] : []),
    ];
    return databases.flatMap((database) => {
      const gates = [oldGates(database), nextGates(database)] as const;
      const key = gates.map(formatGate).join('|');
      const changes = known.getOrInsertComputed(key, () => compareGates(...gates, origins, sections));
      return changes.map((one) => ({ ...one, login: `${role.name} to ${database ?? 'replication'}` }));
    });
  });
  return [...Map.groupBy(found, ({ places, change }) => `from addresses such as ${places} is ${change}`)].map(
    ([rest, same]) => ({
      says: `the login of ${same.map(({ login }) => login).join(', ')} ${rest}`,
      remedy: same[0]?.remedy ?? '',
    }),
  );
}
