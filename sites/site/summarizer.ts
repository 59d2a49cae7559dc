// Pauses and resumes the WAL summarizer of a site that is a single server. In a region, the agent does that.
import { findProcess } from '../../lib/host/processes/processes.ts';
import { listStepsBeforeStart, readSummarizerFiles, takeSummarizerStep } from '../../lib/postgres/summarizer/pause.ts';
import {
  decideSummarizerStep,
  describeSummarizerStep,
  listStepsForPromotion,
  type PromotedServer,
  type SummarizerStep,
} from '../../lib/postgres/summarizer/rule.ts';
import type { Site } from '../config/site.ts';
import type { Facts } from '../rules/facts.ts';
import { readLivePidFile } from './local-server.ts';

type OwnServer = Pick<Site, 'spec' | 'user' | 'log'>;

const locateData = ({ spec, user }: OwnServer) => ({ data: spec.postgres.data, user });

export async function pauseSummarizerBeforeStart(site: OwnServer): Promise<void> {
  for (const step of listStepsBeforeStart(locateData(site))) await takeAndLog(step, site);
}

export async function tendSummarizerForPromotion(site: OwnServer, server?: PromotedServer): Promise<void> {
  for (const step of listStepsForPromotion(server)) await takeAndLog(step, site);
}

/**
 * Pauses a summarizer that is or can get stuck, and resumes it when that is safe. Call it with the site's lock, outside
 * a promotion.
 */
export async function tendSummarizer(
  site: OwnServer,
  { summarizer, region, isPaused }: Pick<Facts, 'summarizer' | 'region' | 'isPaused'>,
): Promise<void> {
  if (summarizer === undefined || region !== undefined || isPaused === true) return;
  const step = decideSummarizerStep(summarizer, readSummarizerFiles(locateData(site)));
  if (step !== undefined) await takeAndLog(step, site);
}

async function takeAndLog(step: SummarizerStep, site: OwnServer): Promise<void> {
  const file = readLivePidFile(site);
  const failure = await takeSummarizerStep(step, locateData(site), file && findProcess(file.pid));
  site.log(
    failure === undefined
      ? ['INFO', describeSummarizerStep(step)]
      : ['WARNING', `The step "${step.do}" has failed: ${failure}`],
  );
}
