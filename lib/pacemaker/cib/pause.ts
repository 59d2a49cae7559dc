// Reads and writes a pause: maintenance mode with an end time. A pause is a set of cluster options with a time rule.
// Pacemaker itself evaluates the rule. So the pause ends on time even if no cfha process runs, and even if all nodes
// have restarted. Source: Pacemaker Explained, "Using Rules to Control Cluster Options".
import { escapeXml } from '../../../meta/metadata-xml.ts';
import type { Argv } from '../../host/processes/exec.ts';
import { child, children, descendants, getElementId, readNvpairs, type Element } from './element.ts';
import { isTrue } from './values.ts';
import { formatNvpairs } from './nvpairs.ts';

/**
 * A period of maintenance mode. Times are in ms since 1970. `by`: the user who started the pause, and that user's host.
 */
export type Pause = { readonly since: number; readonly until: number; readonly by: string; readonly why: string };

export type Maintenance = {
  /** True if the cluster is in maintenance mode, with or without an end time. */
  readonly maintenance: boolean;
  /** The present pause; undefined if there is none, if it has ended, or if maintenance mode has no end time. */
  readonly pause?: Pause;
  /**
   * The ids of the nvpairs that set `maintenance-mode` without an end time. These nvpairs take precedence over a pause.
   */
  readonly permanent: readonly string[];
};

const pauseId = 'cfha-pause';
const maintenanceOption = 'maintenance-mode';

/** Returns the sets of cluster options that have no rule. Such sets always apply. */
export function listUnconditionalOptionSets(config: Element | undefined): readonly Element[] {
  return children(config, 'cluster_property_set').filter((set) => child(set, 'rule') === undefined);
}

/** Returns the state of maintenance mode from the section crm_config. `now`: the time in ms since 1970. */
export function readMaintenance(config: Element | undefined, now: number): Maintenance {
  const sets = listUnconditionalOptionSets(config);
  const permanent = sets
    .flatMap((set) => children(set, 'nvpair'))
    .filter(({ attributes }) => attributes['name'] === maintenanceOption)
    .map(getElementId);
  if (permanent.length > 0) return { maintenance: isTrue(readNvpairs(sets)[maintenanceOption]), permanent };
  const pause = readPause(children(config, 'cluster_property_set').find((set) => getElementId(set) === pauseId));
  return pause === undefined || pause.until <= now
    ? { maintenance: false, permanent }
    : { maintenance: true, pause, permanent };
}

function readPause(set: Element | undefined): Pause | undefined {
  if (set === undefined) return undefined;
  const values = readNvpairs([set]);
  const until = Date.parse(descendants(set, 'date_expression')[0]?.attributes['end'] ?? '');
  if (Number.isNaN(until) || !isTrue(values[maintenanceOption])) return undefined;
  const text = (name: string) => values[`${pauseId}-${name}`] ?? '';
  return { since: Date.parse(text('since')), until, by: text('by'), why: text('why') };
}

/** Returns the command that creates the pause, or replaces its values. cibadmin(8) */
export function pauseArgv({ since, until, by, why }: Pause): Argv {
  const rule = `<rule id="${pauseId}-rule" score="INFINITY" boolean-op="and"><date_expression id="${pauseId}-until" operation="lt" end="${formatCibTime(until)}"/></rule>`;
  const pairs = formatNvpairs(pauseId, {
    [maintenanceOption]: 'true',
    [`${pauseId}-since`]: formatCibTime(since),
    [`${pauseId}-by`]: by,
    [`${pauseId}-why`]: why,
  });
  const xml = `<cluster_property_set id="${pauseId}">${rule}${pairs}</cluster_property_set>`;
  return ['cibadmin', '--modify', '--allow-create', '--scope=crm_config', `--xml-text=${xml}`];
}

export const endPauseArgv: Argv = ['cibadmin', '--delete', `--xml-text=<cluster_property_set id="${pauseId}"/>`];

/** Returns the command that deletes a cluster option by its id. cibadmin(8) */
export function deleteOptionArgv(nvpair: string): Argv {
  return ['cibadmin', '--delete', `--xml-text=<nvpair id="${escapeXml(nvpair)}"/>`];
}

/** Returns a time in the form that Pacemaker reads, in whole seconds. `time`: ms since 1970. */
export function formatCibTime(time: number): string {
  return `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')}Z`;
}
