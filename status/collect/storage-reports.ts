// What a node's storage guard tells all nodes, in a private attribute. The attribute is not that of the watcher's
// measurements, because the watcher itself reads the data disk, and may hang with it.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import type { Argv, Exec } from '../../lib/host/processes/exec.ts';
import { storageStates } from '../../lib/host/storage/storage-condition.ts';
import { publishPrivatelyArgv, readPrivateAttribute } from '../../lib/pacemaker/private-attributes.ts';
import type { StorageReport, StorageReports } from '../judge/cluster/storage-rules.ts';

const name = 'cfha-storage';

/**
 * Returns the value of the attribute. The value has no character that attrd_updater would escape. Later versions may
 * append fields.
 */
export function formatReport({
  state,
  seconds,
  limitSeconds,
  primaryWalSeconds,
  detail,
  missingBytes = 0,
}: StorageReport): string {
  const escaped = new URLSearchParams([['', detail]]).toString().slice(1).replaceAll('%2F', '/');
  return [state, seconds, limitSeconds, primaryWalSeconds, escaped, missingBytes].join();
}

const parseBytes = (text: string): number | 'unknown' => (text === 'unknown' ? text : Number(text));

function parseReport(value: string): StorageReport | undefined {
  const [, word, seconds, limit, wal, escaped = '', missing = '0'] =
    /^(\w+),(\d+),(\d+),(\d+),([^,]*)(?:,(\d+|unknown))?/.exec(value) ?? [];
  const state = storageStates.find((one) => one === word);
  const detail = cleanLine(new URLSearchParams(`=${escaped}`).get('') ?? '', 300);
  return (
    state && {
      state,
      seconds: Number(seconds),
      limitSeconds: Number(limit),
      primaryWalSeconds: Number(wal),
      detail,
      missingBytes: parseBytes(missing),
    }
  );
}

export function publishReportArgv(value = 'withdrawn'): Argv {
  return publishPrivatelyArgv(name, value);
}

/** Returns the reports of all nodes; none if Pacemaker does not answer. */
export function readStorageReports(exec: Exec, timeoutMs = 5000): Promise<StorageReports> {
  return readPrivateAttribute(exec, { name, timeoutMs, parse: parseReport });
}
