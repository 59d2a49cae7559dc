// Reads and writes the state file (record) of the background job that rewinds or clones this node. The job is the
// action `start`, run in a systemd unit without Pacemaker's timeout. docs/decisions/0010. Only root can read the
// record, because it contains the resource's parameters. Like the unit, the record does not survive a reboot.
import { statSync } from 'node:fs';
import { exists, makeDirectory, readText, deleteFile, replaceFile } from '../../lib/host/files/disk.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import { isUnitActive, isUnitActiveArgv } from '../../lib/host/processes/systemd.ts';
import type { Environment } from '../invocation.ts';
import { translateCode, type Reason } from '../reasons.ts';
import type { RejoinJob } from '../snapshot.ts';

export const jobRecordFolder = '/run/cfpgsql';
const buildJobRecordPath = (resource: string): string => `${jobRecordFolder}/${resource}.json`;

export function buildRejoinUnitName(resource: string): string {
  return `cfpgsql-rejoin-${resource}`;
}

type RejoinJobRecord = { readonly environment: Environment; readonly failed?: Reason };

/**
 * Returns true if the job's state file exists. The file exists while the job runs and after its failure, so without the
 * file systemd need not be queried.
 */
export function hasRejoinJob(resource: string): boolean {
  return exists(buildJobRecordPath(resource));
}

export function writeRejoinJobRecord(resource: string, record: RejoinJobRecord): void {
  makeDirectory(jobRecordFolder, { uid: 0, gid: 0, mode: 0o700 });
  replaceFile(buildJobRecordPath(resource), JSON.stringify(record), { uid: 0, gid: 0, mode: 0o600 });
}

export function readRejoinJobRecord(resource: string): RejoinJobRecord | undefined {
  const text = readText(buildJobRecordPath(resource));
  return text === undefined ? undefined : (JSON.parse(text) as RejoinJobRecord);
}

export function removeRejoinJobRecord(resource: string): void {
  deleteFile(buildJobRecordPath(resource));
}

export async function readRejoinJobState(resource: string, exec: Exec): Promise<RejoinJob | undefined> {
  if (!hasRejoinJob(resource)) return undefined;
  if (isUnitActive(await exec({ argv: isUnitActiveArgv(buildRejoinUnitName(resource)), timeoutMs: 5000 })))
    return { state: 'runs' };
  // A job that has succeeded has removed its record.
  const record = readRejoinJobRecord(resource);
  if (record === undefined) return undefined;
  const because = describeJobFailure(resource, record.failed);
  return { state: 'failed', because, atMs: statSync(buildJobRecordPath(resource)).mtimeMs };
}

/** The job may have run an earlier release. The details of a retired code do not fit the message of its successor. */
export function describeJobFailure(resource: string, recorded: Reason | undefined): Reason {
  const step = 'the background job';
  if (recorded === undefined) {
    const message = `another process ended the job (journalctl -u ${buildRejoinUnitName(resource)})`;
    return { code: 'REJOIN_FAILED', step, message };
  }
  const { code, ...details } = recorded;
  if (translateCode(code) === code) return recorded;
  const words = Object.values(details).filter((detail) => typeof detail === 'string');
  return { code: 'REJOIN_FAILED', step, message: [translateCode(code), ...words].join(': ') };
}
