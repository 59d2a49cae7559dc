// Defines the interface between `cfha backup` and a tool that stores backups. The code for the schedule, the recovery and the trial restore
// is the same for all tools.
import type { Backup } from '../../wal/archive-contents/backups.ts';
import type { Lineage } from '../rules/target.ts';

export type Damage = { readonly code: 'BACKUP_DAMAGED'; readonly says: string };

/** A tablespace of a backup. `location`: its directory on the server from which the backup was taken. */
export type BackupTablespace = { readonly oid: string; readonly location: string; readonly bytes?: number | undefined };

/** Returns the empty directory that must receive a tablespace. */
export type TablespacePlacer = (tablespace: BackupTablespace) => string;

export type BackupOrder = {
  /** The full backup on which an incremental backup can be based. */
  readonly parent: Backup | undefined;
  readonly lineage: Lineage;
  /** A sentence about a file that the server has lost. */
  readonly loss: string | undefined;
  /** Why the server may lack data. Then no backup may expire, because it may have the last copy. */
  readonly doubt: string | undefined;
};

/** The operations of pg_basebackup, pgBackRest or Barman. Each function throws if its work fails. */
export type BackupTool = {
  /** Returns the complete backups of the current database cluster, the oldest first. */
  readonly list: () => Promise<readonly Backup[]>;
  /** Takes a backup, and removes expired ones. */
  readonly take: (order: BackupOrder) => Promise<unknown>;
  /** Returns the steps of `take`, for `--plan`. Writes nothing. */
  readonly planTake: (order: BackupOrder) => Promise<readonly string[]>;
  /** Verifies the files of all backups, and returns the damage that it finds. `only`: the tool need not read other backups than these. */
  readonly checkBackups: (only?: readonly Backup[]) => Promise<readonly Damage[]>;
  /** Reads the WAL that was archived after a backup, and returns missing and damaged segments. */
  readonly checkWal: (backup: Backup, lineage: Lineage) => Promise<readonly Damage[]>;
  readonly listTablespaces: (backup: Backup) => Promise<readonly BackupTablespace[]>;
  /** Returns the server's settings at the time of a backup, if the tool has recorded them apart from the configuration files. */
  readonly readSettings?: (backup: Backup) => Readonly<Record<string, string>>;
  /**
   * Creates a data directory from a backup. Afterwards each link in pg_tblspc leads to the directory that `place` has returned. The data
   * directory has no tablespace_map, and its pg_wal is no link.
   */
  readonly fetch: (backup: Backup, directory: string, place: TablespacePlacer) => Promise<unknown>;
  /** Returns true if `fetch` puts this segment into pg_wal, verified up to the backup's end. */
  readonly hasOwnSegment?: (backup: Backup, name: string) => boolean;
  /**
   * Copies a file from the archive. Returns false only if the archive lacks the file. `lineage` decides between two archives that have
   * different timelines under one number.
   */
  readonly fetchWal: (name: string, path: string, lineage?: Lineage) => Promise<boolean>;
  /** Returns the sorted names of the archived segments and timeline history files. */
  readonly listWal: () => Promise<readonly string[]>;
};
