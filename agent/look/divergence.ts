// Finds out whether this node's data have diverged from the primary's. The agent reads this node's timeline history and
// end of WAL from files, and compares both with the values that the primary reports.
import { join } from 'node:path';
import { readByteRange } from '../../lib/host/files/bounded-read.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { exists, replaceFile } from '../../lib/host/files/disk.ts';
import type { User } from '../../lib/host/identity.ts';
import { OperationalError, type Exec, type Result } from '../../lib/host/processes/exec.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import type { ControlData } from '../../lib/postgres/data/controldata.ts';
import { buildSegmentName, findTimelineAt } from '../../lib/postgres/wal/timeline-history.ts';
import { extractErrors } from '../../lib/postgres/client/libpq/stderr.ts';
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import { describeMissingSegment, receiveWalArgv } from '../../lib/postgres/wal/receivewal.ts';
import { readControlData } from './control-file.ts';
import type { ServiceClient } from '../../lib/postgres/client/libpq/service-file.ts';
import { withPrimaryClient, queryPrimaryHistory, type PrimaryConnectionContext } from './primary-connection.ts';
import {
  judgeDivergence,
  findRangeToCompare,
  omitUnflushedWal,
  removeEmptyTimelines,
  type ByteComparison,
  type DivergenceEvidence,
  type PrimaryHistoryAnswer,
  type WalRange,
} from '../rules/rejoin/divergence.ts';
import { readLocalWal } from '../../lib/postgres/wal/local-wal.ts';

/** Thrown if the transfer of WAL from the primary has failed. The primary runs, and another attempt may succeed. */
class WalNotReceived extends OperationalError {}

/** A stopped server, and the way to its primary. A site of a pair has these too. */
export type ComparedServers = Readonly<{
  pgctl: string;
  data: string;
  user: User;
  exec: Exec;
  restartsOnPromote: boolean;
  leftMs: () => number;
  readControl: () => Promise<ControlData>;
  withPrimary: <T>(ask: (primary: ServiceClient) => Promise<T>) => Promise<T>;
  queryHistory: (primary: ServiceClient) => Promise<PrimaryHistoryAnswer>;
}>;

export function describeComparedServers(context: PrimaryConnectionContext): ComparedServers {
  const { pgctl, pgdata: data, restart_on_promote: restartsOnPromote } = context.call.parameters;
  return {
    pgctl,
    data,
    restartsOnPromote,
    user: context.user,
    exec: context.exec,
    leftMs: () => Math.max(500, context.deadline - monotonicMs()),
    readControl: () => readControlData(context),
    withPrimary: (ask) => withPrimaryClient(context, ask),
    queryHistory: (primary) => queryPrimaryHistory(context, primary),
  };
}

/**
 * Compares this node's timelines and WAL with the primary's, and returns the result. The verdict is `unknown` if the
 * local files or the primary's answers cannot be read.
 */
export async function gatherDivergenceEvidence(servers: ComparedServers): Promise<DivergenceEvidence> {
  try {
    const { lineage, written, control } = await readLocalHistory(servers);
    const isCopy = asServiceUser(servers.user, () => exists(join(servers.data, 'backup_label')));
    return await servers.withPrimary(async (primary) => {
      const other = await servers.queryHistory(primary);
      const found = { local: lineage, other };
      const histories = isCopy ? omitUnflushedWal(found, written) : found;
      const range = findRangeToCompare(histories, { written, segmentBytes: control.segmentBytes });
      const comparison = range === undefined ? skippedComparison : await compareWal(servers, primary, range);
      const evidence = judgeDivergence(histories, comparison.bytes, servers.restartsOnPromote);
      if (evidence.verdict === 'same history')
        return {
          ...evidence,
          walGone: comparison.gone ?? (await findMissingNextSegment(servers, primary, { other, written, control })),
        };
      return evidence.verdict === 'diverged'
        ? { ...evidence, rewindable: evidence.rewindable && control.rewindable, crashed: control.state !== 'shut down' }
        : evidence;
    });
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    if (error instanceof WalNotReceived) return { verdict: 'unknown', because: error.message, passing: true };
    return { verdict: 'unknown', because: error.message, sameSystem: await hasSameSystemIdentifier(servers) };
  }
}

/**
 * The only evidence for partly rewound data, which cannot be compared; undefined if a server answers at the primary's
 * address.
 */
export async function findSilentPrimary(servers: ComparedServers): Promise<DivergenceEvidence | undefined> {
  try {
    const other = await servers.withPrimary(servers.queryHistory);
    return 'silent' in other ? { verdict: 'no primary', because: other.silent } : undefined;
  } catch (error) {
    if (error instanceof OperationalError) return { verdict: 'unknown', because: error.message };
    throw error;
  }
}

/**
 * Returns true if this node and the primary have the same system identifier. This comparison still works if the local
 * WAL is damaged or missing.
 */
async function hasSameSystemIdentifier(servers: ComparedServers): Promise<boolean> {
  try {
    const control = await servers.readControl();
    const other = await servers.withPrimary(servers.queryHistory);
    return 'answers' in other && !other.inRecovery && other.answers.systemId === control.systemId;
  } catch (error) {
    if (error instanceof OperationalError) return false;
    throw error;
  }
}

/** Returns the timeline history and the end of WAL of this node, whose server is stopped. */
export async function readLocalHistory(servers: ComparedServers) {
  const control = await servers.readControl();
  const { lineage, written } = await readLocalWal(servers, control);
  return { lineage: removeEmptyTimelines(lineage), written, control };
}

/** `gone`: the error message if the primary has removed the segment from which this standby would start to stream. */
type WalComparison = { readonly bytes: ByteComparison; readonly gone?: string | undefined };
const skippedComparison: WalComparison = { bytes: 'not there' };

/**
 * Compares one range of the primary's WAL with that of this node. The result is `not there` if the segment of either
 * server does not cover the whole range.
 */
async function compareWal(
  servers: ComparedServers,
  primary: ServiceClient,
  { file, begin, from, to }: WalRange,
): Promise<WalComparison> {
  const own = join(servers.data, 'pg_wal', file);
  const received = await receiveSegment(servers, primary, { file, begin, to });
  const range = { from: Number(from - begin), to: Number(to - begin) };
  const { theirs, ours, hasMore } = asServiceUser(servers.user, () => ({
    theirs:
      readByteRange(join(primary.folder, file), range) ?? readByteRange(join(primary.folder, `${file}.partial`), range),
    ours: readByteRange(own, range),
    // False if the range ends at a segment boundary. Streaming then starts with the next segment, and does not need
    // this one.
    hasMore: readByteRange(own, { from: range.to, to: range.to + 1 }) !== undefined,
  }));
  const gone = hasMore ? describeMissingSegment(received.stderr) : undefined;
  const bytes = compareReceivedBytes(ours, theirs, received);
  return bytes === 'not there' ? { bytes, gone } : { bytes };
}

/**
 * Compares the bytes of this node with those received from the primary. Throws `OperationalError` if the transfer has
 * failed for another reason than a segment that the primary has removed.
 */
export function compareReceivedBytes(
  ours: Buffer | undefined,
  theirs: Buffer | undefined,
  received: Result,
): ByteComparison {
  const { code, stderr, failure } = received;
  if (ours === undefined) return 'not there';
  if (theirs?.equals(ours) === true) return 'same';
  if (code === 0) return theirs === undefined ? 'not there' : 'other';
  if (describeMissingSegment(stderr) !== undefined) return 'not there';
  throw new WalNotReceived(`the primary's WAL was not received and not compared: ${failure ?? extractErrors(stderr)}`);
}

/**
 * Fetches one segment of the primary's WAL with pg_receivewal, up to the LSN `to`. The primary's WAL must reach that
 * LSN.
 */
async function receiveSegment(
  servers: ComparedServers,
  primary: ServiceClient,
  { file, begin, to }: Pick<WalRange, 'file' | 'begin' | 'to'>,
): Promise<Result> {
  const part = join(primary.folder, `${file}.partial`);
  asServiceUser(servers.user, () => replaceFile(part, '', { ...servers.user, mode: 0o600 }));
  const argv = receiveWalArgv(servers.pgctl, 'replication', { into: primary.folder, to });
  // The time limit is long enough for a transfer at 1 MB/s. A segment can be as large as 1 GB.
  const receiveMs = 10_000 + Number(to - begin) / 1000;
  return primary.run(argv, { timeoutMs: Math.min(receiveMs, servers.leftMs() / 2) });
}

type NextSegmentFacts = { readonly other: PrimaryHistoryAnswer; readonly written: Lsn; readonly control: ControlData };

/**
 * Returns an error message if this node's WAL ends at a segment boundary and the primary has removed the next segment.
 */
async function findMissingNextSegment(
  servers: ComparedServers,
  primary: ServiceClient,
  { other, written, control }: NextSegmentFacts,
): Promise<string | undefined> {
  const { segmentBytes } = control;
  if (!('answers' in other) || other.answers.end <= written || written % BigInt(segmentBytes) !== 0n) return undefined;
  const timeline = findTimelineAt(other.answers, written);
  const file = buildSegmentName(timeline, written, segmentBytes);
  const { stderr } = await receiveSegment(servers, primary, { file, begin: written, to: written + 1n });
  return describeMissingSegment(stderr);
}

/**
 * Returns an error message if the primary has removed the WAL at the LSN `at`, from which a rewound server would
 * replay. Returns undefined if the primary has that WAL or does not answer.
 */
export async function findMissingSegmentAt(servers: ComparedServers, at: Lsn): Promise<string | undefined> {
  const { segmentBytes } = await servers.readControl();
  return servers.withPrimary(async (primary) => {
    const other = await servers.queryHistory(primary);
    if (!('answers' in other)) return undefined;
    const file = buildSegmentName(findTimelineAt(other.answers, at + 1n), at, segmentBytes);
    const begin = at - (at % BigInt(segmentBytes));
    return describeMissingSegment((await receiveSegment(servers, primary, { file, begin, to: at + 1n })).stderr);
  });
}
