// cfha status --record: writes the status of the region to a file every few seconds, for the health endpoint.
import { monotonicMs } from '../../lib/host/clock.ts';
import { readText, replaceFile } from '../../lib/host/files/disk.ts';
import { UnreadableAnswer, type Exec } from '../../lib/host/processes/exec.ts';
import { waitForStopSignal } from '../../lib/host/processes/signals.ts';
import { spawnExec } from '../../lib/host/processes/spawn.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { readLocalName } from '../../lib/pacemaker/attributes.ts';
import { readCorosyncConf } from '../../lib/pacemaker/corosync-conf.ts';
import { formatStatusRecord, statusRecordFile, type StatusRecord } from '../../lib/pacemaker/status-record.ts';
import { readRegion } from '../command-run.ts';
import { collectStatusFacts } from '../status.ts';
import { buildRegionRecord } from './region-record.ts';

const corosyncConfFile = '/etc/corosync/corosync.conf';

/** The time between two records. A monitor, which updates most of what they contain, runs every three seconds. */
const intervalMs = 5000;

/** Replaces the record until a signal ends the process. Exit code 0: ended by a signal; 1: the file cannot be written. */
export async function recordStatusCommand(resource: string | undefined, { out, err }: Output): Promise<0 | 1> {
  const exec = spawnExec();
  const stopped = waitForStopSignal().then(() => 'stopped' as const);
  let problem = '';
  out(`cfha status: writing the status of the region to ${statusRecordFile} every ${intervalMs / 1000} s\n`);
  for (;;) {
    const record = await readStatus(resource, exec);
    try {
      replaceFile(statusRecordFile, formatStatusRecord(record), { uid: 0, gid: 0, mode: 0o644 });
    } catch (error) {
      err(`cfha status: cannot write ${statusRecordFile}: ${String(error)}; run as root: cfha serve --install\n`);
      return 1;
    }
    const news = 'problem' in record ? record.problem : '';
    if (news !== problem) err(`cfha status: ${news === '' ? 'the cluster answers again' : news}\n`);
    problem = news;
    if ((await Promise.race([stopped, sleep(intervalMs)])) === 'stopped') return 0;
  }
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Returns the record as of now. */
async function readStatus(resource: string | undefined, exec: Exec): Promise<StatusRecord> {
  const at = monotonicMs();
  try {
    const view = await readRegion(exec, resource);
    const [facts, node] = await Promise.all([collectStatusFacts(view, exec), readLocalName(exec)]);
    const text = readText(corosyncConfFile);
    const corosync = text === undefined ? undefined : readCorosyncConf(text);
    return { at, region: buildRegionRecord(view, facts, { node, corosync }) };
  } catch (error) {
    if (!(error instanceof UnreadableAnswer)) throw error;
    return { at, problem: error.message };
  }
}
