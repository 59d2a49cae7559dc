// The files that cfha writes for other programs than PostgreSQL.
import { corosyncCases } from './corosync.ts';
import { editCases } from './edits.ts';
import { readerCases } from './readers.ts';
import { umaskCase } from './umask.ts';

export const systemFileCases = [...readerCases, ...editCases, ...corosyncCases, umaskCase];
