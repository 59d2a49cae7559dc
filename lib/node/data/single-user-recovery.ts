// Recovers a crashed server in single-user mode and shuts it down, because pg_rewind needs a clean shutdown. That is a
// second server: it is confined to the node's own data, and has its settings from them. docs/decisions/0036.
import { dirname, join } from 'node:path';
import { asServiceUser } from '../../host/files/as-owner.ts';
import { readBoundedText } from '../../host/files/bounded-read.ts';
import { deleteFile, isDirectory, realPath, replaceFile } from '../../host/files/disk.ts';
import { execAs, getOwnIdentity } from '../../host/identity.ts';
import { referToCall } from '../../host/node-calls/call.ts';
import type { Argv, Exec, Result } from '../../host/processes/exec.ts';
import { expectSuccess } from '../../postgres/client/libpq/stderr.ts';
import { controlDataArgv, type ServerPrograms } from '../../postgres/data/controldata.ts';
import {
  deriveCrashRecoverySettings,
  readConfiguredValues,
  type ConfiguredData,
} from '../../postgres/data/crash-recovery.ts';
import { readStorage } from '../../postgres/data/layout.ts';
import { singleUserArgv } from '../../postgres/data/rewind.ts';
import { confineArgv } from '../../postgres/second-server/confinement.ts';
import { explainMissingFile, listLibraryDirectories } from '../../postgres/second-server/installation.ts';
import { formatSettings } from '../../postgres/second-server/settings.ts';
import type { claimLocationCall } from './clone.ts';

const claimLocation = referToCall<typeof claimLocationCall>('claim-location');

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
  const limited: Exec = (command) => exec({ ...command, timeoutMs });
  await claimLocation(limited, { location }, { user: user.name, what: 'crash recovery' });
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
