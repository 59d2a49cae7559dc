// Keeps the pages of the primary's buffers in a standby's memory. pg_prewarm lists them. The function pg_prewarm()
// would need its extension in each of the application's databases, and locks that delay the replay. So the standby
// reads the files, into the kernel's cache.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../../host/clock.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { readBoolean, readCount, readText, requireRow } from '../client/row.ts';
import { openSession, type ConnectionTarget, type Session } from '../client/session.ts';

async function withWarmingSession<T>(target: ConnectionTarget, work: (session: Session) => Promise<T>): Promise<T> {
  const settings = { synchronous_commit: 'local', lock_timeout: '1s' };
  const session = await openSession({
    ...target,
    application: 'cfha warming',
    connectMs: 10_000,
    timeoutMs: 60_000,
    settings,
  });
  return work(session).finally(session.end);
}

// The owner of a schema could put another function in the extension's place.
const schemaSql = `select quote_ident(nspname) as name, rolsuper or rolname = 'pg_database_owner' and (select rolsuper
  from pg_database join pg_roles dba on dba.oid = datdba where datname = current_database()) as "isTrusted"
 from pg_extension join pg_namespace n on n.oid = extnamespace join pg_roles r on r.oid = nspowner where extname = 'pg_prewarm'`;

/** Lets the primary write autoprewarm.blocks. That needs no preloaded library, and so no restart. */
export function writePageList(superuser: ConnectionTarget, log?: (line: string) => void): Promise<void> {
  return withWarmingSession({ ...superuser, database: 'postgres', otherDatabase: undefined }, async ({ query }) => {
    const [found] = await query(schemaSql);
    const schema =
      found ??
      requireRow((await query(`create extension if not exists pg_prewarm schema pg_catalog; ${schemaSql}`))[0]);
    if (found === undefined) log?.('created the extension pg_prewarm in the database postgres');
    if (!readBoolean(schema, 'isTrusted'))
      throw new OperationalError(
        'no superuser owns the schema of pg_prewarm. In the database postgres, run: DROP EXTENSION pg_prewarm',
      );
    await query(`select ${readText(schema, 'name')}.autoprewarm_dump_now()`);
  });
}

/** Small parts keep the process responsive. The limit suffices for 250 GB of buffers. */
const partBytes = 256 * 1024;
const maxListBytes = 1024 ** 3;

const listSql = `select coalesce((pg_stat_file('autoprewarm.blocks', true)).size, 0)::float8 as bytes,
 (select setting::int from pg_settings where name = 'segment_size') as pages`;
const partSql = `select coalesce(encode(pg_read_binary_file('autoprewarm.blocks', $1, ${partBytes}, true), 'escape'), '') as text`;

/** `first` and `count` are pages within `file`, which is relative to its tablespace. */
type PageRange = {
  readonly tablespace: string;
  readonly file: string;
  readonly first: number;
  readonly count: number;
};

/**
 * The pages in autoprewarm.blocks, which has an unsorted line for each buffer. A bitmap keeps millions of them small.
 */
type PageSet = {
  /** Takes the next part of the file, which may end within a line. */
  readonly add: (text: string) => void;
  readonly listRanges: () => IteratorObject<PageRange>;
};

/** Database, tablespace, file, fork and page (apw_dump_now in autoprewarm.c). Only digits reach a path. */
const linePattern = /^(\d{1,10}),(\d{1,10}),(\d{1,10}),([012]),(\d{1,10})$/gm;
const forkSuffixes = ['', '_fsm', '_vm'];
const maxRangePages = 32;
/** Enough for terabytes of tables. Further files are left out. */
const maxBitmapBytes = 64 * 1024 ** 2;
const maxFiles = 200_000;

/** `segmentPages`: the pages in a full file. */
export function createPageSet(segmentPages: number): PageSet {
  const bitmaps = new Map<string, Uint8Array>();
  let rest = '';
  let bytes = 0;
  const mark = (key: string, page: number): void => {
    let bits = bitmaps.get(key) ?? new Uint8Array();
    const at = page >> 3;
    if (at >= bits.length) {
      if (bytes > maxBitmapBytes || bitmaps.size > maxFiles) return;
      const grown = new Uint8Array(2 ** Math.ceil(Math.log2(at + 1)));
      grown.set(bits);
      bytes += grown.length - bits.length;
      bits = grown;
      bitmaps.set(key, bits);
    }
    bits[at] = (bits[at] ?? 0) | (1 << (page & 7));
  };
  return {
    add: (part) => {
      const text = rest + part;
      const end = text.lastIndexOf('\n') + 1;
      rest = text.slice(end, end + 100);
      for (const [, database = '', tablespace = '', file = '', fork, page] of text
        .slice(0, end)
        .matchAll(linePattern)) {
        const segment = Math.floor(Number(page) / segmentPages);
        const name = `${file}${forkSuffixes[Number(fork)] ?? ''}${segment === 0 ? '' : `.${segment}`}`;
        mark(`${tablespace} ${database}/${name}`, Number(page) % segmentPages);
      }
    },
    *listRanges() {
      for (const [key, bits] of bitmaps) {
        const [tablespace = '', file = ''] = key.split(' ');
        for (const run of listRuns(bits)) yield { tablespace, file, ...run };
      }
    },
  };
}

function* listRuns(bits: Uint8Array): Generator<Pick<PageRange, 'first' | 'count'>> {
  const has = (page: number): boolean => (((bits[page >> 3] ?? 0) >> (page & 7)) & 1) === 1;
  for (let first = 0; first < bits.length * 8;) {
    let count = 0;
    while (count < maxRangePages && has(first + count)) count++;
    if (count > 0) yield { first, count };
    first += Math.max(1, count);
  }
}

/** Returns undefined if the primary has no list yet. The login needs only the rights for pg_rewind. */
export function fetchPageList(primary: ConnectionTarget): Promise<PageSet | undefined> {
  return withWarmingSession(primary, async ({ query }) => {
    const list = requireRow((await query(listSql))[0]);
    const bytes = Math.min(readCount(list, 'bytes'), maxListBytes);
    const pages = createPageSet(readCount(list, 'pages'));
    for (let offset = 0; offset < bytes; offset += partBytes)
      pages.add(readText(requireRow((await query(partSql, [offset]))[0]), 'text'));
    return bytes === 0 ? undefined : pages;
  });
}

// A file that was dropped or truncated meanwhile yields nothing. So do the few shared catalogs.
const readSql = `select pg_is_in_recovery() as "isStandby", coalesce(sum(length(pg_read_binary_file(
 case tablespace when 1663 then 'base/' else format('pg_tblspc/%s/PG_%s_%s/', tablespace, current_setting('server_version_num')::int / 10000,
  (select catalog_version_no from pg_control_system())) end || file, first * page, count * page, true))), 0)::float8 as bytes
 from json_to_recordset($1) as ranges (tablespace int8, file text, first int8, count int8), cast(current_setting('block_size') as int) page`;

const rangesPerQuery = 100;

/**
 * Reads one range at a time, and rests for half of the time. A promotion ends the work. Returns the bytes that were
 * read.
 */
export function warmStandby(superuser: ConnectionTarget, pages: PageSet, signal: AbortSignal): Promise<number> {
  return withWarmingSession(superuser, async ({ query }) => {
    await query("set log_statement = 'none'; set log_min_duration_statement = -1");
    let bytes = 0;
    for (const batch of listBatches(pages)) {
      const beganMs = monotonicMs();
      const row = requireRow((await query(readSql, [JSON.stringify(batch)]))[0]);
      bytes += readCount(row, 'bytes');
      if (signal.aborted || !readBoolean(row, 'isStandby')) break;
      await sleep(monotonicMs() - beganMs);
    }
    return bytes;
  });
}

function* listBatches(pages: PageSet): Generator<readonly PageRange[]> {
  const batch: PageRange[] = [];
  for (const range of pages.listRanges()) if (batch.push(range) === rangesPerQuery) yield batch.splice(0);
  yield batch;
}
