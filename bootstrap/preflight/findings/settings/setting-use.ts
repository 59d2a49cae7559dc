// Findings about settings, such as max_wal_senders, that are too low for the existing replication slots, connected receivers or replication
// origins.
import { getOwn } from '../../../../lib/own-property.ts';
import { parseConfigText } from '../../../../lib/postgres/settings/config-text.ts';
import { parseIntegerSetting } from '../../../../lib/postgres/settings/standby-limits.ts';
import type { RegionContext } from '../../../context.ts';
import { formatServerSettings } from '../../../files/server-settings.ts';
import type { Facts, HostFacts, ReplicationSlot } from '../../../look/facts.ts';
import type { Message } from '../../../messages/messages.ts';
import type { LocateKey } from './settings.ts';

/** PostgreSQL's default of max_active_replication_origins. The other checked settings need no default here, because cfha.conf sets them. */
const defaultOriginLimit = '10';

/** The value that a setting will have after the next start of PostgreSQL, and where that value is set. */
type SettingAfterRestart = { readonly setting: string; readonly value: string; readonly at: string };

/** Returns a finding for each setting that is too low: PostgreSQL would not start again, or a standby or subscriber could not reconnect. */
export function listSettingTooLowFindings(context: RegionContext, facts: Facts, locateKey: LocateKey): Message[] {
  const originLimit = context.layout.version < 18 ? 'max_replication_slots' : 'max_active_replication_origins';
  return Object.entries(facts.hosts).flatMap(([host, found]) => {
    if (found.replicationUse === undefined) return [];
    const { slots, receivers, origins } = found.replicationUse;
    const next = (name: string) => findSettingAfterRestart(context, name, { found, locateKey });
    return [
      ...listSlotLimitFindings(host, slots, next('max_replication_slots')),
      ...listLogicalSlotFindings(host, slots, next('wal_level')),
      ...listOriginLimitFindings(host, origins, next(originLimit)),
      ...listReceiverLimitFindings(host, receivers, next('max_wal_senders')),
    ];
  });
}

/** Returns a setting's value for the next start of PostgreSQL: from the last line that overrides cfha.conf, or else from cfha.conf. */
function findSettingAfterRestart(
  { spec, layout }: RegionContext,
  setting: string,
  { found, locateKey }: { readonly found: HostFacts; readonly locateKey: LocateKey },
): SettingAfterRestart {
  const line = found.settingLines?.findLast(({ name, last, error }) => name === setting && last && error === '');
  if (line !== undefined) return { setting, value: line.value, at: `${line.file} line ${String(line.line)}` };
  const isInFile = getOwn(spec.postgres.settings, setting) !== undefined;
  const at = isInFile ? locateKey(`postgres.settings.${setting}`) : 'the default';
  const own = parseConfigText(formatServerSettings(spec, layout)).findLast(({ name }) => name === setting);
  return { setting, value: own?.value ?? defaultOriginLimit, at };
}

const failedStartConsequence = 'PostgreSQL would not start again';

/** Parts of the message SETTING_TOO_LOW. `used`: what exceeds the setting. `needed`: the lowest sufficient value. `or`: another remedy. */
type TooLowDetails = {
  readonly used: string;
  readonly needed: string;
  readonly consequence?: string;
  readonly or?: string;
};

function buildTooLowFinding(
  host: string,
  next: SettingAfterRestart,
  { used, needed, consequence = failedStartConsequence, or = '' }: TooLowDetails,
): Message {
  return { code: 'SETTING_TOO_LOW', host, ...next, used, consequence, needed, or };
}

function listSlotLimitFindings(host: string, slots: readonly ReplicationSlot[], next: SettingAfterRestart): Message[] {
  if (!isLimitBelow(next, slots.length)) return [];
  const needed = String(slots.length);
  const used = `${needed} replication slots: ${formatSlotNames(slots)}`;
  return [buildTooLowFinding(host, next, { used, needed, or: formatDropSlotAdvice(slots) })];
}

function listLogicalSlotFindings(host: string, all: readonly ReplicationSlot[], next: SettingAfterRestart): Message[] {
  const slots = all.filter(({ logical }) => logical);
  if (slots.length === 0 || next.value.toLowerCase() === 'logical') return [];
  const used = `logical replication slots: ${formatSlotNames(slots)}`;
  return [buildTooLowFinding(host, next, { used, needed: 'logical', or: formatDropSlotAdvice(slots) })];
}

function listOriginLimitFindings(host: string, origins: readonly string[], next: SettingAfterRestart): Message[] {
  if (!isLimitBelow(next, origins.length)) return [];
  const needed = String(origins.length);
  const used = `${needed} replication origins of subscriptions: ${origins.join(', ')}`;
  return [buildTooLowFinding(host, next, { used, needed })];
}

function listReceiverLimitFindings(host: string, receivers: readonly string[], next: SettingAfterRestart): Message[] {
  if (!isLimitBelow(next, receivers.length)) return [];
  const needed = String(receivers.length);
  const used = `${needed} connected receivers: ${receivers.join(', ')}`;
  return [buildTooLowFinding(host, next, { used, needed, consequence: 'some receivers could not connect again' })];
}

const isLimitBelow = ({ value }: SettingAfterRestart, used: number): boolean =>
  (parseIntegerSetting(value) ?? Infinity) < used;

const formatSlotNames = (slots: readonly ReplicationSlot[]): string => slots.map(({ name }) => name).join(', ');

/** Returns the advice to drop an unused slot, with the command; an empty text if all slots are in use. */
function formatDropSlotAdvice(slots: readonly ReplicationSlot[]): string {
  const unused = slots.find(({ inUse }) => !inUse);
  if (unused === undefined) return '';
  return `, or drop a slot that no receiver needs any more: psql -c "SELECT pg_drop_replication_slot('${unused.name}')"`;
}
