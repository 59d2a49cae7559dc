// How each extent of scripts/test plays a part.
import type { Sources } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { countCommits } from '../../harness/checkout.ts';
import { say } from '../../harness/suite/case.ts';
import type { Counts } from '../../harness/suite/counts.ts';
import { takeSample } from '../../harness/suite/entry.ts';
import type { Request } from './command-line.ts';
import { playInstalment, readStandings } from './full/instalment.ts';
import { listDue } from './full/standing.ts';
import { hashPart, listCases } from './part-sources.ts';
import type { Part } from './parts.ts';
import { perform, type Result } from './perform.ts';

/** Returns undefined if the part has nothing to play. */
export type Player = (part: Part) => Promise<Result | undefined>;

export async function choosePlayer(request: Request, sources: Sources): Promise<Player> {
  switch (request.extent) {
    case 'fast':
      return (part) => (part.computes ? playUnlessPassed(part, sources) : perform(part, ['--cached']));
    case 'default':
      return playSample(request);
    case 'whole':
      return (part) => playWhole(part, request, sources);
    case 'full':
      return playDue(request, sources);
  }
}

async function playUnlessPassed(part: Part, sources: Sources): Promise<Result> {
  const [store, hash] = [`passed-${part.name}`, hashPart(part, sources)];
  const counts = readStore<Counts>(store).get(hash);
  if (counts !== undefined) {
    say(`== ${part.name}: has passed before with the same sources`);
    return { part, counts, remarks: [], seconds: 0 };
  }
  const result = await perform(part, []);
  if (result.remarks.length === 0) writeStore(store, [[hash, result.counts]]);
  return result;
}

function playSample({ parts, sample = countCommits() }: Request): Player {
  say(`To play these cases again: scripts/test --sample ${sample}`);
  const turn = takeSample(
    parts.filter(({ takesTurns }) => takesTurns).map(({ name }) => name),
    1,
    sample,
  );
  return async (part) => {
    if (part.takesTurns && !turn.includes(part.name)) return undefined;
    return perform(part, part.kind === 'suite' ? ['--level=default', `--sample=${sample}`] : []);
  };
}

async function playWhole(part: Part, { label }: Request, sources: Sources): Promise<Result | undefined> {
  if (label === undefined) return perform(part, []);
  const cases = await listCases(part, sources);
  return cases.some(({ labels }) => labels?.includes(label)) ? perform(part, ['--label', label]) : undefined;
}

async function playDue({ parts, minutes }: Request, sources: Sources): Promise<Player> {
  const all = await readStandings(parts, sources);
  const untilMs = minutes === undefined ? undefined : Date.now() + minutes * 60_000;
  return async (part) => {
    const standing = all.find((one) => one.part === part);
    return standing && playInstalment(part, { ledger: standing.ledger, names: listDue(standing, all), untilMs });
  };
}
