// The type of a metric, and the helpers that turn a check result into a metric's samples. Pure.
import { selectRegion, type RegionRecord } from '../../../lib/pacemaker/status-record.ts';
import { selectSite, type SiteSummary } from '../../../lib/pair/site-record.ts';
import type { HealthState } from '../../../lib/postgres/server/health-state.ts';
import { unknownWriteCode } from '../../../meta/status/problems.ts';
import type { StatusObject } from '../../report/status-object.ts';
import type { HealthCheckResult } from '../answer.ts';

export type Sample = { readonly value: number; readonly labels?: Readonly<Record<string, string>> };

export type MetricDeclaration = {
  readonly type: 'gauge' | 'counter';
  readonly help: string;
  /** The name of the label, if the metric has several series. */
  readonly label?: string;
  /** Returns the current samples of the metric; an empty list if the value is unknown. */
  readonly read: (checkResult: HealthCheckResult) => readonly Sample[];
};

/** Returns a list with one unlabelled sample; an empty list if the value is unknown. A boolean becomes 0 or 1. */
export const createSample = (value: number | boolean | null | undefined): readonly Sample[] =>
  value === undefined || value === null ? [] : [{ value: Number(value) }];

type SampleReader = MetricDeclaration['read'];

/**
 * Returns a `read` function for a value of PostgreSQL's state. The metric has no sample while PostgreSQL does not
 * answer.
 */
export const createServerReader =
  (read: (state: HealthState) => number | boolean | null | undefined): SampleReader =>
  ({ state }) =>
    createSample(state && read(state));

/**
 * Returns a `read` function for a value of the region's saved status. The metric has no sample while Pacemaker does not
 * answer.
 */
export const createRegionReader =
  (read: (region: RegionRecord) => number | boolean | null | undefined): SampleReader =>
  ({ record }) => {
    const region = selectRegion(record);
    return createSample(region && read(region));
  };

/** The four fields that the status of a region and the status of a pair of sites have in common. */
type Summary = Pick<SiteSummary, 'writable' | 'isFailoverReady' | 'lossBytes' | 'todo'>;

function summarizeRegion(region: RegionRecord): Summary {
  const problems = region.problems.filter(({ code }) => code !== unknownWriteCode);
  const isTested = problems.length === region.problems.length;
  return { ...region, writable: isTested ? region.writable : null, isFailoverReady: problems.length === 0 };
}

/**
 * Returns a `read` function for a field of `Summary`. The metric has no sample if the saved status is missing or
 * outdated.
 */
export const createSummaryReader =
  (read: (summary: Summary) => number | boolean | null): SampleReader =>
  ({ record, siteRecord }) => {
    const region = selectRegion(record);
    const summary = region ? summarizeRegion(region) : selectSite(siteRecord);
    return createSample(summary && read(summary));
  };

/** Returns a `read` function with one sample for each node of the region. */
export const createNodeReader =
  (read: (node: RegionRecord['nodes'][number]) => number | boolean | null): SampleReader =>
  ({ record }) =>
    listSamples(selectRegion(record)?.nodes, 'node', (node) => [node.name, read(node)]);

/** Returns one labelled sample for each element. Elements whose name or value is null are skipped. */
export function listSamples<T>(
  all: readonly T[] | undefined,
  label: string,
  read: (element: T) => readonly [string | null, number | boolean | null],
): readonly Sample[] {
  return (all ?? []).flatMap((element) => {
    const [name, value] = read(element);
    return name === null || value === null ? [] : [{ value: Number(value), labels: { [label]: name } }];
  });
}

export const findLastFailover = ({ record }: HealthCheckResult) =>
  record?.events?.findLast(({ event }) => event === 'failover');

/** Returns the recorded status of the region or of the pair; undefined if there is none. */
export function selectStatus({ record, siteRecord }: HealthCheckResult): Partial<StatusObject> | undefined {
  return (selectRegion(record) ?? selectSite(siteRecord))?.status as Partial<StatusObject> | undefined;
}
