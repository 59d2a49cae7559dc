// The problems of a region that the server of this node shows: its slots, its certificate and the place of its data. Pure.
import type { View } from '../../../lib/pacemaker/cib/region-view.ts';
import type { Problem, ProblemCode, Warning } from '../../../meta/status-problems.ts';
import type { FactsOutsideCib } from '../../facts/facts.ts';
import { parseConninfoOrEmpty } from '../../../lib/postgres/client/conninfo.ts';
import type { HealthState } from '../../../lib/postgres/server/health-state.ts';

type ProblemText = readonly [code: ProblemCode, says: string, todo: string];

const listProblemIf = (holds: boolean, ...[code, says, todo]: ProblemText): readonly Problem[] =>
  holds ? [{ code, says, todo }] : [];

export function findOwnServerProblems(view: View, facts: FactsOutsideCib): readonly Problem[] {
  return [
    ...(verifiesCertificates(view) ? findCertificateExpiryWarning(facts) : []).map((one) => ({
      ...one,
      says: `unsure: ${one.says}`,
    })),
    ...listProblemIf(
      hasUnlimitedSlots(view, facts.local),
      'SLOTS_UNLIMITED',
      'unsure: the slot of an absent standby retains WAL until the disk of the primary is full (max_slot_wal_keep_size = -1)',
      `on each node: alter system set max_slot_wal_keep_size = '${suggestSlotLimit(facts.local?.slots ?? [])}'; select pg_reload_conf()`,
    ),
    ...listProblemIf(
      facts.copyObstacle !== undefined,
      'CLONE_IMPOSSIBLE',
      `unsure: this node cannot be cloned, although the parameter rejoin allows it: ${facts.copyObstacle ?? ''}`,
      'move the data directory below the mount point, with pg_wal inside it; or set rejoin=rewind',
    ),
    ...listProblemIf(
      formatUnusedSlotNames(facts.local) !== '',
      'SLOTS_UNUSED',
      `unsure: logical slots of a former primary retain WAL on this standby: ${formatUnusedSlotNames(facts.local)}`,
      'if no client will read them again, here: select pg_drop_replication_slot(NAME); or set logical_slots=drop',
    ),
  ];
}

export function findOwnServerWarnings(view: View, facts: FactsOutsideCib): readonly Warning[] {
  return [...(facts.warnings ?? []), ...(verifiesCertificates(view) ? [] : findCertificateExpiryWarning(facts))];
}

/** True if replication slots can retain WAL without a limit: max_slot_wal_keep_size is -1 on this node. */
function hasUnlimitedSlots({ parameters }: View, local: HealthState | undefined): boolean {
  const wanted = (parameters['replication_slot_name'] ?? '') !== '';
  return local?.slotLimit === '-1' && (wanted || local.slots.length > 0);
}

/** A limit below the WAL that a slot retains would invalidate that slot. */
export function suggestSlotLimit(slots: readonly { readonly retainedBytes: number | null }[]): string {
  return `${Math.max(4, ...slots.map(({ retainedBytes }) => Math.ceil((2 * (retainedBytes ?? 0)) / 2 ** 30)))}GB`;
}

/** Returns the names of unused logical slots on this standby; `cfha verify` checks the other nodes. */
function formatUnusedSlotNames(local: HealthState | undefined): string {
  return local?.inRecovery === true ? local.slots.flatMap((slot) => (slot.isUnused ? slot.name : [])).join(', ') : '';
}

const certificateWarningMs = 30 * 86_400_000;

/**
 * True if standbys verify the primary's TLS certificate. Such standbys cannot reconnect after the certificate has expired, although open
 * connections stay. So an expiring certificate then counts as a failover problem, not only as a warning.
 */
const verifiesCertificates = ({ parameters }: View): boolean =>
  parseConninfoOrEmpty(parameters['primary_conninfo_opt'])['sslmode']?.startsWith('verify-') === true;

function findCertificateExpiryWarning(facts: FactsOutsideCib): readonly (Problem & Warning)[] {
  const { certificateExpiry: expiry, now } = facts;
  if (expiry == null || expiry.getTime() - now.getTime() > certificateWarningMs) return [];
  const date = expiry.toISOString().slice(0, 10);
  return [
    {
      code: 'CERTIFICATE_EXPIRES',
      says: `the TLS certificate of this node's server is valid until ${date}; after that, standbys and clients cannot verify it`,
      todo: 'renew it: cfha certificates REGION.yaml --renew, then cfha bootstrap REGION.yaml',
    },
  ];
}
