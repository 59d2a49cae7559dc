// Reads the history of a timeline from a store alone. PostgreSQL archives a history file only at the promotion, so a
// store that was added later lacks it. The file also has no checksum.
import { join } from 'node:path';
import { readText } from '../../lib/host/files/disk.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import {
  buildHistoryFileName,
  parseFollowedHistory,
  type EarlierTimeline,
} from '../../lib/postgres/wal/timeline-history.ts';
import { isOwnTimeline, parseAncestors } from '../wal/archive-contents/lineage.ts';
import { listUsableBackups, type Lineage, type StoreBackup } from '../rules/target.ts';
import { catchToolError, ToolError } from '../tools/external/program.ts';
import type { BackupTool } from '../tools/tool.ts';
import { findPromotion } from '../wal-survey.ts';
import { withTemporaryDirectory } from '../work-directory.ts';

type History = { readonly text: string; readonly ancestors: readonly EarlierTimeline[] };

type ArchivedHistory =
  ({ readonly state: 'valid' } & History) | { readonly state: 'missing' | 'damaged'; readonly says: string };

/** Returns undefined for an empty, cut or garbled file. */
function parseHistory(text: string, timeline: number): History | undefined {
  const ancestors = text.endsWith('\n') ? parseAncestors(text) : undefined;
  return ancestors && (ancestors.at(-1)?.timeline ?? timeline) < timeline ? { text, ancestors } : undefined;
}

/** Returns the history in the pg_wal of a data directory; undefined without a valid file. */
export const readLocalHistory = (data: string, timeline: number): History | undefined =>
  parseHistory(readText(join(data, 'pg_wal', buildHistoryFileName(timeline))) ?? '', timeline);

/** `lineage`: as for `BackupTool.fetchWal`. */
export function readArchivedHistory(tool: BackupTool, timeline: number, lineage?: Lineage): Promise<ArchivedHistory> {
  const name = buildHistoryFileName(timeline);
  return withTemporaryDirectory(async (folder) => {
    const fetched = await catchToolError(tool.fetchWal(name, join(folder, name), lineage));
    if (fetched instanceof ToolError) return { state: 'damaged', says: fetched.message };
    if (!fetched) return { state: 'missing', says: `${tool.label} lacks ${name}` };
    const history = parseHistory(readText(join(folder, name)) ?? '', timeline);
    return history
      ? { state: 'valid', ...history }
      : { state: 'damaged', says: `${name} in ${tool.label} is damaged: it is no timeline history` };
  });
}

/**
 * Returns as much of a timeline's history as the store shows. Without a valid file, the WAL record of the promotion
 * names the parent. If the store lacks that record too, the history is empty: no earlier backup could reach the
 * timeline anyway.
 */
export async function recoverHistory(job: Job, tool: BackupTool, timeline: number): Promise<History> {
  const empty = { text: '', ancestors: [] };
  if (timeline === 1) return empty;
  const archived = await readArchivedHistory(tool, timeline);
  if (archived.state === 'valid') return archived;
  const parent = await findPromotion(job, tool, timeline);
  if (parent === undefined) return empty;
  const earlier = await recoverHistory(job, tool, parent.timeline);
  const text = `${earlier.text}${parent.timeline}\t${formatLsn(parent.until)}\tfound in the WAL\n`;
  return { text, ancestors: parseFollowedHistory(text) };
}

export type HistoryFault = {
  readonly timeline: number;
  /** `foreign`: the file is valid, but is not that of this node's server. */
  readonly state: 'missing' | 'damaged' | 'foreign';
  readonly says: string;
};

type Store = { readonly tool: BackupTool; readonly backups: readonly StoreBackup[]; readonly lineage: Lineage };

/**
 * Examines the history files of the store's timeline, and of the others that a restore can enter. pgBackRest expires
 * those of earlier timelines. `data`: the data directory of a server that follows the primary, if this node has one.
 */
export async function listHistoryFaults(store: Store, data: string | undefined): Promise<readonly HistoryFault[]> {
  const { tool, lineage } = store;
  const oldest = listUsableBackups(store)[0] ?? lineage;
  const entered = lineage.ancestors.filter(({ timeline }) => timeline > oldest.timeline);
  const faults: HistoryFault[] = [];
  for (const { timeline } of [...entered, lineage].filter((one) => one.timeline > 1)) {
    const archived = await readArchivedHistory(tool, timeline, lineage);
    const own = data === undefined ? undefined : readLocalHistory(data, timeline);
    const says = `${buildHistoryFileName(timeline)} in ${tool.label} differs from this server’s`;
    if (archived.state !== 'valid') faults.push({ timeline, ...archived });
    else if (own && !isOwnTimeline({ ...own, timeline }, { ...archived, timeline }))
      faults.push({ timeline, state: 'foreign', says });
  }
  return faults;
}
