// Receives a part of the primary's WAL with pg_receivewal, to compare it with the local WAL.
// https://www.postgresql.org/docs/current/app-pgreceivewal.html
import { dirname } from 'node:path';
import type { Argv } from '../../host/processes/exec.ts';
import { formatLsn, type Lsn } from './lsn.ts';

/**
 * Returns the command that receives WAL into a directory, up to an LSN. pg_receivewal starts at the newest WAL file in
 * that directory. So the caller selects the first segment by creating an empty file `SEGMENT.partial` there
 * (PostgreSQL: pg_receivewal.c, FindStreamingStart; receivelog.c, open_walfile). pg_receivewal exits when it has
 * received more than `--endpos` (stop_streaming), but an idle primary sends nothing beyond `to`. So `--endpos` is one
 * byte before `to`.
 */
export function receiveWalArgv(pgctl: string, service: string, { into, to }: { into: string; to: Lsn }): Argv {
  const program = `${dirname(pgctl)}/pg_receivewal`;
  return [
    program,
    '-D',
    into,
    '-d',
    `service=${service}`,
    `--endpos=${formatLsn(to - 1n)}`,
    '--no-loop',
    '--no-sync',
    '-w',
  ];
}

/**
 * Returns an error message if the primary has removed the requested segment; undefined otherwise. pg_receivewal prints
 * no SQLSTATE, and the messages can be in any language. So the function looks only at the words with digits, which no
 * translation changes. In the message for a removed segment, the segment name is the only such word (walsender.c,
 * WalSndSegmentOpen). Other messages with a segment name add a path or an offset (xlogreader.c). The server's message
 * is found by the two blanks that libpq writes after the severity.
 */
export function describeMissingSegment(stderr: string): string | undefined {
  const [, message = ''] = /: [^\s:]+: {2}([^\n]*)/.exec(stderr) ?? [];
  const numbers = message.match(/[\w./]*\d[\w./]*/g) ?? [];
  const [name = ''] = numbers;
  return numbers.length === 1 && /^[0-9A-F]{24}$/.test(name)
    ? `the server no longer has the WAL segment ${name}`
    : undefined;
}
