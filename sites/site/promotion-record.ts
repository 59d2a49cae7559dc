// Records what a promotion may lose: each one in the log, and the last one in a file for `cfha status`.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { readText } from '../../lib/host/files/disk.ts';
import { parseJson } from '../../lib/json.ts';
import { listStoredSlots } from '../../lib/postgres/slots/stored.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import { promotionFile } from '../paths.ts';
import type { PossibleLoss } from '../rules/facts.ts';
import { describeLoss } from '../rules/loss/bound.ts';
import { keepCommitsPage } from '../rules/loss/rejoin-warning.ts';
import { recordPromotionEvent } from '../status/history.ts';
import { promotionSchema, type Promotion } from '../status/judge/site-view.ts';
import { writePublicFile } from './public-file.ts';
import { readEvidence } from './saved-evidence.ts';

function listLostSlots({ spec, user }: Site): readonly string[] {
  const own = asServiceUser(user, () => listStoredSlots(spec.postgres.data));
  return (readEvidence().primarySlots ?? []).filter((name) => !own.some((slot) => slot.name === name && slot.isValid));
}

export function recordPromotion(site: Site, loss: PossibleLoss): void {
  const lostSlots = listLostSlots(site);
  const promotion: Promotion = {
    at: new Date(timeOfDayMs()).toISOString(),
    lossSeconds: loss.ms === undefined ? null : Math.ceil(loss.ms / 1000),
    lossBytes: loss.bytes,
    ...(lostSlots.length > 0 && { lostSlots }),
  };
  const advice = `To keep what only ${getOtherSiteSpec(site).host} has, see ${keepCommitsPage}`;
  site.log(
    loss.ms === 0 && loss.bytes === 0
      ? ['INFO', 'This promotion loses no commit']
      : ['WARNING', `This promotion may lose ${describeLoss(loss)}. ${advice}`],
  );
  recordPromotionEvent(site, loss);
  writePublicFile(promotionFile, `${JSON.stringify(promotion)}\n`);
}

export function readLastPromotion(): Promotion | undefined {
  return promotionSchema.safeParse(parseJson(readText(promotionFile))).data;
}
