// The lines of `cfha sites status` about one site, which scripts read. Pure.
import { unknownWriteCode } from '../../meta/status/problems.ts';
import { describeLoss } from '../rules/loss/bound.ts';
import { formatPairPromises } from '../rules/pair-promises.ts';
import type { JudgedSiteStatus, PairStatus } from '../rules/pair-status.ts';
import { formatRetention } from '../wal-retention/policy.ts';
import { isStreamFlowing, selectLag } from './judge/pair.ts';

const formatWalPosition = (timeline: number | undefined, position: string | undefined): string =>
  `${timeline === undefined ? '' : `, timeline ${timeline}`}${position === undefined ? '' : ` at ${position}`}`;

const formatRegion = (region: PairStatus['here']['region']): string =>
  region === undefined ? '' : `, node of ${region.name}${region.role === undefined ? '' : ` (${region.role})`}`;

export const formatOwnSite = ({ server, timeline, position, gate, epoch, region }: PairStatus['here']): string =>
  `${server}${formatWalPosition(timeline, position)}, gate ${gate}, epoch ${epoch}${formatRegion(region)}`;

export function formatLag(statuses: readonly PairStatus[]): string {
  const lag = selectLag(statuses);
  if (lag?.bytes === undefined) return isStreamFlowing(statuses) === false ? 'unknown: no standby streams' : 'unknown';
  return `${lag.bytes} bytes${lag.seconds === undefined ? '' : `, ${lag.seconds.toFixed(1)} s`}`;
}

export function formatPromotion({ here, promotion }: PairStatus): readonly string[] {
  if (promotion === undefined) return [];
  const { at, lossSeconds, lossBytes: bytes, lostSlots } = promotion;
  const loss = describeLoss({ ms: lossSeconds === null ? undefined : lossSeconds * 1000, bytes });
  const slots =
    lostSlots === undefined ? '' : `; the consumers of these lost slots lack changes: ${lostSlots.join(', ')}`;
  return [`promoted   ${here.region?.name ?? here.host} at ${at}; possible loss: ${loss}${slots}`];
}

export const formatArchiveFindings = ({ archive = [] }: PairStatus): readonly string[] =>
  archive.map((what) => `WAL archive: ${what}`);

export function formatPairStatus(status: JudgedSiteStatus): string {
  const { here, there, witnesses, lease, outside, kept, promises } = status;
  const lines = [
    `writable   ${describeWritableSite(status)}`,
    `${here.host} (here)   ${formatOwnSite(here)}`,
    `${there.host}   ${there.server}${formatWalPosition(there.timeline, there.position)}`,
    `lag   ${formatLag([status])}`,
    ...(witnesses === undefined
      ? ['witnesses   none', ...formatPairPromises(promises)]
      : [
          `witnesses   ${witnesses.answer} of ${witnesses.of} answer, ${witnesses.needed} are needed to take over, epoch ${witnesses.epoch}`,
        ]),
    ...(lease === undefined ? [] : [`lease   ${lease.holder ?? 'no site'}`]),
    ...(outside === undefined || isShutAsStandby(status)
      ? []
      : [`port   ${outside.reached} of ${outside.tried} witnesses reach the PostgreSQL port of ${here.host}`]),
    ...(kept === undefined ? [] : [`kept   ${formatRetention(kept)}`]),
    ...formatPromotion(status),
    `to do   ${status.todo}`,
    ...formatArchiveFindings(status),
  ];
  return `${lines.join('\n')}\n`;
}

const isShutAsStandby = ({ here, outside }: PairStatus): boolean => here.server === 'standby' && outside?.reached === 0;

function describeWritableSite({ writable, not_writable: reason }: JudgedSiteStatus): string {
  if (writable === 'here' && reason === unknownWriteCode) return 'unknown';
  return writable === 'there, if its gate is open' && reason === null ? 'there' : writable;
}
