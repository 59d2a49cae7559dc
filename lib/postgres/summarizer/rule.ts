// Decides when the WAL summarizer (summarize_wal, PostgreSQL 17 and later) is paused, and when it resumes. The
// summarizer serves only incremental backups, but a promotion waits for it, and a stuck one retains all WAL.
// docs/decisions/0071. Pure.
import { readList, type Row } from '../client/row.ts';
import { parseWalName } from '../wal/wal-names.ts';

export type SummarizerStatus = {
  /** `failing`: the summarizer has raised an error, and waits for its next attempt. */
  readonly state: 'off' | 'on' | 'failing';
  /** The setting server_version_num. */
  readonly version: number;
};

/** The column that `readSummarizerStatus` reads. Only a role with pg_monitor sees the state `failing`. */
export const summarizerColumn = `case when current_setting('summarize_wal', true) is not null then
 json_build_array(current_setting('server_version_num')::int, case when current_setting('summarize_wal', true) = 'off' then 'off'
 when exists (select from pg_stat_get_activity(null) where wait_event = 'WalSummarizerError') then 'failing' else 'on' end)::text end as summarizer`;

export function readSummarizerStatus(row: Row): { readonly summarizer?: SummarizerStatus } {
  if ((row['summarizer'] ?? null) === null) return {};
  const [version, state] = readList(row, 'summarizer');
  return { summarizer: { version: Number(version), state: state === 'off' || state === 'failing' ? state : 'on' } };
}

export const pauseCauses = {
  promotion: 'a promotion would wait for it',
  timeline: 'it can get stuck on an earlier timeline in pg_wal',
  failure: 'it has failed',
} as const;

export type PauseCause = keyof typeof pauseCauses;

export type SummarizerFiles = {
  /**
   * Undefined without a pause. `through`: the pause lasts until this segment has left pg_wal; it is a `place` of
   * `WalName`.
   */
  readonly pause: { readonly through: string | undefined } | undefined;
  /** Undefined if pg_wal shows no segment. */
  readonly wal: WalSpan | undefined;
};

/** `oldest` and `newest` are a `place` of `WalName`. */
type WalSpan = { readonly oldest: string; readonly newest: string; readonly hasEarlierTimeline: boolean };

export function measureWalSpan(names: readonly string[]): WalSpan | undefined {
  const files = names.flatMap((name) => parseWalName(name) ?? []);
  const segments = files.flatMap((file) => (file.kind === 'segment' ? [file] : []));
  const places = segments.map(({ place }) => place).toSorted();
  const oldest = places.at(0);
  const newest = places.at(-1);
  if (oldest === undefined || newest === undefined) return undefined;
  const latest = files.reduce((most, { timeline }) => Math.max(most, timeline), 0);
  return { oldest, newest, hasEarlierTimeline: segments.some(({ timeline }) => timeline < latest) };
}

export type SummarizerStep =
  { readonly do: 'pause summarizer'; readonly cause: PauseCause } | { readonly do: 'resume summarizer' };

/**
 * After each start and each error, the summarizer reads all timelines in pg_wal again (GetOldestUnsummarizedLSN in
 * walsummarizer.c). The last segment of a timeline is often missing, or named `.partial`. Only since 17.11 and 18.6
 * does the summarizer then read the next timeline's copy (summarizer_wal_segment_open).
 */
const followsTimelines = (version: number): boolean => version >= (version < 180_000 ? 170_011 : 180_005);

const mayGetStuck = (version: number, wal: WalSpan): boolean => wal.hasEarlierTimeline && !followsTimelines(version);

/**
 * Returns the step for a server that is not being promoted. A pause that has had no effect is repeated only while the
 * summarizer fails.
 */
export function decideSummarizerStep(
  { state, version }: SummarizerStatus,
  { pause, wal }: SummarizerFiles,
): SummarizerStep | undefined {
  if (wal === undefined) return undefined;
  const mayStick = mayGetStuck(version, wal);
  if (state === 'failing') return { do: 'pause summarizer', cause: mayStick ? 'timeline' : 'failure' };
  if (pause === undefined)
    return state === 'on' && mayStick ? { do: 'pause summarizer', cause: 'timeline' } : undefined;
  return mayStick ? undefined : resumeAfter(pause.through, wal);
}

function resumeAfter(through: string | undefined, { oldest }: WalSpan): SummarizerStep | undefined {
  return oldest > (through ?? '') ? { do: 'resume summarizer' } : undefined;
}

export type PromotedServer = { readonly summarizer?: SummarizerStatus; readonly startupWait?: string };

/** Even a healthy summarizer delays a promotion, by its sleep of up to 30 s (CleanupAfterArchiveRecovery in xlog.c). */
export function listStepsForPromotion(server: PromotedServer = {}): readonly SummarizerStep[] {
  const { state = 'off' } = server.summarizer ?? {};
  if (hasMissedPause(server)) return [{ do: 'resume summarizer' }];
  if (state === 'off' || awaitsSummarizer(server)) return [];
  return [{ do: 'pause summarizer', cause: state === 'failing' ? 'failure' : 'promotion' }];
}

/** No reload ends this wait. Only a summarizer does, and one that has just started does not sleep. */
const awaitsSummarizer = ({ startupWait }: PromotedServer): boolean => startupWait === 'WalSummaryReady';

export const hasMissedPause = (server: PromotedServer = {}): boolean =>
  awaitsSummarizer(server) && server.summarizer?.state === 'off';

export function describeSummarizerStep(step: SummarizerStep): string {
  return step.do === 'resume summarizer'
    ? 'The WAL summarizer resumes'
    : `The WAL summarizer is paused, because ${pauseCauses[step.cause]}. Backups are full ones until it resumes`;
}
