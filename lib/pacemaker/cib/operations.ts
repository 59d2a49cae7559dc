// Reads the history of a resource's operations on a node, as Pacemaker records it in the CIB (lrm_resource,
// lrm_rsc_op). The functions do no I/O. Source: Pacemaker Explained, "Status -- Here be dragons".
import { getOwn } from '../../own-property.ts';
import { child, children, getElementId, readNvpairs, type Element, type Values } from './element.ts';
import { parseScore } from './values.ts';

export type InstanceRole = 'Promoted' | 'Unpromoted';

/** Returns the call-id of an operation, which rises with each call; -1 if the operation has not finished. */
export const readCallId = (operation: Values): number => Number(operation['call-id'] ?? -1);

/**
 * Returns the history entries of a resource on a node. The id of a clone's instance may have a number: `postgresql:0`.
 */
export function listHistoryEntries(nodeState: Element | undefined, resource: string): readonly Element[] {
  const entries = children(child(child(nodeState, 'lrm'), 'lrm_resources'), 'lrm_resource');
  return entries.filter((entry) => getElementId(entry).replace(/:\d+$/, '') === resource);
}

/** Returns the recorded operations of a resource on a node, in no particular order. */
export function listOperations(nodeState: Element | undefined, resource: string): readonly Values[] {
  const operations = listHistoryEntries(nodeState, resource).flatMap((entry) => children(entry, 'lrm_rsc_op'));
  return operations.map(({ attributes }) => attributes);
}

/** Returns the operations that have finished, in the order in which they were called. */
export function selectFinishedOperations(operations: readonly Values[]): readonly Values[] {
  return operations.filter((one) => readCallId(one) >= 0).toSorted((a, b) => readCallId(a) - readCallId(b));
}

/**
 * Returns true for a non-recurring operation, whose interval is 0. Pacemaker records only the last such operation and
 * the last failure.
 */
export function isNonRecurring({ interval }: Values): boolean {
  return (Number(interval ?? '0') || 0) === 0;
}

const hasFailureCode = (operation: Values, successCodes: readonly string[]): boolean =>
  !successCodes.includes(operation['rc-code'] ?? '');

/**
 * Returns true for the extra history entry in which Pacemaker keeps the last failure. That entry remains after a later
 * success.
 */
const isLastFailureRecord = (operation: Values): boolean => /_last_failure_\d+$/.test(operation['id'] ?? '');

/**
 * Returns the exit reason of the last failed operation. Code 7, not running, is a failure of a recurring monitor, but
 * not of a probe.
 */
export function findLastExitReason(nodeState: Element | undefined, resource: string): string | undefined {
  const hasReason = (one: Values) =>
    hasFailureCode(one, isNonRecurring(one) ? ['0', '7', '8'] : ['0', '8']) && (one['exit-reason'] ?? '') !== '';
  return selectFinishedOperations(listOperations(nodeState, resource)).findLast(hasReason)?.['exit-reason'];
}

/**
 * Returns true if the last finished operation has failed. Either its exit code is not in `successCodes`, or it is a
 * recurring monitor with an unexpected result. Pacemaker writes such a result only to the entry of the last failure,
 * under the monitor's call-id. The monitor's own entry keeps its last success, and gets a later time if the monitor
 * succeeds again.
 */
export function hasFailed(
  nodeState: Element | undefined,
  resource: string,
  successCodes: readonly string[] = ['0', '7'],
): boolean {
  const operations = selectFinishedOperations(listOperations(nodeState, resource));
  const last = operations.findLast((one) => !isLastFailureRecord(one));
  const failure = operations.findLast((one) => isLastFailureRecord(one) && !isNonRecurring(one));
  if (last === undefined) return failure !== undefined;
  return hasFailureCode(last, successCodes) || (failure !== undefined && !isLater(last, failure));
}

/**
 * The OCF exit codes of an invalid parameter, an unknown action, a lack of privileges, a missing program and a wrong
 * configuration.
 */
const hardFailureCodes: readonly (string | undefined)[] = ['2', '3', '4', '5', '6'];

/**
 * Returns true if an operation has failed in a way that needs a repair, and no start or probe has followed. Pacemaker
 * keeps the resource off such a node, whatever the fail count. Source: `unpack_rsc_op` in Pacemaker's
 * lib/pengine/unpack.c.
 */
export function hasHardFailure(nodeState: Element | undefined, resource: string): boolean {
  const operations = listOperations(nodeState, resource);
  const failure = operations.find((one) => isLastFailureRecord(one) && hardFailureCodes.includes(one['rc-code']));
  const attempts = operations.filter(({ operation }) => operation !== 'stop' && operation !== 'demote');
  return failure !== undefined && !attempts.some((one) => isLater(one, failure));
}

function isLater(one: Values, other: Values): boolean {
  const readTime = (operation: Values): number => Number(operation['last-rc-change'] ?? 0);
  return (readCallId(one) - readCallId(other) || readTime(one) - readTime(other)) > 0;
}

/**
 * Returns true if the operation history has a failed start. `hasFailed` does not show a failed start, because Pacemaker
 * then runs a stop, which succeeds.
 */
export function hasFailedStart(nodeState: Element, resource: string): boolean {
  return listOperations(nodeState, resource).some((one) => isLastFailureRecord(one) && one['operation'] === 'start');
}

/**
 * `dormant`: the record has the present parameters. `restarts`: it has former ones, so Pacemaker restarts the instance
 * after each promotion.
 */
export type LeftFailure = 'dormant' | 'restarts';

/**
 * Returns the state of a failed start's record that has lost its fail count; undefined if there is none. Such a record
 * never expires. After a promotion or demotion it is the only start in the history, so Pacemaker takes its parameters
 * for those of the running instance. Source: `check_operation_expiry` and `calculate_active_ops` in Pacemaker's
 * lib/pengine/unpack.c.
 */
export function findLeftFailure(nodeState: Element | undefined, resource: string): LeftFailure | undefined {
  const operations = listOperations(nodeState, resource).filter(isNonRecurring);
  const failure = operations.find((one) => isLastFailureRecord(one) && one['operation'] === 'start');
  const last = operations.find((one) => one['id']?.endsWith('_last_0') === true);
  // The count of a new failure follows its record.
  if (failure === undefined || last === undefined || readCallId(last) === readCallId(failure)) return undefined;
  const transient = readNvpairs(children(child(nodeState, 'transient_attributes'), 'instance_attributes'));
  if (sumFailCounts(transient, resource) > 0) return undefined;
  return last['op-digest'] === failure['op-digest'] ? 'dormant' : 'restarts';
}

/** Returns the name of the operation that Pacemaker waits for: start, promote, demote or stop. */
export function findPendingOperation(nodeState: Element | undefined, resource: string): string | undefined {
  const isPending = (one: Values) => readCallId(one) < 0 && isNonRecurring(one) && one['operation'] !== 'monitor';
  return listOperations(nodeState, resource).find(isPending)?.['operation'];
}

/** The name and duration of the last non-recurring operation, such as a start. */
export type OperationTime = { readonly operation: string; readonly seconds: number };

/**
 * Returns the duration of a resource's last non-recurring operation on a node, such as a start; undefined unless its
 * exit code was 0.
 */
export function findLastOperationTime(nodeState: Element | undefined, resource: string): OperationTime | undefined {
  const last = selectFinishedOperations(listOperations(nodeState, resource)).findLast(isNonRecurring);
  const milliseconds = Number(last?.['exec-time'] ?? 'none');
  if (last?.['rc-code'] !== '0' || Number.isNaN(milliseconds)) return undefined;
  return { operation: last['operation'] ?? '', seconds: milliseconds / 1000 };
}

/**
 * Returns true if a recurring monitor runs. A stop ends the recurring monitors, but their records remain. So a monitor
 * still runs only if it was called after the last non-recurring operation.
 */
export function isMonitored(operations: readonly Values[]): boolean {
  const last = selectFinishedOperations(operations).findLast(
    (one) => one['operation'] !== 'notify' && isNonRecurring(one),
  );
  return operations.some((one) => !isNonRecurring(one) && (last === undefined || readCallId(one) > readCallId(last)));
}

/**
 * Returns true if the resource runs on the node. A pending operation counts as not running: during a start, the history
 * may still show the previous run.
 */
export function isResourceRunning(nodeState: Element, resource: string): boolean {
  const last = selectFinishedOperations(listOperations(nodeState, resource)).at(-1);
  const started = ['start', 'monitor'].includes(last?.['operation'] ?? '') && last?.['rc-code'] === '0';
  return started && findPendingOperation(nodeState, resource) === undefined;
}

/**
 * Returns the sum of a resource's fail counts on a node. Each operation has its own fail count:
 * `fail-count-postgresql#monitor_3000`.
 */
export function sumFailCounts(transient: Values, resource: string): number {
  const counts = Object.entries(transient).filter(([name]) => name.startsWith(`fail-count-${resource}#`));
  return counts.reduce((sum, [, count]) => sum + (parseScore(count) ?? 0), 0);
}

/** Returns the time of a resource's last failed operation on a node, in seconds since 1970. */
export function findLastFailureTime(transient: Values, resource: string): number | undefined {
  const times = Object.entries(transient)
    .filter(([name]) => name.startsWith(`last-failure-${resource}#`))
    .map(([, time]) => Number(time))
    .filter((time) => time > 0);
  return times.length === 0 ? undefined : Math.max(...times);
}

/**
 * Returns the role of an instance, from its operations. A pending operation has call-id -1. The record of that
 * operation replaces the record of the last non-recurring operation, but the records of older monitors remain. The
 * finished operations alone may therefore show an outdated role, so a pending operation can override the role that they
 * show.
 */
export function findInstanceRole(operations: readonly Values[]): InstanceRole | undefined {
  const finished = selectFinishedOperations(operations);
  const role = finished.reduce<InstanceRole | undefined>(findRoleAfter, undefined);
  const pending = operations.find((operation) => readCallId(operation) < 0 && isNonRecurring(operation));
  return pending === undefined ? role : findRoleDuring(pending, role, finished.at(-1));
}

/**
 * Returns the role that a pending operation implies. Pacemaker demotes only a promoted instance, promotes only a
 * started one, and starts only a stopped one.
 */
function findRoleDuring(
  { operation }: Values,
  before: InstanceRole | undefined,
  last: Values | undefined,
): InstanceRole | undefined {
  switch (operation) {
    case 'start':
      return undefined;
    case 'promote':
      return 'Unpromoted';
    case 'demote':
      return 'Promoted';
    case 'stop': // Pacemaker demotes before it stops; a demote stays in the history only if it failed.
      return last?.['operation'] === 'demote' ? before : 'Unpromoted';
    default:
      return before;
  }
}

/** The role for each OCF exit code of a monitor: 0 is running, 8 is promoted, 9 is promoted and failed. */
const rolesByMonitorCode: Readonly<Record<string, InstanceRole | undefined>> = {
  '0': 'Unpromoted',
  '8': 'Promoted',
  '9': 'Promoted',
};

function findRoleAfter(before: InstanceRole | undefined, operation: Values): InstanceRole | undefined {
  const code = operation['rc-code'] ?? '';
  switch (operation['operation']) {
    case 'monitor':
      return code === '7' ? undefined : (getOwn(rolesByMonitorCode, code) ?? before);
    case 'start':
      return code === '0' ? 'Unpromoted' : before;
    case 'promote': // Pacemaker counts an instance whose promotion failed as promoted until it is demoted.
      return 'Promoted';
    case 'demote':
      return code === '0' ? 'Unpromoted' : before;
    case 'stop':
      return code === '0' ? undefined : before;
    default:
      return before;
  }
}
