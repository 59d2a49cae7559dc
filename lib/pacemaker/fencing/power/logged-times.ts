// Estimates from Pacemaker's log how long a device has needed to cut the power in real fencings. The messages are those
// of fenced_remote.c and fenced_commands.c in Pacemaker 2.0 to 3.0. Pure.
import type { Device } from '../device.ts';
import { countQueries, switchSeconds } from '../timeout.ts';
import { findShape } from './shape.ts';

const requested = /Requesting that \S+ perform '(?:reboot|off)' action targeting (\S+)/;
const delayed = /Delaying '(?:reboot|off)' action targeting (\S+) (?:using|on) \S+ for (\d+)s/;
const returned =
  /Operation '(reboot|off)' \[\d+\] (?:targeting|\(call .*\) for host) '?([^\s']+)'? (?:using|with device) '?([^\s']+)'? returned:? 0\b/;

const daySeconds = 86_400;

function readTimeOfDay(line: string): number {
  const [, hours, minutes, seconds] = / (\d\d):(\d\d):([\d.]+) /.exec(line) ?? [];
  return 3600 * Number(hours) + 60 * Number(minutes) + Number(seconds);
}

type LoggedOrder = Readonly<{ device: string; action: 'reboot' | 'off'; seconds: number }>;

/** `starts`: for each target, when its agent was due to start. */
function noteStart(line: string, starts: Map<string, number>): void {
  const [, target, delay = 0] = requested.exec(line) ?? delayed.exec(line) ?? [];
  if (target !== undefined) starts.set(target, readTimeOfDay(line) + Number(delay));
}

function readOrder(line: string, starts: Map<string, number>): readonly LoggedOrder[] {
  const [, action, target = '', device = ''] = returned.exec(line) ?? [];
  const start = starts.get(target);
  if (start === undefined) return [];
  starts.delete(target);
  const seconds = (readTimeOfDay(line) - start + daySeconds) % daySeconds;
  // A longer time comes from a change of the clock.
  return seconds < 600 ? [{ device, action: action === 'off' ? 'off' : 'reboot', seconds }] : [];
}

/** Returns the successful orders that this node has both requested and executed, without their delays. */
function listOrders(log: string): readonly LoggedOrder[] {
  const starts = new Map<string, number>();
  const orders: LoggedOrder[] = [];
  for (const line of log.split('\n').filter((one) => one.includes(' pacemaker-fenced'))) {
    noteStart(line, starts);
    orders.push(...readOrder(line, starts));
  }
  return orders;
}

/** Undefined without such a fencing. A hypervisor's reboot says nothing, because most of its time may be the start. */
export function estimateOffSeconds(log: string, device: Device, querySeconds: number): number | undefined {
  // The pause after the order to switch off passes while the power falls, so only the one after the start is deducted.
  const queries = countQueries(device, 'off') * querySeconds;
  const times = listOrders(log)
    .filter((one) => one.device === device.id && (one.action === 'off' || findShape(device) !== 'machines'))
    .map(({ action, seconds }) => Math.round(seconds - queries - (action === 'off' ? 0 : switchSeconds)));
  return times.length === 0 ? undefined : Math.max(0, ...times);
}
