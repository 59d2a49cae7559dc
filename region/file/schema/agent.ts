// Declares the region-file key `agent`: the resource agent's parameters, timeouts and monitor intervals.
import * as z from 'zod';
import { duration } from '../../../lib/config-file/unit-values.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { parameters, type ParameterName } from '../../../meta/parameters.ts';
import { parameterTypes } from '../../../meta/parameter-types.ts';
import { findClosestWord } from '../../../lib/host/did-you-mean.ts';
import { formatSuggestion, key, valueMap, mapping, scalarWith } from '../../../lib/config-file/values.ts';

/**
 * The agent's parameters that `agent.parameters` refuses. Each value completes the error message "this parameter is
 * determined by …".
 */
export const derivedParameters: Partial<Record<ParameterName, string>> = {
  pgctl: 'postgres.version',
  psql: 'postgres.version',
  pgdata: 'postgres.data',
  config: 'postgres.data',
  pgport: 'postgres.port',
  pgdba: 'the package of PostgreSQL',
  rep_mode: 'postgres.replication.mode',
  synchronous_standbys: 'postgres.replication.synchronous_standbys',
  node_list: 'nodes',
  master_ip: 'postgres.replication.vip, or vip',
  repuser: 'postgres.replication.user',
  primary_conninfo_opt: 'postgres.replication.password',
  tmpdir: 'the home directory of the user postgres',
  monitor_user: 'no key: the agent connects as the user postgres',
  monitor_password: 'no key: it would be readable in the CIB',
};
export const settableParameterNames = Object.keys(parameters).filter((name) => !Object.hasOwn(derivedParameters, name));
const parameterName = z.string().regex(new RegExp(`^(${settableParameterNames.join('|')})$`), {
  error: ({ input }) => {
    const by = getOwn(derivedParameters, String(input));
    if (by !== undefined) return `nothing: this parameter is determined by ${by}`;
    const meant = formatSuggestion(findClosestWord(String(input), settableParameterNames));
    return `a parameter that the region file does not determine${meant}; these can be set: ${settableParameterNames.join(', ')}`;
  },
});

const unfitPaths = [
  { name: 'socketdir', pattern: /,/, message: 'a path without a comma, at which libpq would split it' },
  { name: 'logfile', pattern: /"/, message: 'a path without ", because pg_ctl passes it to a shell without escapes' },
] as const;

function checkParameterValues(given: Readonly<Record<string, string>>, context: z.RefinementCtx): void {
  for (const [name, { type }] of Object.entries(parameters)) {
    const value = getOwn(given, name);
    const kind = parameterTypes[type];
    if (value !== undefined && kind.read(value) === undefined)
      context.addIssue({ code: 'custom', path: [name], message: kind.expects });
  }
  for (const { name, pattern, message } of unfitPaths)
    if (pattern.test(given[name] ?? '')) context.addIssue({ code: 'custom', path: [name], message });
}

const numericAndBooleanNames = Object.entries(parameters)
  .filter(([, { type }]) => parameterTypes[type].xml !== 'string')
  .map(([name]) => name);

/**
 * A mapping from names of the agent's parameters to their values. The schema checks each value against the parameter's
 * type.
 */
export const agentParametersSchema = valueMap(
  parameterName,
  scalarWith({ isNumberOrBoolean: (name) => numericAndBooleanNames.includes(name) }),
  'a mapping of parameters of the agent',
).superRefine(checkParameterValues);

/** The operations of the resource agent whose timeout the region file can set in `agent.timeouts`. */
export const operationsWithTimeoutKey = ['start', 'stop', 'promote', 'demote', 'monitor', 'notify'] as const;
export type TimedOperation = (typeof operationsWithTimeoutKey)[number];

/** The timeout of an operation that `agent.timeouts` does not name, in seconds. */
export const defaultTimeoutSeconds = 60;

const buildTimeoutKey = (is: string) =>
  key(
    duration('seconds', [1, 86_400]).optional(),
    `timeout in seconds for ${is}`,
    `${String(defaultTimeoutSeconds)}; a longer timeout in the cluster is kept`,
  );

export const agentSchema = mapping({
  parameters: key(
    agentParametersSchema.default({}),
    'more [parameters](reference/parameters.md) of the agent, except those that other keys determine',
    'none',
  ),
  timeouts: key(
    mapping({
      start: buildTimeoutKey('the start of PostgreSQL; a recovery that advances may take longer'),
      stop: buildTimeoutKey(
        'the shutdown of PostgreSQL, which includes a checkpoint; after the timeout the node is fenced',
      ),
      promote: buildTimeoutKey('the promotion of a standby'),
      demote: buildTimeoutKey('the shutdown of the primary before a switchover'),
      monitor: buildTimeoutKey('a monitor of the primary or of a standby'),
      notify: buildTimeoutKey('a notification about an operation on another node'),
    }).prefault({}),
    'the timeouts of the agent’s operations; shortly before a timeout, the agent ends the operation itself and reports the reason',
    'the defaults of its keys',
  ),
  intervals: key(
    mapping({
      primary: key(duration('seconds', [1, 3600]).default(3), 'seconds between two monitors of the primary', '3'),
      standby: key(
        duration('seconds', [1, 3600]).default(4),
        'seconds between two monitors of a standby; must differ from the primary’s interval',
        '4',
      ),
    }).prefault({}),
    'the intervals of the monitors',
    'the defaults of its keys',
  ),
});
