// Takes and restores backups with Barman, which runs on the nodes. Barman's own configuration sets the directory and the retention.
// https://docs.pgbarman.org/
import { readdir } from 'node:fs/promises';
import * as z from 'zod';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { formatLastOutputLines, runProgram, tryProgram } from '../../lib/jobs/programs.ts';
import { parseJson } from '../../lib/json.ts';
import { lsnSchema, type Backup } from '../../wal/archive-contents/backups.ts';
import { findMissingSegments } from './archive-wal.ts';
import type { BackupTool, Damage } from './tool.ts';

const listSchema = z.array(z.object({ backup_id: z.string().regex(/^\d{8}T\d{6}$/), status: z.string() }));
const backupSchema = z.object({
  base_backup_information: z.object({
    timeline: z.number(),
    end_lsn: lsnSchema,
    end_time: z.string().transform(Date.parse).pipe(z.number()),
    disk_usage_bytes: z.number(),
  }),
  // A backup with tablespaces is rejected, because Barman would restore a tablespace into the directory that the running server uses.
  tablespaces: z.array(z.unknown()).max(0),
});

export function openBarman(job: Job, server: string): BackupTool {
  const run = (...words: readonly string[]) => runProgram(job, ['barman', ...words]);
  const query = async <T>(schema: z.ZodType<T>, command: string, ...words: readonly string[]): Promise<T> => {
    const json = parseJson(await runProgram(job, ['barman', '--format=json', command, server, ...words]));
    const answer = z.object({ [server]: schema }).safeParse(json).data?.[server];
    if (answer === undefined)
      throw new OperationalError(
        `barman ${command} ${server} printed an unknown format, or a backup with tablespaces, which cfha does not support`,
      );
    return answer;
  };
  const listIds = async () =>
    (await query(listSchema, 'list-backups'))
      .filter(({ status }) => status === 'DONE')
      .map(({ backup_id: id }) => id)
      .sort();
  const listFiles = async () => {
    const { wals_directory: directory } = await query(z.object({ wals_directory: z.string() }), 'show-servers');
    return readdir(directory, { recursive: true });
  };
  const fetchWalArgv: BackupTool['fetchWalArgv'] = (name, path) => [
    'sh',
    '-c',
    'barman get-wal "$0" "$1" >"$2"',
    server,
    name,
    path,
  ];
  return {
    list: async () => {
      // `barman get-wal` finds a WAL file only after `barman archive-wal` has moved the file out of the directory `incoming`.
      await run('archive-wal', server);
      const backups: Backup[] = [];
      for (const id of await listIds()) {
        const found = (await query(backupSchema, 'show-backup', id)).base_backup_information;
        backups.push({
          id,
          timeline: found.timeline,
          end: found.end_lsn,
          endedMs: found.end_time + 1,
          bytes: found.disk_usage_bytes,
        });
      }
      return backups;
    },
    take: () => run('backup', '--immediate-checkpoint', '--wait', '--wait-timeout=3600', server),
    checkBackups: async () => {
      const damage: Damage[] = [];
      for (const id of await listIds()) {
        const result = await tryProgram(job, ['barman', 'verify-backup', server, id]);
        if (result.code !== 0)
          damage.push({
            code: 'BACKUP_DAMAGED',
            says: `the backup ${id} is damaged: ${formatLastOutputLines(result)}`,
          });
      }
      return damage;
    },
    checkWal: (backup, lineage) => findMissingSegments(job, { backup, lineage }, { listFiles, fetchWalArgv }),
    fetch: ({ id }, into) => run('recover', '--get-wal', server, id, into),
    fetchWalArgv,
  };
}
