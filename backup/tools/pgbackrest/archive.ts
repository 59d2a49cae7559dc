// Reads WAL from pgBackRest's repositories with `repo-ls` and `repo-get`. `archive-get` does not serve: it needs a data directory, and it
// delivers a damaged segment without comparing its checksum. Source: pgBackRest src/command/archive/get/.
import { createHash } from 'node:crypto';
import { basename, join } from 'node:path';
import type { Job } from '../../../lib/jobs/job.ts';
import { withTemporaryDirectory, writeScratchFile } from '../../work-directory.ts';
import type { ToolArchive } from '../external/archive.ts';
import { decompress } from '../external/compression.ts';
import { catchToolError, openToolProgram, ToolError } from '../external/program.ts';
import type { Pgbackrest } from './catalog.ts';
import type { Repository } from './info.ts';

/** One stored copy of a WAL file. `checksum`: the SHA-1 of a segment's content; history files have none. */
type Copy = { readonly name: string; readonly repository: number; readonly path: string; readonly checksum?: string };

const fileNamePattern = /^(?<name>[\dA-F]{8}\.history|[\dA-F]{24}(\.partial)?)(-(?<checksum>[\da-f]{40})(\.\w+)?)?$/;

/** Returns the WAL of some repositories as one archive. */
export function openArchive(
  job: Job,
  program: Pgbackrest,
  getRepositories: () => Promise<readonly Repository[]>,
): ToolArchive {
  let listed = new Map<string, Copy[]>();
  return {
    list: async () => {
      listed = Map.groupBy(await listCopies(program, await getRepositories()), ({ name }) => name);
      return [...listed.keys()];
    },
    read: async (name) => {
      const copies = listed.get(name) ?? (await listCopies(program, await getRepositories(), name));
      if (new Set(copies.map(({ checksum }) => checksum)).size > 1)
        throw new ToolError('pgBackRest has different files of that name. Do two primaries archive into the stanza?');
      const failures: string[] = [];
      for (const copy of copies) {
        const bytes = await catchToolError(readCopy(job, program, copy));
        if (!(bytes instanceof ToolError)) {
          for (const failure of failures)
            program.warn(`${name} comes from repo${copy.repository}, because of ${failure}`);
          return bytes;
        }
        failures.push(`repo${copy.repository}: ${bytes.message}`);
      }
      if (failures.length > 0) throw new ToolError(failures.join('; '));
      return undefined;
    },
  };
}

/** Returns the copies of all WAL files, or of the file `name`. A segment lies in a folder that is named after its first 16 digits. */
async function listCopies(program: Pgbackrest, repositories: readonly Repository[], name?: string): Promise<Copy[]> {
  const subfolder = name === undefined || name.endsWith('.history') ? '' : name.slice(0, 16);
  const selection = name === undefined ? '--recurse' : `--filter=^${name}`;
  const listings: Copy[][] = [];
  for (const { key, archiveIds } of repositories)
    for (const id of archiveIds) {
      const folder = join('archive', program.stanza, id, subfolder);
      const listing = await program.readBytes('repo-ls', `--repo=${key}`, selection, folder);
      const files = listing.toString().split('\n');
      listings.push(files.flatMap((file) => parseCopy(key, `${folder}/${file}`)));
    }
  return listings.flat().filter((copy) => copy.name === (name ?? copy.name));
}

function parseCopy(repository: number, path: string): Copy | [] {
  const { name, checksum } = fileNamePattern.exec(basename(path))?.groups ?? {};
  if (name === undefined) return [];
  if (name.endsWith('.history')) return { name, repository, path };
  return checksum === undefined ? [] : { name, repository, path, checksum };
}

/** `repo-get` decrypts a file, but does not decompress it. */
async function readCopy(job: Job, program: Pgbackrest, { repository, path, checksum }: Copy): Promise<Buffer> {
  const stored = await program.readBytes('repo-get', `--repo=${repository}`, path);
  const bytes = path.endsWith('.bz2') ? await decompressBzip2(job, stored) : decompress(stored);
  if (checksum !== undefined && createHash('sha1').update(bytes).digest('hex') !== checksum)
    throw new ToolError('the file is damaged (wrong checksum)');
  return bytes;
}

function decompressBzip2(job: Job, bytes: Buffer): Promise<Buffer> {
  return withTemporaryDirectory(async (folder) => {
    const file = join(folder, 'segment.bz2');
    await writeScratchFile(file, bytes);
    return openToolProgram(job, ['bzip2']).readBytes('--decompress', '--stdout', file);
  });
}
