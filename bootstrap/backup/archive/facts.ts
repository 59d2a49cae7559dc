// Inspects a WAL archive or a repository as the service user. Their file server may hang, so only other programs, which
// have a time limit, touch them.
import * as z from 'zod';
import type { Argv, Exec } from '../../../lib/host/processes/exec.ts';
import { askProgram } from '../../../lib/host/processes/ask.ts';

const timeoutMs = 20_000;

export const archiveAnswerSchema = z.object({
  /** The content of cfha-archive.json. */
  identity: z.string().optional(),
  hasBackup: z.boolean(),
});

/** Returns false also if the archive has not answered in time. */
export async function hasBackupIn(exec: Exec, archive: string): Promise<boolean> {
  const backups = `${archive}/backups`;
  const { stdout, failure } = await exec({
    argv: ['find', '-L', backups, '-maxdepth', '2', '-name', 'backup.json', '-type', 'f'],
    timeoutMs,
  });
  if (failure !== undefined) return false;
  return stdout.split('\n').some((path) => /^\/\d[^/]*\/backup\.json$/.test(path.slice(backups.length)));
}

export async function readArchive(exec: Exec, archive: string): Promise<z.infer<typeof archiveAnswerSchema>> {
  const [{ code, stdout }, hasBackup] = await Promise.all([
    exec({ argv: ['head', '-c', '65536', `${archive}/cfha-archive.json`], timeoutMs }),
    hasBackupIn(exec, archive),
  ]);
  return { identity: code === 0 ? stdout : undefined, hasBackup };
}

export async function isWritableDirectory(exec: Exec, path: string): Promise<boolean> {
  return (await askProgram(exec, ['test', '-d', path, '-a', '-w', path], timeoutMs / 1000)) !== undefined;
}

/** Returns what `pgbackrest info` prints, with its errors. Ten years of daily backups fit. */
export async function askRepository(exec: Exec, argv: Argv): Promise<string> {
  const { stdout, stderr, failure } = await exec({ argv, timeoutMs, maxOutputChars: 4_194_304 });
  return failure === undefined || failure === 'timed out' ? stderr + stdout : `${argv[0]}: ${failure}`;
}

/** The content of cfha-archive.json, which identifies a WAL archive. */
export type ArchiveIdentity = { readonly systemId: string; readonly id: string };

export function parseArchiveIdentity(json: string | undefined): ArchiveIdentity | undefined {
  const [, systemId, id] = /^\{"systemId":"(\d+)","id":"(\w+)"\}\n$/.exec(json ?? '') ?? [];
  return systemId === undefined || id === undefined ? undefined : { systemId, id };
}
