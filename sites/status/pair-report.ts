// The status of a pair, from the reports of its hosts. A host reports only its own gate, its own services, and the
// voters that it reaches. So only the combination is complete. Pure.
import { formatAnswer, formatStatus } from '../../status/present/status-text.ts';
import { describeLoss } from '../rules/loss/bound.ts';
import { formatRetention } from '../wal-retention/policy.ts';
import { buildPairAnswers, type PairAnswers } from './answers.ts';
import { isInDoubt, judgePair } from './judge/judgement.ts';
import { derivePair, isServing } from './judge/pair.ts';
import type { Promotion, SiteReport, SiteView } from './judge/site-view.ts';
import { mayAcceptClients } from './judge/writing.ts';

/** The keys of a region's status, and the report of each host. */
export type PairReport = Omit<PairAnswers, 'code' | 'writable'> & {
  /** 0: healthy. 1: unknown whether clients can write. 3: writable, but a failover would fail. 4: not writable. */
  readonly code: 0 | 1 | 3 | 4;
  /** Null if that is unknown, as when a site that may accept clients has not reported. */
  readonly writable: boolean | null;
  readonly sites: readonly SiteReport[];
};

/** `file`: the sites file, if the advice is to be typed on the administrator's host. */
export function combineSiteReports(sites: readonly SiteReport[], file?: string): PairReport {
  const pair = derivePair(sites, file);
  const judgement = judgePair(pair);
  const answers = buildPairAnswers(judgement);
  const isServed = pair.views.some(isServing);
  if (!isServed && pair.silent.some((site) => mayAcceptClients(site, pair.views)))
    return { ...answers, code: 1, writable: null, sites };
  const code = isServed ? answers.code : 4;
  return { ...answers, code, writable: isInDoubt(judgement) ? null : code !== 4, sites };
}

/** Returns the answers in the layout of a region. The lines about each host count as evidence. */
export function formatPairReport(report: PairReport, verbose = false): string {
  const { code, not_writable: reason, sites } = report;
  const answers = formatStatus({ ...report, code: code === 1 ? 3 : code, writable: reason === null }, { verbose });
  if (!verbose) return answers;
  const lines = sites.flatMap((site) =>
    formatAnswer(site.host, 'silent' in site ? [`no status (${site.silent})`] : describeHost(site.status), Infinity),
  );
  return `${answers}\n${lines.join('\n')}\n`;
}

function describeServer({ server, timeline, position, gate, epoch, region }: SiteView['here']): string {
  const state = [
    server,
    timeline !== undefined && `timeline ${timeline}${position === undefined ? '' : ` at ${position}`}`,
    `gate ${gate}`,
    `epoch ${epoch}`,
    region && `node of ${region.name}${region.role === undefined ? '' : ` (${region.role})`}`,
  ];
  return state.filter(Boolean).join(', ');
}

function describeHost({ here, witnesses, lease, outside, kept, promotion }: SiteView): readonly (string | undefined)[] {
  const isPortTested = outside !== undefined && (here.server !== 'standby' || outside.reached > 0);
  return [
    describeServer(here),
    witnesses &&
      `${witnesses.answer} of ${witnesses.of} witnesses answer, ${witnesses.needed} are needed to take over, epoch ${witnesses.epoch}; lease: ${lease?.holder ?? 'no site'}`,
    isPortTested ? `${outside.reached} of ${outside.tried} witnesses reach its PostgreSQL port` : undefined,
    kept && formatRetention(kept),
    promotion && describePromotion(promotion),
  ];
}

function describePromotion({ at, lossSeconds, lossBytes: bytes, lostSlots }: Promotion): string {
  const loss = describeLoss({ ms: lossSeconds === null ? undefined : lossSeconds * 1000, bytes });
  const text = `promoted at ${at}; possible loss: ${loss}`;
  if (lostSlots === undefined) return text;
  return `${text}; the consumers of these lost slots lack changes: ${lostSlots.join(', ')}`;
}
