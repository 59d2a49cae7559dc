// The type of a metric, and the functions by which the metrics read their series. Pure.
import { selectRegion, type RegionRecord } from '../../lib/pacemaker/status-record.ts';
import type { HealthState } from '../../lib/postgres/server/health-state.ts';
import type { HealthFinding } from '../answer.ts';

export type Sample = { readonly value: number; readonly labels?: Readonly<Record<string, string>> };

export type MetricDeclaration = {
  readonly type: 'gauge' | 'counter';
  readonly help: string;
  /** The name of the label, if the metric has several series. */
  readonly label?: string;
  /** Returns the series; none if the value is unknown. */
  readonly read: (finding: HealthFinding) => readonly Sample[];
};

export const createSample = (value: number | boolean | null | undefined): readonly Sample[] =>
  value === undefined || value === null ? [] : [{ value: Number(value) }];

type ReadSamples = MetricDeclaration['read'];

/** Reads from the state of the server; no series while the server does not answer. */
export const readFromServer =
  (read: (state: HealthState) => number | boolean | null | undefined): ReadSamples =>
  ({ state }) =>
    createSample(state && read(state));

/** Reads from the record of the region; no series while the cluster does not answer. */
export const readFromRegion =
  (read: (region: RegionRecord) => number | boolean | null | undefined): ReadSamples =>
  ({ record }) => {
    const region = selectRegion(record);
    return createSample(region && read(region));
  };

/** Returns a series for each element that has a value. */
export function listSeries<T>(
  all: readonly T[] | undefined,
  label: string,
  read: (element: T) => readonly [string | null, number | boolean | null],
): readonly Sample[] {
  return (all ?? []).flatMap((element) => {
    const [name, value] = read(element);
    return name === null || value === null ? [] : [{ value: Number(value), labels: { [label]: name } }];
  });
}
