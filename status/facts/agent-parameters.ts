// Returns the parameters of the PostgreSQL resource, with the agent's defaults for those that are not set.
import { readParameters } from '../../agent/invocation.ts';
import type { ParameterValues } from '../../meta/parameters.ts';
import type { View } from '../../lib/pacemaker/cib/region-view.ts';

export function readAgentParameters({ parameters }: Pick<View, 'parameters'>): ParameterValues {
  const environment = Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value]);
  return readParameters(Object.fromEntries(environment) as Readonly<Record<string, string>>).parameters;
}

/** Returns the data directory and its owner. */
export function locateData(view: Pick<View, 'parameters'>): Readonly<Record<'data' | 'user', string>> {
  const { pgdata: data, pgdba: user } = readAgentParameters(view);
  return { data, user };
}
