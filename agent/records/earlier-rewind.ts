// Moves the files that describe an unfinished rewind (its record) from tmpdir to the agent's state directory. Earlier
// versions of the agent stored these files in tmpdir, so the move lets an updated agent finish their rewind. tmpdir
// belongs to the service user. Root must not keep trusting a file that this user can change, so the agent reads the old
// record only once.
import { readFirstLine, readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { exists, deleteFile } from '../../lib/host/files/disk.ts';
import { asPathOwner } from '../../lib/host/files/as-owner.ts';
import { isReplicated } from '../invocation.ts';
import { readRejoinJobState } from './rejoin-job.ts';
import { buildPreservedWalPath } from '../look/rejoin-facts.ts';
import {
  isLegacyRewindMigrated,
  isPreservedWalName,
  markLegacyRewindMigrated,
  writePreservedWalRecord,
  writeStartedRewind,
} from './rewind.ts';
import type { PreservedWalRecord } from './rewind.ts';
import type { ActionContext } from '../context.ts';

/** Size limit of the record, which lists each diverged transaction. */
const maxRecordBytes = 16 * 1024 * 1024;

/**
 * Moves the rewind record from tmpdir to the agent's state directory at the first `start` action after an update of the
 * agent. Does nothing while the background job runs.
 */
export async function migrateLegacyRewindRecord(context: ActionContext): Promise<void> {
  const { call } = context;
  if (!isReplicated(call) || isLegacyRewindMigrated(call) || (await isRejoinRunning(context))) return;
  const file = `${call.parameters.tmpdir}/rejoin`;
  const name = asPathOwner(file, context.user, () => readFirstLine(file, 64));
  if (name !== undefined && isPreservedWalName(name)) copyLegacyRecord(name, context);
  markLegacyRewindMigrated(call);
  if (name !== undefined) asPathOwner(file, context.user, () => deleteFile(file));
}

/**
 * Returns true while another process runs the background job that rewinds or clones this node. That job may belong to
 * an earlier version of the agent, which still uses the old path.
 */
async function isRejoinRunning({ job, call, exec }: ActionContext): Promise<boolean> {
  return job !== true && (await readRejoinJobState(call.resource, exec))?.state === 'runs';
}

function copyLegacyRecord(name: string, context: ActionContext): void {
  const folder = buildPreservedWalPath(name, context);
  const record = asPathOwner(`${folder}/record.json`, context.user, () => readLegacyRecord(folder));
  if (record !== undefined) writePreservedWalRecord(context.call, name, record);
  writeStartedRewind(context.call, name);
}

function readLegacyRecord(folder: string): PreservedWalRecord | undefined {
  const text = readTextIfSmall(`${folder}/record.json`, maxRecordBytes) ?? '';
  const [, systemId] = /"systemId": "(\d{1,20})"/.exec(text) ?? [];
  const [, end] = /"end": "([0-9A-F]{1,8}\/[0-9A-F]{1,8})"/.exec(text) ?? [];
  return systemId === undefined || end === undefined ? undefined : { systemId, end, ...readRewindResultFiles(folder) };
}

function readRewindResultFiles(folder: string): Pick<PreservedWalRecord, 'rewound' | 'noRewind'> {
  const noRewind = readTextIfSmall(`${folder}/no-rewind`, 4096)?.trim();
  return {
    ...(exists(`${folder}/rewound`) ? { rewound: true } : {}),
    ...(noRewind === undefined ? {} : { noRewind }),
  };
}
