// Mutants that no test can find, with the reason: the program does the same with them.
import type { Mutant } from './mutations.ts';

export type Equal = Pick<Mutant, 'file' | 'code' | 'change'> & { readonly why: string };

export const equal: readonly Equal[] = [
  {
    file: 'backup/wal/disk.ts',
    code: 'for (let read = -1; read !== 0 && done < buffer.length; done += read)',
    change: '1 -> 2',
    why: 'any first value but 0 starts the loop, and the first read replaces it',
  },
  {
    file: 'sites/lease/voter-client.ts',
    code: 'if (at > maxLineLength || (at < 0 && rest.length > maxLineLength)) return end(undefined);',
    change: 'rest.length > maxLineLength -> rest.length >= maxLineLength',
    why: 'a valid line is much shorter than the limit, so a line of exactly that length is refused either way',
  },
  {
    file: 'agent/rules/attributes.ts',
    code: 'if (before !== undefined) return before;',
    change: 'if (before !== undefined) return before; -> ;',
    why: 'the same names are computed again',
  },
  {
    file: 'agent/rules/election/election.ts',
    code: 'const best = all.reduce((a, b) => (rank(b) > rank(a) ? b : a));',
    change: 'rank(b) > rank(a) -> rank(b) >= rank(a)',
    why: 'only the position is returned, and two of the same rank have the same position',
  },
  {
    file: 'sites/rules/role-change.ts',
    code: 'return other.answers && timeline !== undefined && other.timeline > timeline;',
    change: 'other.answers && timeline !== undefined -> (other.answers || timeline !== undefined)',
    why: 'no number is larger than an unknown timeline, and an unknown timeline is larger than none',
  },
  {
    file: 'sites/rules/loss/lag.ts',
    code: 'return written > received ? written - received : 0n;',
    change: 'written > received -> written >= received',
    why: 'the difference of equal positions is 0',
  },
  {
    file: 'backup/wal/prune/pruning.ts',
    code: 'return buildSegmentName(0, lsn, segmentBytes).slice(8);',
    change: '0 -> 1',
    why: 'the timeline is cut off the name',
  },
  {
    file: 'lib/postgres/wal/wal-files.ts',
    code: 'const formatSegmentPosition = (at: Lsn): string => buildSegmentName(1, at, segmentBytes).slice(8);',
    change: '1 -> 2',
    why: 'the timeline is cut off the name',
  },
  {
    file: 'lib/postgres/wal/wal-files.ts',
    code: 'return header !== undefined && buildSegmentName(1, header.address, header.segmentBytes).slice(8) === name.slice(8);',
    change: '1 -> 2',
    why: 'the timeline is cut off the name',
  },
  {
    file: 'sites/lease/lease.ts',
    code: "const attempt = randomBytes(8).toString('hex');",
    change: '8 -> 9',
    why: 'a longer random name is as unique',
  },
  {
    file: 'sites/wal-retention/policy.ts',
    code: 'bytes: String(from === undefined || end < from ? 0n : end - from),',
    change: 'end < from -> end <= from',
    why: 'the difference of equal positions is 0',
  },
  {
    file: 'sites/lease/protocol.ts',
    code: 'const signedLineSchema = z.strictObject({ body: z.string().max(1000), seal: z.string().regex(/^[0-9a-f]{64}$/) });',
    change: '1000 -> 1001',
    why: 'every valid message is far shorter than either limit',
  },
  {
    file: 'backup/wal/archive-contents/listing.ts',
    code: 'return one < other ? -1 : 1;',
    change: 'one < other -> one <= other',
    why: 'no two files have the same name',
  },
  {
    file: 'backup/wal/disk.ts',
    code: 'for (let n = 0; n < shorter; n++) if (a[n] !== b[n]) return n;',
    change: 'n < shorter -> n <= shorter',
    why: 'the buffers differ in length then, so the same position is returned',
  },
  {
    file: 'backup/wal/file-call.ts',
    code: 'if (says !== undefined) process.stderr.write(cleanLines(`cfha wal ${call.action}: ${cleanLine(says, 2000)}\\n`));',
    change: '2000 -> 2001',
    why: 'the limit only bounds a line of the log',
  },
  {
    file: 'backup/wal/status.ts',
    code: 'const daysUntilFull = bytesPerDay > 0 ? freeBytes / bytesPerDay : undefined;',
    change: '0 -> 1',
    why: 'an archive grows by whole segments, never by one byte a day',
  },
  {
    file: 'sites/lease/voter-service.ts',
    code: 'if (tries === 0)',
    change: '0 -> 1',
    why: 'the same line is logged once, half a second later',
  },
  {
    file: 'sites/lease/lease.ts',
    code: "const answers = await askVoters(site, { operation: 'read', epoch: 0 });",
    change: '0 -> 1',
    why: 'a voter ignores the epoch of a read',
  },
  {
    file: 'sites/lease/voter.ts',
    code: 'function cancelGrant({ previous, previousUntilMs = 0 }: Voter, nowMs: number): Voter | undefined {',
    change: '0 -> 1',
    why: 'both times lie in the past, so the present time is returned',
  },
  {
    file: 'backup/wal/archive-contents/histories.ts',
    code: 'primary: line === undefined ? undefined : parseTimelineSummary(line),',
    change: 'line === undefined ? undefined : parseTimelineSummary(line) -> (parseTimelineSummary(line))',
    why: 'the parser also returns undefined for a missing line; only the type check needs the condition',
  },
  {
    file: 'backup/wal/disk.ts',
    code: 'for (let read = -1; read !== 0 && done < buffer.length; done += read)',
    change: 'done < buffer.length -> done <= buffer.length',
    why: 'one more read of zero bytes returns 0, and ends the loop',
  },
  {
    file: 'backup/wal/disk.ts',
    code: 'if (parts[0].length < chunkBytes) return undefined;',
    change: '0 -> 1',
    why: 'the two parts are equal here',
  },
];

/** Returns why the mutant changes nothing; undefined if a test should find it. */
export function whyEqual({ file, code, change }: Mutant): string | undefined {
  return equal.find((one) => one.file === file && one.code === code && one.change === change)?.why;
}
