// Delivers events (notifications about failovers and problems) to the command or the URL in `monitoring.events` of the
// region file. Events arrive at least once, and in their order. An event stays in a file until its receiver has
// accepted it, so it survives a fencing of this node.
import * as z from 'zod';
import { describeProgramExit } from '../../../agent/act/outcome.ts';
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import { deleteFile } from '../../../lib/host/files/disk.ts';
import { readJsonSettings } from '../../../lib/host/files/json-settings.ts';
import { readSmallFile } from '../../../lib/host/files/transfer.ts';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { sendRequest, type ClientTls } from '../../../lib/host/network/http.ts';
import { requireCa } from '../../../lib/host/network/named-ca.ts';
import { OperationalError, type Exec } from '../../../lib/host/processes/exec.ts';
import { runInOwnUnitArgv } from '../../../lib/host/processes/systemd.ts';
import { limits } from '../../../lib/limits.ts';
import { monitoringFile, regionOutbox } from '../../../lib/pacemaker/status-record.ts';
import { findEvents, type EventFacts, type EventMemory, type RegionEvent } from './events.ts';
import { readJsonFile, writeJsonIfChanged } from '../../../lib/host/files/json-files.ts';
import { isRootControlledFile } from '../../../lib/host/files/as-owner.ts';

const deliveryTimeoutSeconds = 30;
/** The retry delay starts at `firstRetryDelayMs`, and doubles after each failed delivery up to `maxRetryDelayMs`. */
const firstRetryDelayMs = 5000;
const maxRetryDelayMs = 600_000;

const receiverSchema = z.object({ command: z.string(), url: z.string(), ca: z.string() }).partial();
const monitoringSchema = z.object({ events: receiverSchema.optional() });

type Receiver = z.infer<typeof receiverSchema>;
type SavedOutbox = { readonly memory: EventMemory; readonly waiting: readonly RegionEvent[] };

export type Outbox = {
  /** Finds, logs and saves the new events. `region`: the name of the region. */
  readonly collect: (facts: EventFacts, region: string) => void;
  /** Sends the waiting events. Throws `OperationalError` at the first event that the receiver does not accept. */
  readonly deliver: () => Promise<void>;
};

/** cfha 1.3.0 and before have saved some problems with their answer only in the sentence. */
export function migrateOutbox({ memory, waiting }: SavedOutbox): SavedOutbox {
  const problems = Object.entries(memory.problems).map(([key, problem]) => {
    const answer = problem.answer ?? /^(no|reads only|not yet|unsure|unknown): /.exec(problem.says)?.[1];
    return [key, { ...problem, answer }] as const;
  });
  return { memory: { ...memory, problems: Object.fromEntries(problems) }, waiting };
}

export function openOutbox(exec: Exec, log: (line: string) => void, { file, failureFile } = regionOutbox): Outbox {
  const first: SavedOutbox = { memory: { sinceMs: timeOfDayMs(), sent: [], problems: {} }, waiting: [] };
  let saved = migrateOutbox({ ...first, ...(readJsonFile(file) as Partial<SavedOutbox> | undefined) });
  const retry = { atMs: 0, delayMs: firstRetryDelayMs };
  const sendWaiting = async (): Promise<void> => {
    const receiver = readJsonSettings(monitoringFile, monitoringSchema)?.events ?? {};
    for (const event of saved.waiting) {
      await sendEvent(`${JSON.stringify(event)}\n`, receiver, exec);
      saved = { ...saved, waiting: saved.waiting.filter((one) => one !== event) };
    }
  };
  return {
    collect: (facts, region) => {
      const { events, memory } = findEvents(saved.memory, facts);
      const named = events.map((event) => ({
        ...event,
        region,
        reported_by: facts.node,
        text: cleanLine(`${region}: ${event.text}`, 1000),
      }));
      for (const { code, text } of named) log(`[${code}] ${text}\n`);
      saved = { memory, waiting: [...saved.waiting, ...named].slice(-limits.waitingEvents.max) };
      writeJsonIfChanged(file, saved);
    },
    deliver: async () => {
      if (monotonicMs() < retry.atMs) return;
      try {
        await sendWaiting();
        retry.delayMs = firstRetryDelayMs;
        deleteFile(failureFile);
      } catch (error) {
        retry.atMs = monotonicMs() + retry.delayMs;
        retry.delayMs = Math.min(2 * retry.delayMs, maxRetryDelayMs);
        writeJsonIfChanged(failureFile, true, 0o644);
        throw error;
      }
    },
  };
}

function readReceiverTls(url: string, ca: string | undefined): ClientTls {
  if (ca === undefined || !url.startsWith('https:')) return {};
  return { ca: requireCa(`${ca} (monitoring.events.ca)`, readSmallFile(ca)) };
}

/** Throws `OperationalError` unless the receiver has accepted the event. */
export async function sendEvent(json: string, { command, url, ca }: Receiver, exec: Exec): Promise<void> {
  if (url !== undefined) {
    const answer = await sendRequest(url, {
      json,
      timeoutMs: deliveryTimeoutSeconds * 1000,
      tls: readReceiverTls(url, ca),
    });
    if ('problem' in answer)
      throw new OperationalError(
        `events stay queued, because the request to monitoring.events.url failed: ${answer.problem}`,
      );
  }
  if (command === undefined) return;
  if (!isRootControlledFile(command))
    throw new OperationalError(
      `events stay queued: ${command} is missing, or users other than root can change it. Install it below /usr/local/sbin`,
    );
  const result = await exec({
    argv: runInOwnUnitArgv([command], deliveryTimeoutSeconds),
    input: json,
    timeoutMs: (deliveryTimeoutSeconds + 10) * 1000,
  });
  if (result.code !== 0)
    throw new OperationalError(`events stay queued, because ${command} failed: ${describeProgramExit(result)}`);
}
