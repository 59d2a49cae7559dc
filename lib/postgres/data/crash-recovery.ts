// Recovers a crashed server in single-user mode and shuts it down, because pg_rewind needs a clean shutdown. That is a
// second server: it is confined to the node's own data, and has its settings from them. docs/decisions/0036.
import { dirname, join } from 'node:path';
import { asServiceUser } from '../../host/files/as-owner.ts';
import { readBoundedText } from '../../host/files/bounded-read.ts';
import { deleteFile, isDirectory, listDirectory, realPath, replaceFile } from '../../host/files/disk.ts';
import { execAs, getOwnIdentity } from '../../host/identity.ts';
import type { Argv, Result } from '../../host/processes/exec.ts';
import { limits } from '../../limits.ts';
import { expectSuccess } from '../client/libpq/stderr.ts';
import { confineArgv } from '../second-server/confinement.ts';
import { deriveSecondServerSettings, formatSettings, type ServerSettings } from '../second-server/settings.ts';
import { parseServerOptions, readConfigFiles } from '../settings/config-files.ts';
import { parseIntegerSetting, parsePrimaryLimits, standbyLimitNames } from '../settings/standby-limits.ts';
import { controlDataArgv, type ServerPrograms } from './controldata.ts';
import { readStorage } from './layout.ts';
import { singleUserArgv } from './rewind.ts';
import { volumeFunctions } from './volumes.ts';
import { explainMissingFile, listLibraryDirectories } from '../second-server/installation.ts';

/** A stopped server. `config`: the path of postgresql.conf. `options`: the options with which it is started. */
export type ConfiguredData = { readonly data: string; readonly config: string; readonly options?: string };

/**
 * Returns the values with which a server would start, by name. Call it as the service user. Throws
 * `UnreadableSettings`.
 */
export function readConfiguredValues({ data, config, options = '' }: ConfiguredData): Readonly<Record<string, string>> {
  const files = readConfigFiles(config, data, {
    read: (file) => readBoundedText(file, limits.nodeTextFile.max),
    list: (directory) => listDirectory(directory).filter((name) => !isDirectory(join(directory, name))),
  });
  const all = Object.entries({ ...files, ...parseServerOptions(options, 'the start options') });
  return Object.fromEntries(all.map(([name, { value }]) => [name, value]));
}

/**
 * Returns the settings of a crash recovery. If no rewind follows, the data start as a standby again, and may be
 * promoted. So the settings that pg_control records stay as a normal start would set them. The recovery's checkpoints
 * remove no WAL, because pg_rewind reads it.
 */
export function deriveCrashRecoverySettings(facts: Parameters<typeof deriveSecondServerSettings>[0]): ServerSettings {
  const { major, control, configured } = facts;
  const ofPrimary = parsePrimaryLimits(control);
  const kept = standbyLimitNames.map(
    (name) => [name, Math.max(ofPrimary[name], parseIntegerSetting(configured[name] ?? '') ?? 0)] as const,
  );
  return {
    ...deriveSecondServerSettings(facts),
    ...Object.fromEntries(kept),
    wal_log_hints: /^wal_log_hints setting: +on$/m.test(control.stdout) ? 'on' : 'off',
    // With `off`, a segment that the recovery fills would not be marked for the archive. A single-user server runs no
    // archive_command.
    archive_mode: configured['archive_mode'] ?? 'off',
    ...(major < 13 ? { wal_keep_segments: 2e9 } : { wal_keep_size: 2e9, max_slot_wal_keep_size: -1 }),
  };
}

type Recovery = ServerPrograms & {
  readonly argv: Argv;
  readonly data: string;
  readonly libraries: readonly string[];
  readonly timeoutMs: number;
};

/**
 * Recovers a crashed server and shuts it down. Returns a note if this host cannot confine the server, or else an empty
 * text. Throws `OperationalError`.
 */
export async function recoverInSingleUserMode(
  programs: ServerPrograms,
  { timeoutMs, ...server }: ConfiguredData & { readonly timeoutMs: number },
): Promise<string> {
  const { pgctl, user, exec } = programs;
  const control = await execAs(user, exec)({ argv: controlDataArgv(pgctl, server.data), timeoutMs });
  expectSuccess('pg_controldata', control);
  const { data, major, configured } = asServiceUser(user, () => ({
    data: realPath(server.data),
    major: readMajorVersion(server.data),
    configured: readConfiguredValues(server),
  }));
  const settings = deriveCrashRecoverySettings({ major, control, configured });
  // The command line overrides postgresql.auto.conf. The settings of extensions are only in the file, because they may
  // have secrets.
  const file = join(data, 'postmaster.recovery.conf');
  const overrides = Object.entries(settings).filter(([name]) => !name.includes('.'));
  const argv = singleUserArgv(
    { pgctl, data },
    file,
    overrides.map(([name, value]) => `${name}=${value}`),
  );
  asServiceUser(user, () => replaceFile(file, formatSettings(settings), { ...user, mode: 0o600 }));
  try {
    return await runRecovery({ ...programs, argv, data, libraries: listLibraryDirectories(configured), timeoutMs });
  } finally {
    asServiceUser(user, () => deleteFile(file));
  }
}

function readMajorVersion(data: string): number {
  const found = readBoundedText(join(data, 'PG_VERSION'), 16);
  return 'text' in found ? parseInt(found.text, 10) : NaN;
}

/** `more`: the directories of tablespaces that the WAL creates, and to which the data have no link. */
async function runRecovery(recovery: Recovery, more: readonly string[] = []): Promise<string> {
  const { user, exec, timeoutMs } = recovery;
  if (getOwnIdentity().uid !== 0) return runUnconfined(recovery, 'that needs root');
  const result = await runConfined(recovery, more);
  if (hasConfinementFailed(result)) return runUnconfined(recovery, result.stderr.trim());
  const location = findMissingLocation(result);
  if (location === undefined || more.includes(location)) {
    expectRecovered(result, explainMissingFile);
    return '';
  }
  const check: Argv = ['sh', '-euc', requireUnusedScript, 'unused', location];
  expectSuccess('crash recovery', await execAs(user, exec)({ argv: check, cwd: '/', timeoutMs }));
  return runRecovery(recovery, [...more, location]);
}

/**
 * For a host that may not mount, such as some containers. The server then does no more than every start of these data
 * does.
 */
async function runUnconfined({ user, exec, argv, data, timeoutMs }: Recovery, why: string): Promise<string> {
  expectRecovered(await execAs(user, exec)({ argv, input: '', cwd: data, timeoutMs }));
  return `the crash recovery was not confined: ${why}`;
}

export const requireUnusedScript = `${volumeFunctions}make_location "$1"; for files in "$1"/PG_*; do require_unused "$files"; done`;

function runConfined(
  { pgctl, user, exec, argv, data, libraries, timeoutMs }: Recovery,
  more: readonly string[],
): Promise<Result> {
  const writable = asServiceUser(user, () => {
    const { wal, tablespaces } = readStorage(data);
    return [data, wal.path, ...tablespaces.map(({ location }) => location), ...more].filter(isDirectory);
  });
  const programs = [dirname(pgctl), dirname(realPath(join(dirname(pgctl), 'postgres')))];
  return exec({
    argv: confineArgv({ user: user.name, writable, programs, libraries }, argv),
    input: '',
    cwd: '/',
    timeoutMs,
  });
}

const hasConfinementFailed = ({ code, stderr }: Result): boolean =>
  code === 125 || (code === 1 && stderr.startsWith('unshare: '));

const findMissingLocation = ({ code, stderr }: Result): string | undefined =>
  code === 0 ? undefined : / Tablespace\/CREATE: \d+ "(\/[^\n]*)"$/m.exec(stderr)?.[1];

/** A server's last line is often a hint or a context, so the error has its fatal line. */
function expectRecovered(result: Result, explain = (error: string): string => error): void {
  expectSuccess('crash recovery', {
    ...result,
    stderr: explain(/\b(?:FATAL|PANIC): +(.*)/.exec(result.stderr)?.[1] ?? result.stderr),
  });
}
