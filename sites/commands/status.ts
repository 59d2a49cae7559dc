// Collects the facts for `cfha sites status` on one site of the pair.
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import { exists } from '../../lib/host/files/disk.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { isUnitActive } from '../../lib/host/processes/systemd.ts';
import { readArchiveRemedies } from '../archive/records.ts';
import { cronFile, watchUnitName } from '../rules/host-files.ts';
import { queryRetainedWal } from '../wal-retention/slot.ts';
import { findStandbyWalEnd, lookAtSiteForCommand, lookAtOwnServer } from '../site/site-facts.ts';
import { probeFromWitnesses } from '../lease/lease.ts';
import { calculateLagBytes, summarizePairStatus, type PairStatus } from '../rules/pair-status.ts';
import type { Facts } from '../rules/facts.ts';
import { measureRecovery } from '../site/recovery.ts';
import { findFlushedLsn } from '../rules/streaming.ts';
import { listHostNames } from '../config/site-hosts.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import type { ServerStatus } from '../../lib/postgres/server/queries.ts';
import { query } from '../../lib/postgres/client/session.ts';
import { buildLocalConnectionTarget, readLivePidFile } from '../site/local-server.ts';
import { isGuardWorking } from '../gate/guard-unit.ts';
import { isStandbyWithinRegion } from '../rules/region.ts';
import { readLastPromotion } from '../site/promotion-record.ts';

/** The query for a standby's replay lag: seconds since the last replayed commit, or 0 if all received WAL is replayed. */
const replayLagSql = `select case when pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() then 0
 else extract(epoch from now() - pg_last_xact_replay_timestamp()) end::float8 as seconds`;

async function queryReplayLag(site: Site): Promise<number | undefined> {
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  if (target === undefined) return undefined;
  const [answer] = await query(target, (rows) => (rows.length === 0 ? replayLagSql : undefined));
  const seconds = answer !== undefined && 'rows' in answer ? answer.rows[0]?.['seconds'] : undefined;
  return typeof seconds === 'number' ? seconds : undefined;
}

/** Returns the end of WAL on this site: the last received LSN on a standby, or the last written LSN on a primary. */
function findOwnWalEnd(says: ServerStatus | undefined): bigint | undefined {
  return says?.inRecovery === true ? findStandbyWalEnd(says) : says?.written;
}

const formatOptionalLsn = (lsn: bigint | undefined): string | undefined =>
  lsn === undefined ? undefined : formatLsn(lsn);

async function readWatchState({ exec }: Site): Promise<PairStatus['watch']> {
  if (exists(cronFile)) return 'cron';
  const answer = await exec({ argv: ['systemctl', 'is-active', watchUnitName], timeoutMs: 3000 });
  // systemd reports a service that fails at each start as `activating` most of the time.
  return isUnitActive(answer) && answer.stdout.trim() !== 'activating' ? 'runs' : 'stopped';
}

/** Whether the server starts or is being promoted. pg_ctl creates the file `promote`, and PostgreSQL removes it near the end of its WAL. */
function isRecoveryAwaited({ server }: Facts, { spec, user }: Site): boolean {
  return (
    server === 'starting' ||
    (server === 'standby' && asServiceUser(user, () => exists(`${spec.postgres.data}/promote`)))
  );
}

const readGuardState = (): PairStatus['guard'] => (isGuardWorking() ? 'runs' : 'stopped');

const readPromotionOfPrimarySite = (facts: Facts): PairStatus['promotion'] =>
  facts.server === 'primary' || isStandbyWithinRegion(facts) ? readLastPromotion() : undefined;

export async function readPairStatus(site: Site): Promise<PairStatus> {
  const facts = await lookAtSiteForCommand(site);
  const { says } = await lookAtOwnServer(site);
  const here = findOwnWalEnd(says);
  const sent = findFlushedLsn(says?.senders ?? [], listHostNames(getOtherSiteSpec(site)));
  const status = summarizePairStatus(facts, {
    here: formatOptionalLsn(here),
    there: facts.other.answers ? formatOptionalLsn(facts.other.position) : undefined,
    lag: calculateLagBytes(facts, { here, sent }),
    kept: await queryRetainedWal(site).catch(() => undefined),
    watch: await readWatchState(site),
    guard: readGuardState(),
    promotion: readPromotionOfPrimarySite(facts),
    witnessAddresses: site.spec.witnesses?.hosts,
    outside: await probeFromWitnesses(site),
    recovery: isRecoveryAwaited(facts, site) ? await measureRecovery(site) : undefined,
    seconds: facts.server === 'standby' ? await queryReplayLag(site) : undefined,
  });
  return { ...status, archive: site.spec.archive === undefined ? [] : readArchiveRemedies() };
}
