// Defines the interface between `cfha backup` and a tool that stores backups. The code for the schedule, the recovery and the trial restore
// is the same for all tools.
import type { Argv } from '../../lib/host/processes/exec.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import type { Lineage } from '../rules/target.ts';

export type Damage = { readonly code: 'BACKUP_DAMAGED'; readonly says: string };

/** The operations of pg_basebackup, pgBackRest or Barman. Each function throws if its work fails. */
export type BackupTool = {
  /** Returns the complete backups of the current database cluster, the oldest first. */
  readonly list: () => Promise<readonly Backup[]>;
  /** Takes a backup, and removes expired ones. `parent`: the full backup on which an incremental backup can be based. */
  readonly take: (parent: Backup | undefined, lineage: Lineage) => Promise<unknown>;
  /** Verifies the files of all backups, and returns the damage that it finds. */
  readonly checkBackups: () => Promise<readonly Damage[]>;
  /**
   * Checks the WAL that was archived after a backup. Every tool finds missing segments; in cfha's own archive, damaged ones are found too.
   */
  readonly checkWal: (backup: Backup, lineage: Lineage) => Promise<readonly Damage[]>;
  /** Creates a data directory from a backup. */
  readonly fetch: (backup: Backup, directory: string) => Promise<unknown>;
  /**
   * Returns the command that copies a file from the archive. Exit code 1: the archive lacks the file. `directory`: the data directory that
   * is being restored.
   */
  readonly fetchWalArgv: (name: string, path: string, directory: string) => Argv;
};
