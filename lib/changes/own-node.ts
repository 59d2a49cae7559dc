// Reads the record and the running changes of this node, without starting a program.
import { statSync } from 'node:fs';
import { readOrUndefined, readTextIfSmall } from '../host/files/bounded-read.ts';
import { exists, listDirectory, readText } from '../host/files/disk.ts';
import { parseJson } from '../json.ts';
import type { RecordItem } from './entry.ts';
import { workFolder } from './holder.ts';
import { maxItemBytes, parseItems } from './record.ts';
import { recordFolder } from './marks.ts';
import { workSchema, type Work } from './work.ts';

export function readOwnItems(folder = recordFolder): readonly RecordItem[] {
  return listDirectory(folder)
    .filter((name) => name.endsWith('.json'))
    .flatMap((name) => parseItems(readTextIfSmall(`${folder}/${name}`, maxItemBytes) ?? ''));
}

/** Returns a value that changes with each write of the record. */
export const readRecordStamp = (folder = recordFolder): number | undefined =>
  readOrUndefined(() => statSync(folder, { throwIfNoEntry: false }))?.ctimeMs;

/** Returns what each holder shows. The file of one that was killed stays, but no process has its id. */
function readHolders(folder: string): readonly string[] {
  return (exists(folder) ? listDirectory(folder) : []).flatMap((id) => {
    const [pid, text = ''] = (readText(`${folder}/${id}`) ?? '').split('\n');
    return readText(`/proc/${Number(pid)}/cmdline`)?.includes(id) === true ? [text] : [];
  });
}

export function listOwnWork(folder = workFolder): readonly Work[] {
  return readHolders(folder).flatMap((text) => workSchema.safeParse(parseJson(text)).data ?? []);
}
