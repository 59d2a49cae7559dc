// Reads the passwords of a region file from files, environment variables, commands and the terminal. Also checks that
// the ssh and TLS files named in the region file are readable.
import { resolveConfiguredPath, readPrivateFile, readSmallFile } from '../../lib/host/files/transfer.ts';
import type { SecretInput } from '../../lib/host/secrets/secret-input.ts';
import { formatKeyPath, findValueAt, type Problem } from '../../lib/config-file/yaml-file.ts';
import { singleDeviceName } from '../inventory/fence-devices.ts';
import {
  singleDevicePasswordKeyPath,
  passwordKeyPaths,
  type KeyPath,
  listEntryPaths,
  listPasswordKeyPaths,
  listSecretOptions,
  type SecretOption,
  passwordLists,
} from './secret-paths.ts';
import { findDroppedCharacter, isVerifier } from '../../lib/postgres/sql/password-verifier.ts';
import { describeCharacter } from '../../lib/host/files/saved-text.ts';
import { formatLimit, limits } from '../../lib/limits.ts';
import { listPossiblePasswords } from '../../lib/postgres/client/passfile.ts';
import type { FeedCopy } from './feed-copy.ts';
import { listRepositorySecrets, readCredentials, type CredentialsByUse } from '../repository/credentials.ts';

export type Passwords = {
  /** Passwords of the fence devices, by the name of the device. */
  readonly fencing: Readonly<Record<string, string>>;
  /** The values of the key `secrets`, by the names of the device and of the option. */
  readonly fenceOptions?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly replication: string;
  readonly owner: string;
  /** Passwords of the roles in `postgres.roles`, by the name of the role. */
  readonly roles: Readonly<Record<string, string>>;
  /** Password for the server in `postgres.source.clone` or `postgres.source.dump`; empty without these keys. */
  readonly source: string;
  /** Password of the user hacluster on the quorum device's host. */
  readonly quorum: string;
  /** Password of `poolers.user`. */
  readonly poolers: string;
  /** Passwords of the rules in `postgres.access`, in their order; empty for a rule without one. */
  readonly access?: readonly string[];
  /** The feed file of the key `feed`, with its passwords. */
  readonly feed?: FeedCopy;
  readonly repositories?: CredentialsByUse;
};

/** Returns all non-empty passwords of the region file. */
export function listPasswords(passwords: Passwords): string[] {
  const { fencing, fenceOptions = {}, roles, access = [], feed, repositories, ...others } = passwords;
  const ofFeed = listPossiblePasswords(feed?.passwords ?? '');
  return [
    ...Object.values(fencing),
    ...Object.values(fenceOptions).flatMap((options) => Object.values(options)),
    ...Object.values(roles),
    ...access,
    ...ofFeed,
    ...listRepositorySecrets(repositories),
    ...Object.values(others),
  ].filter((one) => one !== '');
}

const sshFileKeys = [
  ['ssh', 'identity'],
  ['ssh', 'known_hosts'],
] as const;

function listCertificateKeyPaths(file: unknown): readonly KeyPath[] {
  return listEntryPaths(file, ['nodes']).flatMap((node) => ['ca', 'cert', 'key'].map((name) => [...node, 'tls', name]));
}

type NamedKey = readonly [name: string, path: KeyPath];

/** Returns the name of each entry of a list, with the key path of its password. */
function listNamedPasswordKeys(file: unknown, list: KeyPath): readonly NamedKey[] {
  return listEntryPaths(file, list).map((entry) => [
    String(findValueAt(file, [...entry, 'name'])),
    [...entry, 'password'],
  ]);
}

export type SecretsResult = {
  readonly problems: readonly Problem[];
  /** Runs the commands and the prompts, and returns all passwords. Call `passwords` only if `problems` is empty. */
  readonly passwords: () => Passwords | { readonly problem: Problem };
};

/**
 * Reads the region file's passwords from files and environment variables, and checks that its ssh and TLS files are
 * readable. Relative paths start at `folder`. `here`: the environment and the terminal of this process.
 */
export function readSecrets(file: unknown, folder: string, here: SecretInput): SecretsResult {
  const problems: Problem[] = [];
  const found = new Map<string, string>();
  const deferred = new Map<string, DeferredSecret>();
  const secret = (path: KeyPath): void => {
    const given = findValueAt(file, path);
    const key = formatKeyPath(path);
    if (typeof given !== 'object' || given === null) return;
    const read = readSecret(given as SecretSource, folder, here);
    if ('fetch' in read) deferred.set(key, read.fetch);
    else if ('problem' in read) problems.push({ ...read.problem, path: `${key}.${read.problem.path}` });
    else found.set(key, read.text);
  };
  for (const path of listPasswordKeyPaths(file)) secret(path);
  const devices = listNamedPasswordKeys(file, passwordLists.devices);
  const roles = listNamedPasswordKeys(file, passwordLists.roles);
  problems.push(
    ...[...sshFileKeys, ...listCertificateKeyPaths(file)].flatMap((path) =>
      findUnreadableFileProblems(file, path, folder),
    ),
  );
  const taken = (path: KeyPath): string => found.get(formatKeyPath(path)) ?? '';
  const named = (all: readonly NamedKey[]) =>
    Object.fromEntries(all.flatMap(([name, path]) => (found.has(formatKeyPath(path)) ? [[name, taken(path)]] : [])));
  const passwords = () => {
    for (const [key, fetch] of deferred) {
      const text = fetch(key);
      if (typeof text !== 'string') return { problem: text };
      found.set(key, text);
    }
    const hashed = Object.values(passwordKeyPaths).find((path) => isVerifier(taken(path)));
    if (hashed !== undefined) {
      const expected = 'the password itself, because cfha logs in with it';
      return { problem: { path: formatKeyPath(hashed), given: 'a SCRAM verifier', expected } };
    }
    const ofRoles = [passwordKeyPaths.replication, passwordKeyPaths.owner, ...roles.map(([, path]) => path)];
    const options = listSecretOptions(file);
    const [problem] = [
      ...ofRoles.flatMap((path) => findVerifierProblems(path, taken(path))),
      ...options.flatMap(({ path }) => findOptionProblems(path, taken(path))),
    ];
    if (problem !== undefined) return { problem };
    return {
      fencing: named(devices.length > 0 ? devices : [[singleDeviceName, singleDevicePasswordKeyPath]]),
      ...(options.length === 0 ? {} : { fenceOptions: groupOptions(options, taken) }),
      roles: named(roles),
      access: listEntryPaths(file, passwordLists.access).map((rule) => taken([...rule, 'password'])),
      replication: taken(passwordKeyPaths.replication),
      owner: taken(passwordKeyPaths.owner),
      source: taken(passwordKeyPaths.source) || taken(passwordKeyPaths.dump),
      quorum: taken(passwordKeyPaths.quorum),
      poolers: taken(passwordKeyPaths.poolers),
    };
  };
  const addCredentials = (read: Passwords | { readonly problem: Problem }) => {
    if ('problem' in read) return read;
    const credentials = readCredentials({ file, folder, getSecret: taken });
    return 'problem' in credentials ? credentials : { ...read, ...credentials };
  };
  return { problems, passwords: () => addCredentials(passwords()) };
}

function groupOptions(
  all: readonly SecretOption[],
  getSecret: (path: KeyPath) => string,
): NonNullable<Passwords['fenceOptions']> {
  const devices = [...Map.groupBy(all, ({ device }) => device)];
  return Object.fromEntries(
    devices.map(([device, own]) => [
      device,
      Object.fromEntries(own.map(({ option, path }) => [option, getSecret(path)])),
    ]),
  );
}

/** Pacemaker reads no more of a secret option, and drops the blanks at its end (read_local_file in cib_secrets.c). */
const maxOptionBytes = 254;

function findOptionProblems(path: KeyPath, value: string): Problem[] {
  if (Buffer.byteLength(value) <= maxOptionBytes && value === value.trimEnd()) return [];
  const expected = `at most ${maxOptionBytes} bytes without a blank at the end, as Pacemaker reads no more`;
  return [{ path: formatKeyPath(path), given: `a secret of ${Buffer.byteLength(value)} bytes`, expected }];
}

type UnusableSecret = { readonly problem: string; readonly expected?: string | undefined };
type SecretSource = Readonly<Record<string, unknown>>;

type DeferredSecret = (key: string) => string | Problem;
type SingleSecretResult =
  { readonly text: string } | { readonly fetch: DeferredSecret } | { readonly problem: Problem };

/**
 * Reads a password from its file or environment variable. A command or a prompt waits until the region file has proved
 * valid.
 */
function readSecret(
  { file, env, command, prompt }: SecretSource,
  folder: string,
  here: SecretInput,
): SingleSecretResult {
  if (typeof file === 'string' && file !== '') return readSecretFile(file, folder);
  if (typeof env === 'string') return readSecretVariable(env, here);
  if (typeof command === 'string') return { fetch: (key) => parseCommandOutput(key, here.run?.(command, folder)) };
  return prompt === true ? { fetch: (key) => askForPassword(key, here) } : { text: '' };
}

/** The problem has neither the command nor its output, because both may contain a secret. */
function parseCommandOutput(
  key: string,
  read: UnusableSecret | { readonly text: string } = { text: 'not used' },
): string | Problem {
  const text = 'problem' in read ? read : parsePassword(read.text);
  if (typeof text === 'string') return text;
  const given = `a command ${'problem' in read ? 'that' : 'whose output'} ${text.problem}`;
  return { path: `${key}.command`, given, expected: 'a command that prints the password alone on one line' };
}

function askForPassword(key: string, here: SecretInput): string | Problem {
  const text = parsePassword(here.ask(key) ?? '');
  if (typeof text === 'string') return text;
  return {
    path: `${key}.prompt`,
    given: `an answer that ${text.problem}`,
    expected: 'a password, typed at a terminal',
  };
}

export function readSecretFile(file: string, folder: string): SingleSecretResult {
  const read = readPrivateFile(resolveConfiguredPath(folder, file));
  const text: UnusableSecret | string = 'problem' in read ? read : parsePassword(read.text);
  if (typeof text === 'string') return { text };
  const expected = text.expected ?? 'a readable file with the password alone on one line';
  return { problem: { path: 'file', given: `"${file}", which ${text.problem}`, expected } };
}

function readSecretVariable(env: string, here: SecretInput): SingleSecretResult {
  const text = parsePassword(here.fromEnvironment(env) ?? '');
  if (typeof text === 'string') return { text };
  const expected = 'an environment variable with the password (sudo removes environment variables)';
  return { problem: { path: 'env', given: `${env}, which ${text.problem}`, expected } };
}

function findUnreadableFileProblems(file: unknown, path: KeyPath, folder: string): Problem[] {
  const named = findValueAt(file, path);
  if (typeof named !== 'string' || named === '') return [];
  const read: UnusableSecret | { text: string } =
    path.at(-1) === 'key'
      ? readPrivateFile(resolveConfiguredPath(folder, named))
      : readSmallFile(resolveConfiguredPath(folder, named));
  if (!('problem' in read)) return [];
  const expected = read.expected ?? 'a readable file';
  return [{ path: formatKeyPath(path), given: `"${named}", which ${read.problem}`, expected }];
}

/** Returns a problem if no login would match the verifier that cfha computes for a role's password. */
function findVerifierProblems(path: KeyPath, password: string): Problem[] {
  const dropped = findDroppedCharacter(password);
  if (dropped === undefined) return [];
  const given = `a password that has ${describeCharacter(dropped)}`;
  return [{ path: formatKeyPath(path), given, expected: 'a password without that character, which clients drop' }];
}

/** Returns the one line of a text that is not empty, or the reason why the text cannot be a password. */
function parsePassword(text: string): string | { problem: string } {
  const [password, ...more] = text.split(/[\r\n]/).filter((line) => line.trim() !== '');
  if (password === undefined) return { problem: 'is empty' };
  if (more.length > 0) return { problem: 'has more than one line' };
  if (password.length > limits.password.max) return { problem: `has more than ${formatLimit(limits.password)}` };
  return password.includes('\uFFFD') ? { problem: 'is not UTF-8 text' } : password;
}
