// Plans the rolling update of a pair. Throws `OperationalError` for a refusal, and changes nothing.
import type { Procedure } from '../../../lib/node/procedure/record.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { TransactionNotes, TransactionOptions } from '../../../lib/postgres/transactions/long.ts';
import { findVersionRefusal } from '../../../lib/postgres/versions.ts';
import type { ProcedureRequest } from '../../../operate/update/plan.ts';
import { describeStart, readProcedure, type ProcedurePlan } from '../../../operate/update/procedure.ts';
import { asPostgresArgv, listNodes, runOn } from '../../../operate/update/region.ts';
import { explainSwitchoverRefusal, planAbandonment, planRollingSteps } from '../../../operate/update/rolling-plan.ts';
import { mindTransactions } from '../../../operate/update/transactions.ts';
import type { PairSpec } from '../../config/schema.ts';
import { remoteCommand } from '../../paths.ts';
import { sendPauseRequest } from '../../pause/messages.ts';
import { listPauseStates } from '../../pause/rules.ts';
import { findServingSite, listProtectionGaps } from '../protection.ts';
import { expectProtection, listPairUpdateSteps, queryBothSites, type ConnectedPair } from './steps.ts';

/** `version`: the major version in the sites file. */
type PairUpdateRequest = ProcedureRequest & TransactionOptions & Readonly<{ version: number | undefined }>;

export async function planPairUpdate(
  pair: ConnectedPair,
  request: PairUpdateRequest,
  startMs: number,
): Promise<ProcedurePlan & TransactionNotes> {
  const recorded = await readProcedure(pair);
  if (request.back === true) {
    if (recorded === undefined) throw new OperationalError('no update is in progress');
    return planAbandonment(recorded);
  }
  const procedure =
    recorded !== undefined && (await mustKeepRoles(pair, recorded))
      ? recorded
      : { ...(await beginProcedure(pair, request, startMs)), finished: recorded?.finished ?? [] };
  const switchBack = decideSwitchBack(pair.config, procedure.primary, request.switchBack);
  const steps = listPairUpdateSteps(pair, procedure, { ...request, switchBack });
  const { user } = pair.config.postgres;
  const findPrimary = async () => {
    const node = findServingSite(await queryBothSites(pair));
    return node === undefined ? undefined : { node, ...procedure.from, user };
  };
  return mindTransactions({ ...pair, findPrimary }, await planRollingSteps(pair, { procedure, steps, user }), request);
}

/**
 * Until a site is out of service, the update starts over with the present roles, and keeps only the steps of the
 * witnesses. An interrupted step may have left a witness or the standby down, which is no reason to refuse.
 */
async function mustKeepRoles(pair: ConnectedPair, { finished, successor }: Procedure): Promise<boolean> {
  return finished.includes(`standby:${successor}`) || listProtectionGaps(await queryBothSites(pair)).length > 0;
}

/** An update ends with a standby that takes over by itself, if the pair has such a site. `wanted`: --switch-back. */
export function decideSwitchBack(
  { first, failover }: Pick<PairSpec, 'first' | 'failover'>,
  primary: string,
  wanted?: boolean,
): boolean {
  if (failover.rejoin === true || failover.automatic === false) return wanted === true;
  const isNeeded = primary === first.host;
  if (wanted === !isNeeded)
    throw new OperationalError(
      `without failover.rejoin, only the second site takes over, so the update must end with ${first.host} as the primary. Leave out the option about switching back`,
    );
  return isNeeded;
}

async function beginProcedure(
  pair: ConnectedPair,
  { version }: PairUpdateRequest,
  startMs: number,
): Promise<Procedure> {
  await expectProtection(pair);
  const pauses = await Promise.all(listNodes(pair).map((host) => sendPauseRequest(pair.hosts, host, { do: 'look' })));
  if (listPauseStates(pauses).some(({ isPaused }) => isPaused))
    throw new OperationalError('the pair is paused. End the pause: cfha resume');
  const primary = findServingSite(await queryBothSites(pair));
  if (primary === undefined) throw new OperationalError('no site accepts clients. See cfha status');
  const { data, programs: bindir, user } = pair.config.postgres;
  const present = Number(await runOn(pair, primary, asPostgresArgv(['head', '-c', '3', `${data}/PG_VERSION`], user)));
  const refusal = findVersionRefusal(present);
  if (refusal !== undefined) throw new OperationalError(refusal);
  if (version !== undefined && version !== present)
    throw new OperationalError(
      `postgres.version is ${version}, but the pair runs ${present}. A pair has no major upgrade`,
    );
  const successor = listNodes(pair).find((node) => node !== primary) ?? '';
  await runOn(pair, successor, [...remoteCommand, 'switchover', '--plan']).catch(explainSwitchoverRefusal);
  const from = { data, bindir };
  return {
    ...describeStart(startMs),
    kind: 'rolling update',
    primary,
    successor,
    from,
    to: from,
    promotions: '',
    target: [],
  };
}
