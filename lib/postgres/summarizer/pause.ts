// Pauses and resumes the WAL summarizer of a local server. Needs no session, so it also works before a start and with
// allow_alter_system = off.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs, waitUntil } from '../../host/clock.ts';
import { asServiceUser } from '../../host/files/as-owner.ts';
import { editInPlace, listDirectory, readText, type EditedFile } from '../../host/files/disk.ts';
import type { User } from '../../host/identity.ts';
import { readProcessActivity } from '../../host/processes/activity.ts';
import {
  isAlive,
  readCommandLine,
  sendSignal,
  type Process,
  listChildren,
  readProcessState,
} from '../../host/processes/processes.ts';
import { formatErrorMessage } from '../../host/system-error.ts';
import { findChildByTitle, hasProcessTitle } from '../server/children.ts';
import { formatPauseLine, locatePauseLines, parsePause } from './pause-line.ts';
import { measureWalSpan, type PauseCause, type SummarizerFiles, type SummarizerStep } from './rule.ts';

export type DataDirectory = { readonly data: string; readonly user: User };

const locateAutoFile = (data: string): string => `${data}/postgresql.auto.conf`;

export function readSummarizerFiles({ data, user }: DataDirectory): SummarizerFiles {
  return asServiceUser(user, () => ({
    pause: parsePause(readText(locateAutoFile(data)) ?? ''),
    wal: measureWalSpan(listDirectory(`${data}/pg_wal`)),
  }));
}

/**
 * A stopped server tells neither its settings nor its minor version. The first look at the running server ends a
 * needless pause.
 */
export function listStepsBeforeStart(directory: DataDirectory): readonly SummarizerStep[] {
  const summaries = asServiceUser(directory.user, () => listDirectory(`${directory.data}/pg_wal/summaries`));
  if (summaries.length === 0) return [];
  const { pause, wal } = readSummarizerFiles(directory);
  return pause === undefined && wal?.hasEarlierTimeline === true ? [{ do: 'pause summarizer', cause: 'timeline' }] : [];
}

/**
 * Takes the step, and lets `reader`, usually the postmaster, reload. Returns why the file could not be changed; never
 * throws.
 */
export async function takeSummarizerStep(
  step: SummarizerStep,
  directory: DataDirectory,
  reader: Process | undefined,
): Promise<string | undefined> {
  try {
    if (step.do === 'pause summarizer') addPauseLine(step.cause, directory);
    else editAutoFile(directory, removePauseLines);
  } catch (error) {
    return `${locateAutoFile(directory.data)}: ${formatErrorMessage(error)}`;
  }
  if (reader === undefined) return undefined;
  if (step.do === 'pause summarizer') await loadPause(reader);
  else sendSignal(reader, 'SIGHUP');
  return undefined;
}

/** A promotion waits for the present command anyway. After this time it gives the archive up. */
const maxWaitMs = 5000;

/**
 * A process that reads nothing for this long, and runs no command, waits for a query. The promotion must end that
 * query.
 */
const maxIdleMs = 200;

/**
 * More than a look at the end of the WAL reads: either the configuration, or records, before each of which the process
 * takes its signals.
 */
const conclusiveBytes = 3 * 8192;

/**
 * Makes sure that the startup process has read the configuration again. It ignores a reload during a restore_command,
 * and if a promotion is requested meanwhile, it ends its recovery with the former settings (WaitForWALToBecomeAvailable
 * and ReadRecord in xlogrecovery.c). No view shows that process's settings. But it takes its signals between a read and
 * its next sleep.
 */
async function reloadStartupProcess(startup: Process): Promise<void> {
  const before = readProcessActivity(startup).readBytes;
  sendSignal(startup, 'SIGHUP');
  const beganMs = monotonicMs();
  for (let busyMs = beganMs; monotonicMs() < Math.min(beganMs + maxWaitMs, busyMs + maxIdleMs); await sleep(5)) {
    const bytes = readProcessActivity(startup).readBytes - before;
    const state = readProcessState(startup);
    if (bytes > conclusiveBytes || (bytes > 0 && state === 'S')) return;
    if (state === 'R' || listChildren(startup).length > 0) busyMs = monotonicMs();
  }
}

/** A startup process that has missed the pause would wait, at a promotion, for a summarizer that has exited. */
async function loadPause(reader: Process): Promise<void> {
  const startup = hasProcessTitle('startup', readCommandLine(reader)) ? reader : findChildByTitle('startup', reader);
  if (startup !== undefined) await reloadStartupProcess(startup);
  sendSignal(reader, 'SIGHUP');
  await awaitSummarizerExit(reader);
}

function addPauseLine(cause: PauseCause, directory: DataDirectory): void {
  const { pause, wal } = readSummarizerFiles(directory);
  if (pause !== undefined) return;
  editAutoFile(directory, ({ text, append }) =>
    append(`${text === '' || text.endsWith('\n') ? '' : '\n'}${formatPauseLine(cause, wal?.newest)}`),
  );
}

/** A line that others follow becomes a comment, which the next ALTER SYSTEM removes. */
function removePauseLines({ text, truncate, overwrite }: EditedFile): void {
  let size = text.length;
  for (const { start, end } of locatePauseLines(text))
    if (end === size) {
      truncate(start);
      size = start;
    } else overwrite(start, '#');
}

/** ALTER SYSTEM replaces the file, and no edit may undo that. */
function editAutoFile({ data, user }: DataDirectory, edit: (file: EditedFile) => void): void {
  asServiceUser(user, () => editInPlace(locateAutoFile(data), edit));
}

const maxExitWaitSeconds = 0.2;

/** A promotion renames the last segment, and a summarizer that then opens it logs an error. */
async function awaitSummarizerExit(postmaster: Process): Promise<void> {
  const summarizer = findChildByTitle('summarizer', postmaster);
  if (summarizer !== undefined) await waitUntil(() => !isAlive(summarizer), maxExitWaitSeconds, 2);
}
