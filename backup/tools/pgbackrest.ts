// Takes and restores backups with pgBackRest. pgBackRest's own configuration sets the repository and the retention.
// https://pgbackrest.org/command.html
import * as z from 'zod';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { runProgram, tryProgram } from '../../lib/jobs/programs.ts';
import { parseJson } from '../../lib/json.ts';
import { lsnSchema, type Backup } from '../../wal/archive-contents/backups.ts';
import { findMissingSegments } from './archive-wal.ts';
import type { BackupTool } from './tool.ts';

const infoSchema = z.tuple([
  z.object({
    db: z.array(z.object({ id: z.number() })).min(1),
    archive: z.array(z.object({ id: z.string().regex(/^[\d.]+-\d+$/) })),
    backup: z.array(
      z.object({
        label: z.string().regex(/^\d[\w-]+$/),
        prior: z.string().nullable(),
        database: z.object({ id: z.number() }),
        archive: z.object({ stop: z.string().regex(/^[\dA-F]{24}$/) }),
        lsn: z.object({ stop: lsnSchema }),
        timestamp: z.object({ stop: z.number() }),
        info: z.object({ size: z.number() }),
      }),
    ),
  }),
]);

export function openPgbackrest(job: Job, stanza: string): BackupTool {
  const argv = (...words: readonly string[]): Argv => ['pgbackrest', `--stanza=${stanza}`, ...words];
  const listFiles = async () => {
    const { archive } = parseInfo(await runProgram(job, argv('info', '--output=json')), stanza);
    const folder = `archive/${stanza}/${archive.at(-1)?.id ?? ''}`;
    return (await runProgram(job, ['pgbackrest', 'repo-ls', '--recurse', folder])).split('\n');
  };
  const fetchWalArgv: BackupTool['fetchWalArgv'] = (name, path, directory) =>
    argv('archive-get', '--no-archive-async', `--pg1-path=${directory}`, name, path);
  return {
    list: async () => parseBackupList(await runProgram(job, argv('info', '--output=json')), stanza),
    take: (parent) =>
      runProgram(job, argv('backup', '--start-fast', `--type=${parent === undefined ? 'full' : 'diff'}`)),
    checkBackups: async () => {
      // `pgbackrest verify` exits with 0 even if it has found damage.
      const { code, stdout, stderr } = await tryProgram(
        job,
        argv('verify', '--output=text', '--log-level-console=warn'),
      );
      const says = `pgbackrest verify: ${`${stdout} ${stderr}`.replaceAll(/\s+/g, ' ').trim()}`;
      return code === 0 && !stdout.includes('status: error') ? [] : [{ code: 'BACKUP_DAMAGED', says }];
    },
    // `pgbackrest verify` does not report a gap in the WAL.
    checkWal: (backup, lineage) => findMissingSegments(job, { backup, lineage }, { listFiles, fetchWalArgv }),
    // The restore gets its own spool directory, because `pgbackrest restore` would empty that of the running server. `fetchWalArgv` passes
    // --no-archive-async, so `archive-get` does not use the running server's spool directory either.
    fetch: ({ id }, into) =>
      runProgram(
        job,
        argv(
          'restore',
          `--set=${id}`,
          `--pg1-path=${into}`,
          `--spool-path=${into}-spool`,
          '--no-delta',
          '--no-link-all',
          `--tablespace-map-all=${into}/tablespaces`,
        ),
      ),
    fetchWalArgv,
  };
}

function parseInfo(json: string, stanza: string): z.infer<typeof infoSchema>[0] {
  const [info] = infoSchema.safeParse(parseJson(json)).data ?? [];
  if (info === undefined)
    throw new OperationalError(
      `pgBackRest reports no stanza ${stanza}. On the primary, as postgres: pgbackrest --stanza=${stanza} stanza-create`,
    );
  return info;
}

function parseBackupList(json: string, stanza: string): readonly Backup[] {
  const info = parseInfo(json, stanza);
  return info.backup
    .filter(({ database }) => database.id === info.db.at(-1)?.id)
    .map(({ label, prior, archive, lsn, timestamp, info: { size } }) => ({
      ...{ id: label, parent: prior ?? undefined, bytes: size, end: lsn.stop },
      timeline: parseInt(archive.stop.slice(0, 8), 16),
      endedMs: (timestamp.stop + 1) * 1000, // plus 1 s, because pgBackRest rounds the time down
    }));
}
