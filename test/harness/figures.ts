// What every bench reports: figures of ours and upstream's. The JSON is an interface: fields are added, never changed.

export type Figure = Readonly<{
  name: string;
  unit: string;
  ours: number;
  /** Not there where upstream has nothing of the kind. */
  upstream?: number;
  ratio?: number;
  n: number;
  goal?: string;
  /** Not there if the goal depends on a peer that was not measured. */
  met?: boolean;
  /** The greatest value that meets the goal. */
  limit?: number;
  /** The medians of everything that the same run compares with, by name. */
  peers?: Readonly<Record<string, number>>;
  /** Ours divided by each peer. */
  ratios?: Readonly<Record<string, number>>;
  /** What Pacemaker needs with an agent that returns at once. */
  floor?: number;
  /** The least and the greatest of our values. */
  range?: readonly [number, number];
  /** The seconds of each phase of a failover. */
  phases?: Readonly<Record<'ours' | 'floor', Readonly<Record<string, number>>>>;
}>;

/** A figure of both sides. */
export type Compared = Figure & Readonly<{ upstream: number; ratio: number }>;

/** A row, a peer's part of a row, or a whole bench that has no figure. */
export type Unmeasured = Readonly<{ name: string; reason: string }>;

export type Report = Readonly<{ bench: string; figures: readonly Figure[]; unmeasured?: readonly Unmeasured[] }>;

/** What a figure must be: the words, and whether it is so. */
export type Goal = Readonly<{ text: string; met: (figure: Compared) => boolean }>;

/** Both sides' measurements as one figure. */
export function figure(
  what: Readonly<{ name: string; unit: string; goal?: Goal }>,
  ours: readonly number[],
  upstream: readonly number[],
): Compared {
  const [a, b] = [median(ours), median(upstream)];
  const plain = {
    name: what.name,
    unit: what.unit,
    ours: rounded(a),
    upstream: rounded(b),
    ratio: rounded(a / b),
    n: Math.min(ours.length, upstream.length),
  };
  return what.goal === undefined ? plain : { ...plain, goal: what.goal.text, met: what.goal.met(plain) };
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length / 2;
  const [low, high] = [sorted[Math.ceil(middle) - 1], sorted[Math.floor(middle)]];
  if (low === undefined || high === undefined) throw new Error('a median of nothing');
  return (low + high) / 2;
}

export function rounded(value: number, digits = 4): number {
  return Math.round(value * 10 ** digits) / 10 ** digits;
}

export function missed({ figures }: Report): readonly Figure[] {
  return figures.filter((f) => f.met === false);
}

/** Returns 2 if a row or a goal lacks its measurement, else 1 if a goal is missed, else 0. */
export function findExitCode(report: Report): number {
  const isOpen = ({ goal, met }: Figure): boolean => goal !== undefined && met === undefined;
  if ((report.unmeasured ?? []).length > 0 || report.figures.some(isOpen)) return 2;
  return missed(report).length > 0 ? 1 : 0;
}

export const describeError = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/**
 * Runs benches in turn, and returns one report. A bench that fails is listed as not measured, and the others still run.
 */
export async function combineBenches(
  bench: string,
  parts: readonly (readonly [name: string, run: () => Promise<Report>])[],
): Promise<Report> {
  const figures: Figure[] = [];
  const unmeasured: Unmeasured[] = [];
  for (const [name, run] of parts) {
    try {
      const report = await run();
      figures.push(...report.figures);
      unmeasured.push(...(report.unmeasured ?? []));
    } catch (error) {
      unmeasured.push({ name, reason: describeError(error) });
    }
  }
  return { bench, figures, unmeasured };
}

type Column = readonly [head: string, cell: (figure: Figure) => string];

const withUnit = (value: number | undefined, unit: string): string => (value === undefined ? '' : `${value} ${unit}`);

const columns: readonly Column[] = [
  ['', (f) => f.name],
  ['ours', (f) => withUnit(f.ours, f.unit) + (f.range === undefined ? '' : ` (${f.range.join(' to ')})`)],
  ['upstream', (f) => withUnit(f.upstream, f.unit)],
  ['ratio', (f) => String(f.ratio ?? '')],
  ['n', (f) => String(f.n)],
  ['goal', formatGoal],
  ['peers (ours / the peer)', formatPeers],
];

function formatGoal({ goal, limit, unit, met }: Figure): string {
  if (goal === undefined) return '';
  if (met === undefined) return `${goal}: NOT JUDGED`;
  return `${goal}${limit === undefined ? '' : ` = ${withUnit(limit, unit)}`}: ${met ? 'met' : 'MISSED'}`;
}

function formatPeers({ peers = {}, ours, unit }: Figure): string {
  return Object.entries(peers)
    .map(([peer, value]) => `${peer} ${withUnit(value, unit)} (${rounded(ours / value, 2)})`)
    .join(', ');
}

/** The report for people. A column without any value is left out. */
export function reportTable({ bench, figures, unmeasured = [] }: Report): string {
  const used = columns.filter(([, cell]) => figures.some((f) => cell(f) !== ''));
  const rows = [used.map(([head]) => head), ...figures.map((f) => used.map(([, cell]) => cell(f)))];
  return [
    `bench ${bench}`,
    alignColumns(rows),
    ...figures.flatMap(formatPhases),
    ...unmeasured.map(({ name, reason }) => `${name}: NOT MEASURED: ${reason}`),
  ].join('\n');
}

function formatPhases({ name, phases }: Figure): readonly string[] {
  return Object.entries(phases ?? {}).flatMap(([subject, own]) => {
    const words = Object.entries(own).map(([phase, seconds]) => `${phase} +${seconds}`);
    return words.length === 0 ? [] : [`${name}, ${subject}: ${words.join(', ')}`];
  });
}

export function alignColumns(rows: readonly (readonly string[])[]): string {
  const pad = (cell: string, n: number): string => cell.padEnd(Math.max(...rows.map((row) => row[n]?.length ?? 0)));
  return rows.map((row) => row.map(pad).join('  ').trimEnd()).join('\n');
}
