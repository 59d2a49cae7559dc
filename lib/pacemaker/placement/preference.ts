// How the CIB stores the preferred primary: in meta attributes of PostgreSQL's clone, which Pacemaker ignores. Pure.
import type { TimeWindow } from '../../units/time-window.ts';
import type { Values } from '../cib/element.ts';

/** The value of the region-file key `cluster.preferred_primary`. */
export type Preference = {
  readonly node: string;
  readonly healthy_for: number;
  readonly window?: TimeWindow | undefined;
};

export const defaultHealthySeconds = 600;

/** An empty value stands for an attribute that must not be set. */
export function formatPreference({ node = '', healthy_for: seconds, window }: Partial<Preference> = {}): Values {
  const { days, hours, time_zone: zone } = window ?? { days: [], hours: '', time_zone: '' };
  return {
    'cfha-preferred-primary': node,
    'cfha-return-after': String(seconds ?? ''),
    'cfha-return-days': (days ?? []).join(),
    'cfha-return-hours': hours,
    'cfha-return-zone': zone,
  };
}

export function readPreference(meta: Values): Preference | undefined {
  const { 'cfha-preferred-primary': node = '', 'cfha-return-hours': hours, 'cfha-return-zone': zone = '' } = meta;
  if (node === '') return undefined;
  const window =
    hours === undefined ? undefined : { days: meta['cfha-return-days']?.split(','), hours, time_zone: zone };
  return { node, healthy_for: Number(meta['cfha-return-after']) || defaultHealthySeconds, window };
}

/** Stands for the administrator in the journal line of a return, and so in the history. */
export const returnCaller = 'cluster.preferred_primary';
