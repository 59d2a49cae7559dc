// Selects the lines of a server's log that tell why it has ended, or why its recovery stands still. Pure.
import { cleanLine } from '../../host/foreign-text.ts';
import { maskSecretForms } from '../../host/secrets/forms.ts';

/** Messages that a healthy start, shutdown or failover logs too. */
const harmlessPattern =
  /the database system is |terminating (?:connection|walreceiver|background|autovacuum|logical)|invalid (?:record length|magic number|resource manager)|unexpected pageaddr|incorrect prev-link|to client|from client|authentication failed|no pg_hba\.conf entry/;
/** Errors of the WAL receiver. These errors end no server, but they can be the reason why WAL is missing. */
const receiverPattern = /the primary server|WAL stream|end-of-streaming/;
const systemErrorPattern =
  /No space left on device|Disk quota exceeded|Read-only file system|Input\/output error|Stale file handle|Cannot allocate memory/;

/** Returns the cause of a server's end in one line; an empty text if the lines show none. */
export function describeEndInLog(all: readonly string[]): string {
  const readyAt = all.findLastIndex((line) => line.includes('database system is ready to accept'));
  const lines = all.slice(readyAt + 1).filter((line) => !harmlessPattern.test(line) && !receiverPattern.test(line));
  const select = (pattern: RegExp): readonly string[] => lines.filter((line) => pattern.test(line));
  const causes = [...select(/\bPANI[CK]: /).slice(0, 1), ...findStartupError(lines)];
  const signals = select(
    /LOG: .*(?:\(PID \d+\) was terminated by signal|received \w+ shutdown request|lock file is invalid)/,
  );
  return formatLines(causes.length > 0 ? causes : signals.slice(-1));
}

/** Most FATAL lines end only a session. That of the startup process ends the server. */
function findStartupError(lines: readonly string[]): readonly string[] {
  const pids = lines.map((line) => /startup process \(PID (\d+)\) exited/.exec(line)?.[1]);
  const at = pids.findLastIndex((pid) => pid !== undefined);
  const errors = lines.slice(0, at + 1).filter((line) => line.includes('FATAL: '));
  const error = errors.findLast((line) => line.includes(`[${pids[at] ?? ''}]`)) ?? errors.at(-1);
  return error === undefined ? [] : [error, ...listDetail(lines, error)];
}

function listDetail(lines: readonly string[], error: string): readonly string[] {
  const next = lines[lines.lastIndexOf(error) + 1] ?? '';
  return next.includes('DETAIL: ') ? [next] : [];
}

/**
 * Returns why a start has failed. The postmaster logs some causes, such as a wrong line of a file, just before its
 * FATAL line.
 */
export function describeFailedStartInLog(all: readonly string[]): string {
  const known = describeEndInLog(all);
  if (known !== '') return known;
  const lines = all.filter((line) => !harmlessPattern.test(line) && !receiverPattern.test(line));
  const error = lines.findLast((line) => line.includes('FATAL: '));
  if (error === undefined) return formatLines(lines.filter((line) => !/\b(?:LOG|HINT|DETAIL): /.test(line)).slice(-2));
  const before = lines
    .slice(0, lines.lastIndexOf(error))
    .filter((line) => /LOG: +(?:could not|invalid|syntax error|unrecognized)/.test(line));
  return formatLines([...before.slice(-1), error, ...listDetail(lines, error)]);
}

/** Returns the last line that can explain why a running recovery does not end; an empty text if there is none. */
export function describeStallInLog(all: readonly string[], startupPid?: number): string {
  const lines = all.slice(all.findLastIndex((line) => /ready to accept|received promote request/.test(line)) + 1);
  const ofStartup = startupPid === undefined ? [] : [new RegExp(`\\[${startupPid}\\].*\\b(?:WARNING|ERROR): `)];
  const waits = /terminated by signal|recovery has paused|still waiting for WAL summarization/;
  const patterns = [/\bPANI[CK]: /, systemErrorPattern, waits, ...ofStartup, receiverPattern];
  return formatLines(patterns.flatMap((pattern) => lines.findLast((line) => pattern.test(line)) ?? []).slice(0, 1));
}

/**
 * Pacemaker keeps 127 bytes of an exit reason. So an error of the operating system comes first, and times and pids are
 * removed.
 */
function formatLines(lines: readonly string[]): string {
  const text = lines
    .map((line) =>
      cleanLine(maskSecretForms(line).replace(/^.*?(?=\b(?:FATAL|PANI[CK]|ERROR|WARNING|LOG|DETAIL): )/, ''), 300),
    )
    .join(' | ');
  return [...(systemErrorPattern.exec(text) ?? []), text].join(': ');
}

/** Returns the directories of the CREATE TABLESPACE records whose replay has failed. These words are not translated. */
export function listTablespaceDirectories(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => / Tablespace\/CREATE: \d+ "(\/[^"]*)"$/.exec(line)?.[1] ?? []);
}
