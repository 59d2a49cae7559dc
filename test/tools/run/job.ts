// Plays one job, and records the results of its cases.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Sources } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { resultsFolder } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import type { Counts } from '../../harness/suite/counts.ts';
import { readLedger, recordResult, type Instalment } from '../../harness/suite/ledger.ts';
import type { Job } from './choice.ts';
import type { Stamp } from './gate.ts';
import type { Part } from './parts.ts';
import { perform, type Outcome } from './perform.ts';
import { recordResults } from './results.ts';

/** Without `stamp`, nothing is recorded. */
export type Terms = Readonly<{ seed: number; untilMs: number | undefined; isTimed: boolean; stamp: Stamp | undefined }>;

export async function playJob({ part, cases, ...job }: Job, terms: Terms): Promise<Outcome> {
  const { stamp, untilMs } = terms;
  const seed = job.seed ?? terms.seed;
  const folder = mkdtempSync(join(resultsFolder, 'job-'));
  const [file, ledger] = [join(folder, 'instalment'), join(folder, 'ledger')];
  writeFileSync(file, JSON.stringify({ ledger, names: cases.map(({ name }) => name), untilMs } satisfies Instalment));
  // The time in which an idle part has waited for a processor says nothing about the next run.
  let share = 1;
  const scale = (seconds: number): number => Math.round(seconds * share * 10) / 10;
  const save = (): void => {
    if (stamp === undefined) return;
    const fresh = readLedger(ledger).map((one) => ({
      ...one,
      ...stamp,
      part: part.name,
      seed,
      seconds: scale(one.seconds),
    }));
    recordResults(fresh);
  };
  // A run that is killed loses at most the results of its last minute.
  const timer = setInterval(save, 60_000);
  try {
    const options = [`--instalment=${file}`, `--seed=${seed}`, ...(terms.isTimed ? ['--timed'] : [])];
    const outcome = await perform(part, part.kind === 'suite' ? options : []);
    share = outcome.share ?? 1;
    return part.kind === 'suite' ? outcome : recordWhole(ledger, outcome);
  } finally {
    clearInterval(timer);
    save();
    rmSync(folder, { recursive: true });
  }
}

function recordWhole(ledger: string, outcome: Outcome): Outcome {
  const { part, counts, seconds, remarks } = outcome;
  const verdict = (['failed', 'skipped'] as const).find((one) => counts[one] > 0) ?? 'passed';
  const reason = verdict === 'skipped' ? remarks.join('; ') : undefined;
  recordResult(ledger, { name: part.title, verdict, seconds: Math.round(seconds), reason });
  return outcome;
}

/** Plays a part of `--fast`. */
export async function playUnlessPassed(part: Part, { files, hashFiles }: Sources): Promise<Outcome> {
  const [store, hash] = [`passed-${part.name}`, hashFiles(files)];
  const counts = readStore<Counts>(store).get(hash);
  if (counts !== undefined) {
    say(`== ${part.name}: has passed before with the same sources`);
    return { part, counts, remarks: [], seconds: 0 };
  }
  const outcome = await perform(part, part.fastArgs ?? []);
  if (outcome.remarks.length === 0) writeStore(store, [[hash, outcome.counts]]);
  return outcome;
}
