// The campaign as cases of a suite. Each kind of region has a testbed; `--jobs` of them are played at a time.
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { resultsFolder } from '../../../harness/checkout.ts';
import { showEvidence } from '../../../harness/region/evidence.ts';
import { ensureExecutable, type Stage } from '../../../harness/region/stage.ts';
import { inLanes, isOutOfTime, playIn, say, type Case } from '../../../harness/suite/case.ts';
import { sum, type Counts } from '../../../harness/suite/counts.ts';
import { withTestbed } from '../../../harness/suite/on-testbed.ts';
import type { Options } from '../../../harness/suite/options.ts';
import { drawOutages, nameOutage, parseOutage, regionKinds, type Outage } from './draw.ts';
import { playOutage } from './outage.ts';
import { openRegion, prepareRegion } from './region.ts';

/** `isClean`: the next outage may begin where the last one has ended. */
type Lane = { readonly stage: Stage; isClean: boolean };

export type OutageCase = Case<Lane> & Readonly<{ outage: Outage }>;

export const campaignFlags = {
  'keep-regions': 'keep the four testbeds of the campaign',
  transcripts: 'keep the transcripts of passed outages too',
} as const;

const transcriptsFolder = join(resultsFolder, 'outages');

/** Returns the outages that `--case` names in whole, and those of the seed. */
export function listOutageCases({ seed, case: texts }: Options): readonly OutageCase[] {
  const named = texts.flatMap((text) => parseOutage(text) ?? []).map((one) => [nameOutage(one), one] as const);
  const drawn = drawOutages(seed).map((one, n) => [`outage ${n + 1} of the seed`, one] as const);
  return [...named, ...drawn].map(([name, outage]) => ({
    name: `campaign ${name}`,
    level: 'full',
    outage,
    play: (lane, options) => playWithTranscript(lane, outage, options),
  }));
}

export async function playCampaign(cases: readonly OutageCase[], options: Options): Promise<Counts> {
  const counts: Counts[] = [];
  await ensureExecutable(say);
  await inLanes(regionKinds, options.jobs ?? 1, async (kind) => {
    const own = cases.filter(({ outage }) => outage.region === kind);
    if (own.length === 0 || isOutOfTime(options)) return;
    const name = `${options.name ?? 'outages'}-${kind.name}`;
    const play = async (): Promise<Counts> =>
      playIn({ stage: await openRegion(name, kind), isClean: false }, own, options);
    counts.push(await withTestbed({ name, keep: options.flags.includes('keep-regions') }, play));
  });
  return sum(counts);
}

async function playWithTranscript(lane: Lane, outage: Outage, { flags }: Options): Promise<readonly string[]> {
  const file = join(transcriptsFolder, `${nameOutage(outage).slice(1, -1).replaceAll(' ', '+')}.log`);
  say(`-- ${nameOutage(outage)}`);
  mkdirSync(transcriptsFolder, { recursive: true });
  writeFileSync(file, '');
  const note = (text: string): void =>
    appendFileSync(file, `${new Date().toISOString().slice(11, 19)} ${text.replaceAll('\n', '\n    ')}\n`);
  const stage = { ...lane.stage, say: note };
  const { problems, isClean } = await prepareRegion(stage, lane.isClean).then(
    () => playOutage(stage, outage),
    (error: unknown) => ({ problems: [`before the fault: ${String(error)}`], isClean: false }),
  );
  lane.isClean = isClean;
  if (problems.length === 0) {
    if (!flags.includes('transcripts')) rmSync(file);
    return [];
  }
  note(`FAILED\n${problems.join('\n')}`);
  await showEvidence(stage);
  return [...problems, `the transcript: ${file}`];
}
