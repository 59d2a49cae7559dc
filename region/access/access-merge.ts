// Merges the region file's access rules into a node's pg_hba.conf. An administrator's lines keep their places and their
// order.
import { findConflict, type RegionRule } from './conflicts.ts';
import { regionLineMarker, parseAccessFile, removeMarker, isCarried, type AccessRecord } from './access-file.ts';

/** A line of pg_hba.conf that PostgreSQL cannot read: its number, and PostgreSQL's error message. */
export type InvalidLine = { readonly line: number; readonly error: string };

export type AccessMergeResult = {
  /** The new content of pg_hba.conf. */
  readonly text: string;
  /** Lines that the region file requires and the present pg_hba.conf lacks. */
  readonly missing: readonly string[];
  /** Lines that an earlier run of bootstrap wrote for rules that are no longer in the region file. */
  readonly former: readonly AccessRecord[];
  /** An administrator's lines that stay in pg_hba.conf. */
  readonly foreign: readonly AccessRecord[];
  /** An administrator's lines that bootstrap removes, each with the reason. */
  readonly removed: readonly { readonly record: AccessRecord; readonly because: string }[];
};

export type AccessMergeOptions = {
  /** The comment lines that bootstrap writes at the top of pg_hba.conf. */
  readonly head: readonly string[];
  readonly rules: readonly RegionRule[];
  /** Lines that PostgreSQL cannot read. One such line prevents a reload of pg_hba.conf and the next start. */
  readonly invalid: readonly InvalidLine[];
  /**
   * Whether all rules that an administrator has added are removed (--remove-foreign), and not only those that conflict.
   */
  readonly removeForeign: boolean;
  /** The major version of PostgreSQL. */
  readonly version?: number;
};

/**
 * A line of the merged pg_hba.conf. `entry` is set for a rule of the region file, and `record` for a line that the file
 * has already.
 */
type MergedLine = { readonly record?: AccessRecord; readonly entry?: RegionRule | undefined };

/**
 * Returns the text of pg_hba.conf (`present`) with the region's rules merged in, and which lines were added, kept or
 * removed.
 */
export function mergeAccess(present: string, options: AccessMergeOptions): AccessMergeResult {
  const { head, rules, invalid, version } = options;
  // PostgreSQL refuses the first line because of a byte order mark. The mark goes, and the line stays.
  if (present.startsWith('\ufeff'))
    return mergeAccess(present.replace(/^\ufeff+/, ''), {
      ...options,
      invalid: invalid.filter(({ line }) => line > 1),
    });
  const all = parseAccessFile(present, version);
  const records = all.filter(({ text }) => !isHeaderLine(text.trimEnd(), head));
  const places = insertRegionRules(records, rules);
  const judged = places.map((place, index) => ({
    ...place,
    because:
      place.record && place.entry === undefined
        ? findRemovalReason(place.record, places.slice(index), options)
        : undefined,
  }));
  const lineEnd = /^.*\r\n/.test(present) ? '\r' : '';
  const merged = [
    ...head.map((line) => all.find(({ text }) => text.trimEnd() === line)?.text ?? line + lineEnd),
    ...judged.filter(({ because }) => because === undefined).map((line) => formatMergedLine(line, lineEnd)),
  ].join('\n');
  const foreign = judged.flatMap(({ record, entry, because }) =>
    record?.rule !== undefined && entry === undefined && because === undefined ? [record] : [],
  );
  return {
    text: merged === present ? present : `${merged}\n`,
    missing: rules.map(({ text }) => text).filter((text) => !records.some((record) => hasRuleText(record, text))),
    former: records.filter((record) => record.marked && !rules.some(({ text }) => hasRuleText(record, text))),
    foreign,
    removed: judged.flatMap(({ record, because }) => (record && because !== undefined ? [{ record, because }] : [])),
  };
}

/** A line that is present keeps its bytes, unless it lacks the mark of a region's rule. */
function formatMergedLine({ record, entry }: MergedLine, lineEnd: string): string {
  return entry === undefined || record?.marked === true
    ? (record?.text ?? '')
    : entry.text + regionLineMarker + lineEnd;
}

/** Whether the line belongs to the comment that this or an earlier version of cfha writes at the top of pg_hba.conf. */
const isHeaderLine = (text: string, head: readonly string[]): boolean =>
  head.includes(text) || /^# (cfha region |Written by cfha bootstrap)/.test(text);

/** Only the blanks that PostgreSQL knows may surround a rule: with a no-break space, the line is none. */
const hasRuleText = ({ text, rule }: AccessRecord, line: string): boolean =>
  typeof rule === 'object' && text.includes(line) && removeMarker(text) === line;

/**
 * Returns the existing lines of pg_hba.conf with the region file's rules inserted. A missing rule goes before the next
 * of these rules that pg_hba.conf has already. Without such a rule, it goes after the last one that is present, or at
 * the top. The rules of an old server follow those of `postgres.access`.
 */
function insertRegionRules(records: readonly AccessRecord[], rules: readonly RegionRule[]): MergedLine[] {
  const places: MergedLine[] = [];
  let next = 0;
  let end = 0;
  for (const record of records) {
    const found = rules.findIndex(({ text }, index) => index >= next && hasRuleText(record, text));
    if (found >= 0) {
      places.push(...rules.slice(next, found).map((entry) => ({ entry })), { entry: rules[found], record });
      next = found + 1;
      end = places.length;
    } else if (isCarried(record)) {
      const earlier = rules.slice(next).filter(({ isLast }) => isLast !== true);
      places.push(...earlier.map((entry) => ({ entry })), { record });
      next += earlier.length;
      end = places.length;
    } else if (!record.marked && !rules.some(({ text }) => hasRuleText(record, text))) places.push({ record });
  }
  return [...places.slice(0, end), ...rules.slice(next).map((entry) => ({ entry })), ...places.slice(end)];
}

/**
 * Returns why bootstrap removes an administrator's line; undefined if the line stays. `rest`: this line and all lines
 * below it.
 */
function findRemovalReason(
  record: AccessRecord,
  rest: readonly MergedLine[],
  options: AccessMergeOptions,
): string | undefined {
  if (record.rule === undefined) return undefined;
  if (options.removeForeign && !isCarried(record)) return '--remove-foreign';
  const error = options.invalid.find(({ line }) => line === record.line)?.error;
  if (error !== undefined) return `PostgreSQL cannot read this line, and would not start: ${error}`;
  if (isCarried(record)) return undefined;
  const after = rest.flatMap(({ entry }) => (entry === undefined ? [] : [entry]));
  return findConflict(record, { all: options.rules, after });
}
