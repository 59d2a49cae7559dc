// Records which resource uses a tmpdir, because two resources in one directory would overwrite each other's locks,
// settings and rewinds. The record is in the agent's state directory, which belongs to root. Until that record exists,
// the agent uses the record that an earlier version of the agent wrote to tmpdir.
import { join, resolve } from 'node:path';
import { readFirstLine } from '../../lib/host/files/bounded-read.ts';
import { createFile, makeDirectory, realPath, deleteFile } from '../../lib/host/files/disk.ts';
import type { User } from '../../lib/host/identity.ts';
import { asPathOwner } from '../../lib/host/files/as-owner.ts';
import type { AgentCall } from '../invocation.ts';

type TmpdirContext = { readonly call: AgentCall; readonly user: User };

/** The name of the resource that uses a tmpdir, and the path of the record. */
export type TmpdirOwner = { readonly owner: string; readonly file: string };

const maxOwnerRecordBytes = 256;

function resolveTmpdir({ call, user }: TmpdirContext): string {
  const { tmpdir } = call.parameters;
  return asPathOwner(tmpdir, user, () => realPath(resolve(tmpdir)));
}

const buildTmpdirRecordPath = (context: TmpdirContext): string =>
  join(context.call.stateFolder, 'tmpdir', encodeURIComponent(resolveTmpdir(context)));

function readLegacyOwnerRecord({ call, user }: TmpdirContext): TmpdirOwner | undefined {
  const file = `${call.parameters.tmpdir}/cfpgsql.resource`;
  const owner = asPathOwner(file, user, () => readFirstLine(file, maxOwnerRecordBytes));
  return owner === undefined || owner === '' ? undefined : { owner, file };
}

function readRecordedOwner(context: TmpdirContext): TmpdirOwner | undefined {
  const file = buildTmpdirRecordPath(context);
  const owner = readFirstLine(file, maxOwnerRecordBytes);
  return owner === undefined || owner === '' ? readLegacyOwnerRecord(context) : { owner, file };
}

/** Returns the record if another resource uses this tmpdir; undefined if none does, or if rep_mode needs no tmpdir. */
export function findOtherTmpdirOwner(context: TmpdirContext): TmpdirOwner | undefined {
  const found = context.call.parameters.rep_mode === 'none' ? undefined : readRecordedOwner(context);
  return found === undefined || found.owner === context.call.resource
    ? undefined
    : { ...found, owner: found.owner.replace(/[^\w.:-]/g, '?') };
}

/** Records that this resource uses its tmpdir. Throws if another resource has been recorded meanwhile. */
export function recordTmpdirOwner(context: TmpdirContext): void {
  const { resource, stateFolder, parameters } = context.call;
  const root = { uid: 0, gid: 0 };
  for (const folder of [stateFolder, join(stateFolder, 'tmpdir')]) makeDirectory(folder, { ...root, mode: 0o700 });
  const isCreated = createFile(buildTmpdirRecordPath(context), `${resource}\n`, { ...root, mode: 0o600 });
  const other = findOtherTmpdirOwner(context);
  if (other !== undefined) throw new Error(`${parameters.tmpdir} is in use by resource ${other.owner}`);
  const earlier = `${parameters.tmpdir}/cfpgsql.resource`;
  if (isCreated) asPathOwner(earlier, context.user, () => deleteFile(earlier));
}
