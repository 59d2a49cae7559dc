// Formats the messages about a pause (maintenance mode with an end time) and about a scheduled switchover.
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import { isOwnAgent } from '../../../meta/agent-names.ts';

/** True if an administrator has set maintenance mode without `cfha pause`, so that the mode has no end time. */
export function isManualMaintenance({ maintenance, pause }: Pick<View, 'maintenance' | 'pause'>): boolean {
  return maintenance && pause === undefined;
}

type ResourceMigrationState = Pick<View, 'resource' | 'unprobedAgent'>;

/**
 * Returns the command that ends maintenance mode without a restart of PostgreSQL. If a replacement of the resource
 * agent was interrupted, that command is `cfha migrate`, which finishes the replacement. Merely ending maintenance mode
 * would make Pacemaker restart PostgreSQL with the new agent.
 */
export function formatEndMaintenanceCommand({ resource, unprobedAgent }: ResourceMigrationState): string {
  if (unprobedAgent === undefined) return 'pcs property set maintenance-mode=false';
  return `cfha migrate ${resource}${isOwnAgent(unprobedAgent) ? '' : ' --back'} --yes`;
}

/**
 * Returns why maintenance mode forbids a command, and the command that ends that mode; undefined outside maintenance
 * mode.
 */
export function findMaintenanceObjection(
  view: ResourceMigrationState & Pick<View, 'maintenance' | 'pause'>,
): { says: string; todo: string } | undefined {
  if (!view.maintenance) return undefined;
  return view.pause === undefined
    ? {
        says: `the cluster is in maintenance mode${view.unprobedAgent === undefined ? '' : ', and a change of the agent is unfinished'}`,
        todo: formatEndMaintenanceCommand(view),
      }
    : { says: `the region is paused until ${formatLocalTime(view.pause.until)}`, todo: 'cfha resume' };
}

/** Formats a time in the time zone of this host, such as `2026-12-18 19:30:00 UTC`. */
export function formatLocalTime(time: number): string {
  const date = new Date(time);
  const two = (value: number) => String(value).padStart(2, '0');
  const day = [date.getFullYear(), two(date.getMonth() + 1), two(date.getDate())].join('-');
  const zone =
    new Intl.DateTimeFormat('en', { timeZoneName: 'short' })
      .formatToParts(date)
      .find(({ type }) => type === 'timeZoneName')?.value ?? '';
  return `${day} ${[date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')} ${zone}`;
}

/** Returns the lines of `cfha status` about a pause; empty if the region is not paused. */
export function describePause({ pause, nodes }: Pick<View, 'pause' | 'nodes'>, now: Date): readonly string[] {
  if (pause === undefined) return [];
  const monitored = nodes.filter((node) => node.online && node.monitored).map(({ name }) => name);
  const minutes = Math.ceil((pause.until - now.getTime()) / 60_000);
  return [
    `since ${formatLocalTime(pause.since)} until ${formatLocalTime(pause.until)} (${minutes > 0 ? `${String(minutes)} min left` : 'Pacemaker has not ended it yet: compare the clocks of the nodes with timedatectl'}), by ${pause.by}: ${pause.why}`,
    ...(monitored.length === 0
      ? []
      : [
          `the pause is not in force: Pacemaker still monitors ${monitored.join(', ')}. If that lasts, compare the clocks of the nodes (timedatectl)`,
        ]),
    'until then Pacemaker ignores failures: no restart, no failover, no fencing; with rep_mode=sync, commits wait for a lost standby',
  ];
}

const dayMs = 86_400_000;
/** A scheduled switchover that has no result this long after its time is reported as not finished. */
const startToleranceMs = 60_000;

/**
 * Describes the scheduled switchover or its result; undefined if there is none, or if its time was more than a week
 * ago.
 */
export function describeScheduledSwitchover({ schedule }: Pick<View, 'schedule'>, now: Date): string | undefined {
  if (schedule === undefined || now.getTime() - schedule.at > 7 * dayMs) return undefined;
  const { at, to, by, node, result } = schedule;
  const what = `${formatLocalTime(at)}, to ${to ?? 'the standby'}, by ${by}`;
  if (result !== undefined) return `${what}: ${result}`;
  return now.getTime() - at > startToleranceMs
    ? `${what}: not finished; ${node} should have started it (journalctl -u cfha-switchover there)`
    : what;
}
