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
  met?: boolean;
  /** What Pacemaker needs with an agent that returns at once. */
  floor?: number;
  /** The least and the greatest of our values. */
  range?: readonly [number, number];
  /** The seconds of each phase of a failover. */
  phases?: Readonly<Record<'ours' | 'floor', Readonly<Record<string, number>>>>;
}>;

/** A figure of both sides. */
export type Compared = Figure & Readonly<{ upstream: number; ratio: number }>;

export type Report = Readonly<{ bench: string; figures: readonly Figure[] }>;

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

/** The report for people. */
export function reportTable(report: Report): string {
  const head = [
    '',
    'ours',
    'upstream',
    'ratio',
    ...(report.figures.some((f) => f.floor !== undefined) ? ['floor'] : []),
    'n',
    'goal',
  ];
  const rows = report.figures.map((f) => {
    const withUnit = (value: number | undefined): string => (value === undefined ? '' : `${value} ${f.unit}`);
    return [
      f.name,
      withUnit(f.ours) + (f.range === undefined ? '' : ` (${f.range.join(' to ')})`),
      withUnit(f.upstream),
      String(f.ratio ?? ''),
      ...(head.includes('floor') ? [withUnit(f.floor)] : []),
      String(f.n),
      f.goal === undefined ? '' : `${f.goal}: ${f.met === true ? 'met' : 'MISSED'}`,
    ];
  });
  const widths = head.map((_, column) => Math.max(...[head, ...rows].map((row) => (row[column] ?? '').length)));
  const lines = [head, ...rows].map((row) => row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join('  '));
  return [
    `bench ${report.bench}`,
    ...lines.map((line) => line.trimEnd()),
    ...report.figures.flatMap(formatPhases),
  ].join('\n');
}

function formatPhases({ name, phases }: Figure): readonly string[] {
  return Object.entries(phases ?? {}).flatMap(([subject, own]) => {
    const words = Object.entries(own).map(([phase, seconds]) => `${phase} +${seconds}`);
    return words.length === 0 ? [] : [`${name}, ${subject}: ${words.join(', ')}`];
  });
}
