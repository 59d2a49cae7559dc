// Reads the files of the server and the agent for a snapshot. These files belong to the service user, so the agent
// reads them as that user.
import { dirname } from 'node:path';
import { exists, isMissing, readChangeTimeMs, realPath } from '../../lib/host/files/disk.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import type { Process, ServerIdentity } from '../../lib/host/processes/processes.ts';
import { asPathOwner, asServiceUser } from '../../lib/host/files/as-owner.ts';
import { parsePidFile, type PidFile } from '../../lib/postgres/server/pidfile.ts';
import { findPostmaster } from '../../lib/postgres/server/shutdown.ts';
import { listStoredSlots } from '../../lib/postgres/slots/stored.ts';
import { isReplicated } from '../invocation.ts';
import { rogueLockText } from '../rules/election/timeline-record.ts';
import { restoresIncludes } from '../rules/settings/lost-includes.ts';
import { parseLogicalWaitConf } from '../rules/sync/logical-wait.ts';
import { describeRepModeConf } from '../rules/sync/sync-names.ts';
import type { ActionContext } from '../context.ts';
import type { Snapshot } from '../snapshot.ts';
import type { IncludedFile } from '../steps.ts';
import { findLostAgentConfig, findLostIncludes } from './configuration/includes.ts';
import { readPassfile } from './local-connection.ts';

/** Size limits in bytes, far above the usual sizes. */
const maxFileBytes = { pidFile: 4096, note: 4096, repMode: 64 * 1024 } as const;
/** The largest number of xlog_note.N files that the agent reads. An election writes one file for each round. */
const maxElectionFiles = 1000;

type TmpdirFiles = Pick<
  Snapshot,
  'lock' | 'rogueLock' | 'ranAsStandby' | 'notes' | 'syncNames' | 'fallbackNames' | 'logicalWait'
>;

export type ServerFiles = TmpdirFiles &
  Pick<
    Snapshot,
    'standbySignal' | 'slots' | 'lostIncludes' | 'isConfigSettled' | 'lacksAgentConfig' | 'configChangedAtMs'
  > & {
    readonly pidFile: PidFile | undefined;
    /** The text of the password file. */
    readonly passfile: string;
  };

export function readServerFiles(context: ActionContext): ServerFiles {
  const { pgdata, config, rep_mode: mode } = context.call.parameters;
  const inTmpdir = readAgentFiles(context);
  return {
    ...asServiceUser(context.user, () => ({
      pidFile: readPidFileFrom(pgdata),
      standbySignal: exists(`${pgdata}/standby.signal`),
      passfile: readPassfile(context),
      ...readSlots(context),
      ...(mode === 'sync' ? { configChangedAtMs: readChangeTimeMs(config) } : {}),
    })),
    ...inTmpdir,
    ...(restoresIncludes(context.action, context.call)
      ? { ...findLostIncludes(context, inTmpdir), ...findLostAgentConfig(context) }
      : {}),
  };
}

function readSlots({ call }: ActionContext): Pick<Snapshot, 'slots'> {
  const slots = isReplicated(call) ? listStoredSlots(call.parameters.pgdata) : [];
  return slots.length === 0 ? {} : { slots };
}

export function readLostIncludes(context: ActionContext): readonly IncludedFile[] {
  return findLostIncludes(context, readAgentFiles(context)).lostIncludes ?? [];
}

/** Before the first start, tmpdir may belong to root. The agent then reads its files as root. */
function readAgentFiles({ call, user }: ActionContext): TmpdirFiles {
  const { tmpdir } = call.parameters;
  return asPathOwner(`${tmpdir}/PGSQL.lock`, user, () => readTmpdirFiles(tmpdir));
}

function readTmpdirFiles(tmpdir: string): TmpdirFiles {
  return {
    ...readLock(`${tmpdir}/PGSQL.lock`),
    ranAsStandby: exists(`${tmpdir}/recovery.conf`),
    notes: readElectionFiles(tmpdir),
    ...describeRepModeConf(readTextIfSmall(`${tmpdir}/rep_mode.conf`, maxFileBytes.repMode) ?? ''),
    logicalWait: parseLogicalWaitConf(readTextIfSmall(`${tmpdir}/logical_wait.conf`, maxFileBytes.repMode) ?? ''),
  };
}

/**
 * Returns whether PGSQL.lock exists, and whether its content marks a rogue: a server that ran as a primary although the
 * cluster had not promoted it. An unreadable file counts as present.
 */
function readLock(file: string): Pick<Snapshot, 'lock' | 'rogueLock'> {
  const lock = !isMissing(file);
  return { lock, rogueLock: lock && readTextIfSmall(file, maxFileBytes.note) === rogueLockText };
}

function readElectionFiles(directory: string): readonly string[] {
  const notes: string[] = [];
  for (let n = 0; n < maxElectionFiles; n++) {
    const note = readTextIfSmall(`${directory}/xlog_note.${n}`, maxFileBytes.note);
    if (note === undefined) return notes;
    notes.push(note);
  }
  return notes;
}

function readPidFileFrom(data: string): PidFile | undefined {
  return parsePidFile(readTextIfSmall(`${data}/postmaster.pid`, maxFileBytes.pidFile) ?? '');
}

/** Returns the content of postmaster.pid; undefined if it is missing or no postmaster has written it. */
export function readOwnPidFile({ call, user }: Pick<ActionContext, 'call' | 'user'>): PidFile | undefined {
  return asServiceUser(user, () => readPidFileFrom(call.parameters.pgdata));
}

/** Returns the data directory, user and bindir by which a process of this server is recognised. */
export function buildServerIdentity({ call, user }: Pick<ActionContext, 'call' | 'user'>): ServerIdentity {
  const { pgdata, pgctl } = call.parameters;
  // The caller passes root (uid 0) if the service user does not exist, and no other owner of the data directory is
  // known. A stop then ends the postmaster of this data directory, whichever user runs it. Without this exception the
  // stop would fail, and the node would be fenced.
  return { data: pgdata, uid: user.uid === 0 ? undefined : user.uid, programs: dirname(realPath(pgctl)) };
}

/** Returns the running postmaster of the data directory, or undefined. */
export function findOwnPostmaster(
  context: Pick<ActionContext, 'call' | 'user'>,
  pidFile: PidFile | undefined,
): Process | undefined {
  return findPostmaster(buildServerIdentity(context), pidFile?.pid);
}

/** Returns true if a postmaster of the data directory runs. */
export function isServerAlive(context: Pick<ActionContext, 'call' | 'user'>): boolean {
  return findOwnPostmaster(context, readOwnPidFile(context)) !== undefined;
}
