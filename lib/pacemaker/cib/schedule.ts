// Reads and writes a scheduled switchover. The schedule is stored as cluster options that Pacemaker ignores. So every
// node can read the schedule, and the schedule survives a restart of all nodes.
import type { Argv } from '../../host/processes/exec.ts';
import { children, getElementId, readNvpairs, type Element } from './element.ts';
import { formatCibTime } from './pause.ts';
import { formatNvpair } from './nvpairs.ts';

export type ScheduledSwitchover = {
  /** The time of the switchover, in ms since 1970. */
  readonly at: number;
  /** The node to promote; undefined means the region's only standby. */
  readonly to: string | undefined;
  /** The user who scheduled the switchover, and that user's host. */
  readonly by: string;
  /** The node whose systemd starts the switchover. */
  readonly node: string;
  /** The result of the switchover; undefined until the switchover has run. */
  readonly result: string | undefined;
};

/**
 * The id of the schedule's cluster_property_set. The id must differ from `cfha-switchover`, the id of a switchover's
 * location constraint, because ids are unique in a CIB.
 */
const scheduleId = 'cfha-schedule';

/** Returns the scheduled switchover from the section crm_config; undefined if there is none. */
export function readSchedule(config: Element | undefined): ScheduledSwitchover | undefined {
  const set = children(config, 'cluster_property_set').find((one) => getElementId(one) === scheduleId);
  if (set === undefined) return undefined;
  const values = readNvpairs([set]);
  const text = (name: string) => values[`${scheduleId}-${name}`];
  const at = Date.parse(text('at') ?? '');
  if (Number.isNaN(at)) return undefined;
  return { at, to: text('to'), by: text('by') ?? '', node: text('node') ?? '', result: text('result') };
}

function modifyScheduleArgv(values: Readonly<Record<string, string | undefined>>): Argv {
  const pairs = Object.entries(values).flatMap(([name, value]) =>
    value === undefined ? [] : [formatNvpair(`${scheduleId}-${name}`, `${scheduleId}-${name}`, value)],
  );
  const xml = `<cluster_property_set id="${scheduleId}">${pairs.join('')}</cluster_property_set>`;
  return ['cibadmin', '--modify', '--allow-create', '--scope=crm_config', `--xml-text=${xml}`];
}

/**
 * Returns the command that records a scheduled switchover. The caller must first delete an earlier scheduled
 * switchover. cibadmin(8)
 */
export function recordScheduleArgv({ at, ...rest }: ScheduledSwitchover): Argv {
  return modifyScheduleArgv({ at: formatCibTime(at), ...rest });
}

export function recordSwitchoverResultArgv(result: string): Argv {
  return modifyScheduleArgv({ result });
}

export const deleteScheduleArgv: Argv = [
  'cibadmin',
  '--delete',
  `--xml-text=<cluster_property_set id="${scheduleId}"/>`,
];
