// Decides which timeline histories a standby may restore from the archive. PostgreSQL requests the history file of each
// timeline after its own, until a file is missing. PostgreSQL treats the last file as the newest timeline, and refuses
// to start if recovery cannot lead from its data to that timeline.
import { join } from 'node:path';
import {
  describeBypassedTimeline,
  describeForeignTimeline,
  parseTimelineSummary,
  findTimelineMismatch,
  type HistoryFile,
} from '../../../lib/postgres/wal/timeline-fit.ts';
import { buildHistoryFileName, type TimelineHistory } from '../../../lib/postgres/wal/timeline-history.ts';
import {
  pgControlBytes,
  parseControlPositions,
  type ControlPositions,
} from '../../../lib/postgres/data/control-file.ts';
import { parsePidFile } from '../../../lib/postgres/server/pidfile.ts';
import { readFirstBytes, type FileSystem } from '../disk.ts';
import { missingPathCodes, unlessErrorIn } from '../../../lib/host/system-error.ts';
import { parseAncestors } from './lineage.ts';

/** The PostgreSQL server that requests a file from the archive. */
export type RequestingServer = {
  /**
   * The timeline and LSN of the server's data, from pg_control; undefined if pg_control is missing or has an unknown
   * version.
   */
  readonly controlPositions: ControlPositions | undefined;
  /**
   * True if the server has finished starting. `cfha wal restore` withholds a history file that would prevent a start,
   * but withholds fewer files from a started server, for two reasons. A started server ignores a timeline that it
   * cannot switch to, instead of failing. A promotion must also find every timeline number that is in use, to choose an
   * unused number.
   */
  readonly hasStarted: boolean;
  /** The primary's timeline history at the time when the requesting server started. */
  readonly primary: TimelineHistory | undefined;
};

/**
 * Returns the server that requests a file. `line`: the value of the environment variable CFHA_PRIMARY, in which the
 * agent passes the primary's timeline history. The current directory must be the data directory.
 */
export function readRequestingServer(disk: FileSystem, line: string | undefined): RequestingServer {
  const pidFile = readOptionalText(disk, 'postmaster.pid');
  return {
    controlPositions: parseControlPositions(readOptionalBytes(disk, 'global/pg_control')),
    hasStarted: parsePidFile(pidFile ?? '')?.status !== 'starting',
    primary: line === undefined ? undefined : parseTimelineSummary(line),
  };
}

/** The maximum number of consecutive timelines whose history files `findReasonToWithhold` reads. */
const maxCheckedTimelines = 1000;

type ArchiveAccess = { readonly disk: FileSystem; readonly directory: string };

/**
 * Returns why the history of a timeline is withheld from a server; undefined if the server may restore it, or if it
 * does not exist.
 */
export function findReasonToWithhold(
  timeline: number,
  requester: RequestingServer,
  archive: ArchiveAccess,
): string | undefined {
  const objection = findTimelineProblem(timeline, requester, archive);
  // An unusable history file is still restored if the standby can switch to a later timeline. PostgreSQL stops
  // searching at the first missing file, and would not find that later timeline.
  for (let next = timeline + 1; objection !== undefined && next < timeline + maxCheckedTimelines; next++) {
    if (readHistoryText(next, archive) === undefined) break;
    if (findTimelineProblem(next, requester, archive) === undefined) return undefined;
  }
  return objection;
}

function findTimelineProblem(
  timeline: number,
  requester: RequestingServer,
  archive: ArchiveAccess,
): string | undefined {
  const history = tryParseHistoryFile(timeline, readHistoryText(timeline, archive) ?? '');
  if (history === undefined) return requester.hasStarted ? undefined : 'it is not a valid timeline history';
  return findHistoryProblem(history, requester);
}

/**
 * Returns why the server must not get this history file; undefined if it may. A starting server gets only a timeline
 * that its data can reach and that is in the primary's history. A started server is denied a timeline only if two
 * conditions hold. The server could switch to that timeline, and the primary has continued on the parent timeline
 * beyond the fork.
 */
function findHistoryProblem(
  history: HistoryFile,
  { controlPositions, hasStarted, primary }: RequestingServer,
): string | undefined {
  if (controlPositions === undefined) return undefined;
  const misfit = findTimelineMismatch(history, controlPositions);
  if (hasStarted) return misfit === undefined ? primary && describeBypassedTimeline(primary, history) : undefined;
  return misfit ?? (primary && describeForeignTimeline(primary, history));
}

function tryParseHistoryFile(timeline: number, text: string): HistoryFile | undefined {
  const ancestors = parseAncestors(text) ?? [];
  return ancestors.length === 0 ? undefined : { timeline, ancestors };
}

/** Returns the text of a timeline history from the archive, or from the server's own pg_wal. */
function readHistoryText(timeline: number, { disk, directory }: ArchiveAccess): string | undefined {
  const name = buildHistoryFileName(timeline);
  return readOptionalText(disk, join(directory, name)) ?? readOptionalText(disk, join('pg_wal', name));
}

function readOptionalText(disk: FileSystem, path: string): string | undefined {
  return readOptionalBytes(disk, path, 1 << 20).toString('utf8') || undefined;
}

/** Returns the first bytes of a file; an empty buffer if the file does not exist. */
function readOptionalBytes(disk: FileSystem, path: string, bytes = pgControlBytes): Buffer {
  return unlessErrorIn(missingPathCodes, () => readFirstBytes(disk, path, bytes)) ?? Buffer.alloc(0);
}
