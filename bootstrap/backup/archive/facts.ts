// Inspects a WAL archive or a repository as the service user. Their file server may hang, so only other programs, which
// have a time limit, touch them.
import * as z from 'zod';
import type { Argv, Exec } from '../../../lib/host/processes/exec.ts';
import { compressionNoteName } from '../../../meta/wal/archive.ts';
import { askProgram } from '../../../lib/host/processes/ask.ts';

const timeoutMs = 20_000;

export const archiveAnswerSchema = z.object({
  /** The content of cfha-archive.json. */
  identity: z.string().optional(),
  /** Undefined if the archive cannot be read. */
  compressedWal: z.enum(['present', 'absent']).optional(),
  hasBackup: z.boolean(),
});

/** Returns undefined if the archive has not answered in time. */
async function findMarks(exec: Exec, archive: string): Promise<{ hasNote: boolean; hasBackup: boolean } | undefined> {
  const [note, backups] = [`${archive}/${compressionNoteName}`, `${archive}/backups`];
  const names = ['(', '-name', compressionNoteName, '-o', '-name', 'backup.json', '-type', 'f', ')'];
  const { stdout, failure } = await exec({
    argv: ['find', '-L', note, backups, '-maxdepth', '2', ...names],
    timeoutMs,
  });
  if (failure !== undefined) return undefined;
  const paths = stdout.split('\n');
  const hasBackup = paths.some((path) => /^\/\d[^/]*\/backup\.json$/.test(path.slice(backups.length)));
  return { hasNote: paths.includes(note), hasBackup };
}

export async function hasBackupIn(exec: Exec, archive: string): Promise<boolean> {
  return (await findMarks(exec, archive))?.hasBackup === true;
}

export async function readArchive(exec: Exec, archive: string): Promise<z.infer<typeof archiveAnswerSchema>> {
  const [{ code, stdout }, marks] = await Promise.all([
    exec({ argv: ['head', '-c', '65536', `${archive}/cfha-archive.json`], timeoutMs }),
    findMarks(exec, archive),
  ]);
  const identity = code === 0 ? stdout : undefined;
  if (marks === undefined) return { identity, hasBackup: false };
  const withoutNote = identity === undefined ? undefined : 'absent';
  return { identity, compressedWal: marks.hasNote ? 'present' : withoutNote, hasBackup: marks.hasBackup };
}

export async function isWritableDirectory(exec: Exec, path: string): Promise<boolean> {
  return (await askProgram(exec, ['test', '-d', path, '-a', '-w', path], timeoutMs / 1000)) !== undefined;
}

/** Returns what `pgbackrest info` prints, with its errors. Ten years of daily backups fit. */
export async function askRepository(exec: Exec, argv: Argv): Promise<string> {
  const { stdout, stderr, failure } = await exec({ argv, timeoutMs, maxOutputChars: 4_194_304 });
  return failure === undefined || failure === 'timed out' ? stderr + stdout : `${argv[0]}: ${failure}`;
}
