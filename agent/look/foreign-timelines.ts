// Keeps a standby from following a foreign timeline: one that is not in the primary's history. The checks run before a
// start, and again after a failed start.
import { basename, join } from 'node:path';
import { exists, listDirectory, readText, renameFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import {
  formatTimelineSummary,
  primaryHistoryVariable,
  findTimelineMismatch,
} from '../../lib/postgres/wal/timeline-fit.ts';
import { parseHistoryFile } from '../../lib/postgres/wal/timeline-history.ts';
import type { ControlPositions } from '../../lib/postgres/data/control-file.ts';
import { readControlData } from './control-file.ts';
import { withPrimaryClient, queryPrimaryHistory } from './primary-connection.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';

/**
 * How long a start waits for the primary to report its timeline history. Without an answer, the start continues without
 * that history.
 */
const maxPrimaryWaitMs = 3000;

/**
 * Returns the environment variable by which `cfha wal restore` gets the primary's timeline history. Empty if the
 * primary does not answer.
 */
export async function buildRestoreCommandEnvironment(context: ActionContext): Promise<Record<string, string>> {
  const where = { ...context, deadline: context.deadline - Math.max(0, timeLeftMs(context) - 2 * maxPrimaryWaitMs) };
  return readOrDefault(async () => {
    const other = await withPrimaryClient(where, (primary) => queryPrimaryHistory(where, primary));
    return 'answers' in other && !other.inRecovery
      ? { [primaryHistoryVariable]: formatTimelineSummary(other.answers) }
      : {};
  }, {});
}

type CheckedHistoryFile = { readonly path: string; readonly timeline: number; readonly why: string | undefined };

/**
 * Appends `.foreign` to the names of the newest timeline history files in pg_wal, if recovery cannot lead from this
 * node's data to their timelines. PostgreSQL does not start with such a file. Once restore_command has fetched the
 * file, it stays in pg_wal and would block every later start. Returns the names of the renamed files with the reasons,
 * as text; undefined if none was renamed.
 */
export async function renameForeignHistoryFiles(context: ActionContext): Promise<string | undefined> {
  const folder = join(context.call.parameters.pgdata, 'pg_wal');
  const newest = asServiceUser(context.user, () => listHistoryFiles(folder));
  if (newest.length === 0) return undefined;
  return readOrDefault(async () => {
    const positions = await readControlPositions(context);
    return asServiceUser(context.user, () => renameUnusableFiles(newest, folder, positions));
  }, undefined);
}

/**
 * Returns the names of the timeline history files, newest first. Returns none without standby.signal, because only a
 * standby follows a newer timeline.
 */
function listHistoryFiles(folder: string): readonly string[] {
  if (!exists(join(folder, '../standby.signal'))) return [];
  return listDirectory(folder)
    .filter((name) => /^[0-9A-F]{8}\.history$/.test(name))
    .toSorted()
    .toReversed();
}

/**
 * Renames the history files that are newer than the newest one that the server can use. `newest`: the names, newest
 * first.
 */
function renameUnusableFiles(
  newest: readonly string[],
  folder: string,
  positions: ControlPositions,
): string | undefined {
  const judged = newest.map((name) => checkHistoryFile(join(folder, name), parseInt(name, 16), positions));
  const followed = judged.findIndex(
    ({ why, timeline }) => why === undefined || timeline <= findNewestControlTimeline(positions),
  );
  const foreign = followed < 0 ? judged : judged.slice(0, followed);
  for (const { path } of foreign) renameFile(path, `${path}.foreign`);
  return foreign.length === 0
    ? undefined
    : foreign.map(({ path, why }) => `pg_wal/${basename(path)}: ${why ?? ''}`).join('; ');
}

const findNewestControlTimeline = ({ checkpoint, minRecovery }: ControlPositions): number =>
  Math.max(checkpoint.timeline, minRecovery?.timeline ?? 0);

function checkHistoryFile(path: string, timeline: number, positions: ControlPositions): CheckedHistoryFile {
  return {
    path,
    timeline,
    why: findTimelineMismatch({ timeline, ancestors: parseHistoryFile(readText(path) ?? '') }, positions),
  };
}

async function readControlPositions(context: ActionContext): Promise<ControlPositions> {
  const { checkpoint, timeline, minRecoveryEnd, minRecoveryTimeline } = await readControlData(context);
  const minRecovery = minRecoveryEnd === 0n ? undefined : { timeline: minRecoveryTimeline, at: minRecoveryEnd };
  return { checkpoint: { timeline, at: checkpoint }, minRecovery };
}

async function readOrDefault<T>(read: () => Promise<T>, otherwise: T): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof OperationalError) return otherwise;
    throw error;
  }
}
