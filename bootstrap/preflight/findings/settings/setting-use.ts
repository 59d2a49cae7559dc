// Findings about limits, such as max_wal_senders, that a server or its data already exceed.
import { getOwn } from '../../../../lib/own-property.ts';
import { walSizeDefaults } from '../../../../lib/postgres/second-server/settings.ts';
import { standbyLimitDefaults } from '../../../../lib/postgres/settings/standby-limits.ts';
import { parseAmount } from '../../../../lib/postgres/settings/values.ts';
import { formatSize, megabyte } from '../../../../lib/units/size.ts';
import type { RegionContext } from '../../../context.ts';
import type { Facts } from '../../../look/facts.ts';
import type { ReplicationSlot, ServerUse } from '../../../server/setting-changes/server-use.ts';
import type { Message } from '../../../../region/messages.ts';
import { predictNodeSettings, type NextSettings } from '../../../server/setting-changes/prediction.ts';
import type { LocateKey } from './settings.ts';

/** PostgreSQL's defaults of the limits that cfha.conf may lack. */
const defaults: Readonly<Record<string, number>> = {
  ...standbyLimitDefaults,
  ...walSizeDefaults,
  max_active_replication_origins: 10,
  max_logical_replication_workers: 4,
  idle_replication_slot_timeout: 0,
};

/** Returns the findings about the running servers that are the region's, or that `cfha adopt` takes over. */
export function listSettingTooLowFindings(context: RegionContext, facts: Facts, locateKey: LocateKey): Message[] {
  return Object.entries(facts.hosts).flatMap(([host, found]) => {
    const use = found.replicationUse;
    if (use === undefined || (found.data.state !== 'ours' && context.adoption !== 'adopt')) return [];
    return listExceededLimits(host, {
      use,
      next: predictNodeSettings(context, found, locateKey),
      version: context.layout.version,
    });
  });
}

type Comparison = { readonly use: ServerUse; readonly next: NextSettings; readonly version: number };

/**
 * Parts of the message SETTING_TOO_LOW. `used`: what exceeds the setting. `needed`: a sufficient value. `or`: another
 * remedy.
 */
type Excess = Readonly<{ setting: string; used: string; needed: string; consequence?: string; or?: string }>;

/**
 * Returns a finding for each setting with which PostgreSQL would not start, would turn a present user away, or would
 * lose a slot.
 */
export function listExceededLimits(host: string, comparison: Comparison): Message[] {
  return [compareReplication, compareWalLevel, compareProcesses, compareSlotLag, compareSlotAge, compareWalSizes]
    .flatMap((compare) => compare(comparison))
    .map((excess) => ({
      code: 'SETTING_TOO_LOW',
      host,
      consequence: 'PostgreSQL would not start again',
      or: '',
      ...findNext(comparison, excess.setting),
      ...excess,
    }));
}

const findNext = ({ next }: Comparison, setting: string): { readonly value: string; readonly at: string } =>
  next.get(setting) ?? { value: String(getOwn(defaults, setting)), at: 'the default' };

const readNext = (comparison: Comparison, setting: string, unit = ''): number =>
  parseAmount(findNext(comparison, setting).value, unit);

/** A limit that is in force already does no new harm. */
const staysSame = (comparison: Comparison, setting: string, unit = ''): boolean =>
  parseAmount(getOwn(comparison.use.limits, setting) ?? '', unit) === readNext(comparison, setting, unit);

function compareCount(
  comparison: Comparison,
  count: number | null | undefined,
  excess: Omit<Excess, 'needed'>,
): Excess[] {
  const needed = String(count);
  return readNext(comparison, excess.setting) < (count ?? 0)
    ? [{ ...excess, needed, used: `${needed} ${excess.used}` }]
    : [];
}

function compareReplication(comparison: Comparison): Excess[] {
  const { slots, origins, receivers } = comparison.use;
  return [
    ...compareCount(comparison, slots.length, {
      setting: 'max_replication_slots',
      used: `replication slots: ${formatSlotNames(slots)}`,
      or: formatDropSlotAdvice(slots),
    }),
    ...compareCount(comparison, origins.length, {
      setting: comparison.version < 18 ? 'max_replication_slots' : 'max_active_replication_origins',
      used: `replication origins of subscriptions: ${origins.join(', ')}`,
    }),
    ...compareCount(comparison, receivers.length, {
      setting: 'max_wal_senders',
      used: `connected receivers: ${receivers.join(', ')}`,
      consequence: 'some receivers could not connect again',
    }),
  ];
}

function compareWalLevel(comparison: Comparison): Excess[] {
  const slots = comparison.use.slots.filter(({ logical }) => logical);
  // From PostgreSQL 19 on, a logical slot raises the level `replica` by itself.
  const sufficient = comparison.version < 19 ? ['logical'] : ['logical', 'replica'];
  if (slots.length === 0 || sufficient.includes(findNext(comparison, 'wal_level').value.toLowerCase())) return [];
  const used = `logical replication slots: ${formatSlotNames(slots)}`;
  return [{ setting: 'wal_level', used, needed: 'logical', or: formatDropSlotAdvice(slots) }];
}

function compareProcesses(comparison: Comparison): Excess[] {
  const { prepared, connections, workers, subscriptions } = comparison.use;
  const consequence = 'some of them could not start again';
  return [
    ...compareCount(comparison, prepared, { setting: 'max_prepared_transactions', used: 'prepared transactions' }),
    ...compareCount(comparison, connections, { setting: 'max_connections', used: 'sessions of clients', consequence }),
    ...compareCount(comparison, workers, { setting: 'max_worker_processes', used: 'background workers', consequence }),
    ...compareCount(comparison, subscriptions, {
      setting: 'max_logical_replication_workers',
      used: 'enabled subscriptions',
      consequence,
    }),
  ].filter(({ setting }) => !staysSame(comparison, setting));
}

const slotLoss = 'the next checkpoint could invalidate that slot, and its consumer would lose the pending changes';

/** A checkpoint keeps the larger of the two sizes, in whole segments (KeepLogSeg in PostgreSQL's xlog.c). */
function compareSlotLag(comparison: Comparison): Excess[] {
  const { slots, segmentBytes } = comparison.use;
  const setting = 'max_slot_wal_keep_size';
  const sizes = [setting, 'wal_keep_size'];
  if (readNext(comparison, setting, 'MB') < 0 || sizes.every((name) => staysSame(comparison, name, 'MB'))) return [];
  const bytes = Math.max(...sizes.map((name) => readNext(comparison, name, 'MB'))) * megabyte;
  const kept = bytes - (bytes % (segmentBytes ?? 1));
  return slots.flatMap((slot) => {
    const retained = slot.retainedBytes ?? 0;
    const used = `the slot ${slot.name}, which retains ${formatSize(retained)} of WAL`;
    const needed = `${Math.ceil((2 * retained) / 1024 / megabyte)}GB`;
    const or = `, or let the consumer catch up${formatDropSlotAdvice([slot])}`;
    return retained > kept ? [{ setting, used, needed, consequence: slotLoss, or }] : [];
  });
}

function compareSlotAge(comparison: Comparison): Excess[] {
  const setting = 'idle_replication_slot_timeout';
  const seconds = readNext(comparison, setting, 's');
  if (seconds === 0 || staysSame(comparison, setting, 's')) return [];
  return comparison.use.slots
    .filter(({ inUse, retainedBytes, idleSeconds }) => !inUse && retainedBytes !== null && (idleSeconds ?? 0) > seconds)
    .map((slot) => ({
      setting,
      used: `the slot ${slot.name}, which has been idle for longer`,
      needed: '0',
      consequence: slotLoss,
      or: formatDropSlotAdvice([slot]),
    }));
}

function compareWalSizes(comparison: Comparison): Excess[] {
  const segment = (comparison.use.segmentBytes ?? 0) / megabyte;
  return Object.keys(walSizeDefaults)
    .filter((setting) => readNext(comparison, setting, 'MB') < 2 * segment)
    .map((setting) => ({ setting, used: `WAL segments of ${segment} MB`, needed: `${2 * segment}MB` }));
}

const formatSlotNames = (slots: readonly ReplicationSlot[]): string => slots.map(({ name }) => name).join(', ');

/** Returns the advice to drop an unused slot, with the command; an empty text if all slots are in use. */
function formatDropSlotAdvice(slots: readonly ReplicationSlot[]): string {
  const unused = slots.find(({ inUse }) => !inUse);
  if (unused === undefined) return '';
  return `, or drop a slot that no receiver needs any more: psql -c "SELECT pg_drop_replication_slot('${unused.name}')"`;
}
