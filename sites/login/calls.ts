// The calls that one site makes on the other over ssh. A key of `site_login: create` permits these calls and nothing
// else.
import { clockArgv } from '../../lib/host/clock.ts';
import { nodeCallWords } from '../../lib/host/node-calls/protocol.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { formatCommandLine } from '../../lib/host/processes/shell.ts';
import { remoteArgv, remoteProgramArgv } from '../../lib/host/ssh/ssh.ts';
import { parseBackupDescription } from '../commands/failback-folder.ts';
import { stepNames } from '../migration/plan.ts';
import { ownStatusVariable, remoteCommand } from '../paths.ts';

const fixedCalls = [
  ['status', '--json'],
  ['hand-over'],
  ['take-back'],
  ['pause-step'],
  ['rejoin', '--yes'],
  ['migrate-step', '--step', 'survey'],
  ...stepNames.map((step) => ['migrate-step', '--step', step] as const),
] as const;

export type BackupCall = readonly ['receive-backup', '--bytes' | '--about', string];

/** The arguments of `cfha sites`. */
export type SiteCall = (typeof fixedCalls)[number] | BackupCall;

export function siteCallArgv(user: string, call: SiteCall): readonly string[] {
  return remoteProgramArgv(user, [...remoteCommand, ...call]);
}

/** All users other than root send the same command lines, with sudo. */
const callers = ['root', 'other'] as const;

/** What precedes a call's arguments: in `siteCallArgv`, in a query of the status, and in a call through `Hosts`. */
const callPrefixes: readonly string[] = callers
  .flatMap((user) => [
    remoteProgramArgv(user, remoteCommand),
    remoteArgv(user, { argv: remoteCommand, env: { [ownStatusVariable]: '1' } }),
    remoteArgv(user, { argv: remoteCommand }),
  ])
  .map((argv) => `${formatCommandLine(argv)} `);

/**
 * Returns the call that a command line of ssh requests; undefined for any other line. The result has none of the line's
 * unchecked text.
 */
export function parseSiteCall(line: string): SiteCall | undefined {
  const prefix = callPrefixes.find((one) => line.startsWith(one));
  if (prefix === undefined) return undefined;
  const words = line.slice(prefix.length);
  return fixedCalls.find((call) => formatCommandLine(call) === words) ?? parseBackupCall(words);
}

function parseBackupCall(words: string): BackupCall | undefined {
  const [, bytes, about = ''] = /^receive-backup (?:--bytes (\d{1,16})|--about '([^']{1,1000})')$/.exec(words) ?? [];
  if (bytes !== undefined) return ['receive-backup', '--bytes', bytes];
  const backup = parseBackupDescription(about);
  return backup && ['receive-backup', '--about', JSON.stringify(backup)];
}

/**
 * Returns the reading command that a command line of ssh asks for: a script on its input, the time, or a node call. The
 * result only selects one of this site's own commands.
 */
export function parseReadingCall(line: string): Argv | undefined {
  const [, name] = new RegExp(` ${nodeCallWords[1]} ([a-z-]{1,40})$`).exec(line) ?? [];
  if (name !== undefined) return [...nodeCallWords, name];
  const plain: readonly Argv[] = [['sh', '-s'], clockArgv];
  return plain.find((argv) => callers.some((user) => line === formatCommandLine(remoteArgv(user, { argv }))));
}
