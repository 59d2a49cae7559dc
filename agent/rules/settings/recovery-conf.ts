// Builds recovery.conf, the file with the standby's settings, in the order and form that the pgsql agent uses.
import { quoteConfigValue } from '../../../lib/postgres/settings/config-text.ts';
import type { AgentCall } from '../../invocation.ts';
import { formatReceiverConninfo, buildSlotName } from './primary-conninfo.ts';
import { listReplayDelaySettings } from '../../../lib/postgres/recovery/replay-delay.ts';

/** Returns the name of this node's replication slot; empty if it has none. */
export function buildOwnSlotName(call: AgentCall): string {
  return call.parameters.replication_slot_name === '' ? '' : buildSlotName(call.node, call);
}

/**
 * Returns the text of recovery.conf. With `isolated`, the file names no primary and no WAL archive. So the server
 * receives no WAL even if a program other than the agent starts it.
 */
export function formatRecoveryConf(
  call: AgentCall,
  { isolated = false, delaySeconds = 0 }: { readonly isolated?: boolean; readonly delaySeconds?: number } = {},
): string {
  const p = call.parameters;
  const optional: readonly (readonly [string, string])[] = [
    ['archive_cleanup_command', p.archive_cleanup_command],
    ['recovery_end_command', p.recovery_end_command],
    ['primary_slot_name', buildOwnSlotName(call)],
    ...listReplayDelaySettings(delaySeconds),
  ];
  const lines = [
    `primary_conninfo = ${quoteConfigValue(isolated ? '' : formatReceiverConninfo(call))}`,
    `restore_command = ${quoteConfigValue(isolated ? '' : p.restore_command)}`,
    `recovery_target_timeline = 'latest'`,
    ...optional.filter(([, value]) => value !== '').map(([name, value]) => `${name} = ${quoteConfigValue(value)}`),
  ];
  return lines.map((line) => `${line}\n`).join('');
}
