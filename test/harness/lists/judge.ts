// Compares the clients' appends and reads with the final lists, and finds contradictions. Pure.
// Each address (the virtual IP, and each node's own) has one list, to which one writer appends 1, 2, 3, …
import { listWritableSpans } from '../../../verify/measure/writable-spans.ts';

/** `failed`: the server reported that it wrote nothing. `uncertain`: there was no answer. */
export type Outcome = 'acknowledged' | 'failed' | 'uncertain';
export type Append = Readonly<{ place: string; value: number; outcome: Outcome; atMs: number }>;
/** One reading of a list at the address `at`. */
export type Read = Readonly<{ at: string; place: string; list: readonly number[] }>;
export type Lists = ReadonlyMap<string, readonly number[]>;
export type History = Readonly<{ appends: readonly Append[]; reads: readonly Read[]; final: Lists }>;

export type ListsReport = Readonly<{
  acknowledged: number;
  failed: number;
  uncertain: number;
  reads: number;
  /** Acknowledged values that are not in the final list. */
  lost: number;
  /** Values that are in the final list more than once. */
  duplicated: number;
  /** Values before an earlier one, or at another position than in a reading. */
  reordered: number;
  /** Values that a client read and that are not in the final list. */
  vanished: number;
  /** Failed values that are in the final list. */
  cameBack: number;
  /** How long more than one node accepted writes, in ms. */
  twoWritableMs: number;
}>;

export function judgeLists({ appends, reads, final }: History): ListsReport {
  const finalIds = new Set([...final].flatMap(([place, list]) => list.map((value) => id(place, value))));
  const ended = (outcome: Outcome) => appends.filter((one) => one.outcome === outcome);
  const present = ({ place, value }: Append) => finalIds.has(id(place, value));
  return {
    acknowledged: ended('acknowledged').length,
    failed: ended('failed').length,
    uncertain: ended('uncertain').length,
    reads: reads.length,
    lost: ended('acknowledged').filter((one) => !present(one)).length,
    cameBack: ended('failed').filter(present).length,
    duplicated: sum([...final.values()].map((list) => list.length - new Set(list).size)),
    reordered:
      sum([...final.values()].map(inversions)) +
      distinct(reads.flatMap((one) => movedValues(one, final.get(one.place) ?? []))),
    vanished: distinct(
      reads.flatMap(({ place, list }) => list.map((value) => id(place, value)).filter((one) => !finalIds.has(one))),
    ),
    twoWritableMs: Math.round(twoWritableMs(appends)),
  };
}

const id = (place: string, value: number): string => `${place} ${String(value)}`;
const distinct = (values: readonly string[]): number => new Set(values).size;
const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);

function inversions(list: readonly number[]): number {
  return list.filter((value, i) => value < (list[i - 1] ?? value)).length;
}

/** Returns the values at another position than in the reading: each reading must be the beginning of the final list. */
function movedValues({ place, list }: Read, final: readonly number[]): string[] {
  const there = new Set(final);
  return list.filter((value, i) => final[i] !== value && there.has(value)).map((value) => id(place, value));
}

/** A node accepts writes between two acknowledged appends at its own address that are less than 2 s apart. */
function twoWritableMs(appends: readonly Append[]): number {
  const spans = listWritableSpans(
    appends
      .filter(({ outcome, place }) => outcome === 'acknowledged' && place !== virtual)
      .map(({ place, atMs }) => ({ node: place, atMs, writable: true })),
  );
  const pairs = spans.flatMap((a, i) =>
    spans.slice(i + 1).flatMap((b) => (a.node === b.node ? [] : [[a, b] as const])),
  );
  return sum(pairs.map(([a, b]) => Math.max(0, Math.min(a.toMs, b.toMs) - Math.max(a.fromMs, b.fromMs))));
}

/** The list of the virtual IP. */
export const virtual = 'vip';

export function listsText(report: ListsReport): string {
  return `lists: ${Object.entries(report)
    .map(([name, value]) => `${name} ${String(value)}`)
    .join(', ')}`;
}

/** Returns one line for each contradiction. */
export function listContradictions(report: ListsReport): readonly string[] {
  const never = ['lost', 'duplicated', 'reordered', 'vanished', 'cameBack', 'twoWritableMs'] as const;
  const wrong = never.filter((name) => report[name] > 0).map((name) => `lists: ${name} ${String(report[name])}`);
  return report.acknowledged > 0 && report.reads > 0 ? wrong : [...wrong, 'lists: the clients wrote or read nothing'];
}
