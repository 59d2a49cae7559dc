// The cases of the parts, each with its last result.
import { availableParallelism } from 'node:os';
import type { Sources } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { inLanes } from '../../harness/suite/case.ts';
import type { Entry } from '../../harness/suite/entry.ts';
import { isCounted, type Candidate } from './expiry.ts';
import type { Part } from './parts.ts';
import { mustRunNode } from './process.ts';
import { readResults, type Result } from './results.ts';

/** `counted`: the last result, unless it has expired. An expired one still tells how long the case takes. */
export type Listed = Entry & Readonly<{ part: Part; last?: Result | undefined; counted?: Result | undefined }>;

/** Without a candidate, no result counts. */
export async function readCatalog(
  parts: readonly Part[],
  sources: Sources,
  candidate?: Candidate,
): Promise<readonly Listed[]> {
  const entries = new Map<Part, readonly Entry[]>();
  await inLanes(parts, availableParallelism(), async (part) => void entries.set(part, await listCases(part, sources)));
  const cases = readResults();
  return parts.flatMap((part) => {
    const results = new Map(cases.filter((one) => one.part === part.name).map((one) => [one.name, one]));
    return (entries.get(part) ?? []).map((entry) => {
      const last = results.get(entry.name);
      return {
        ...entry,
        part,
        last,
        counted: last && candidate && isCounted(entry, last, candidate) ? last : undefined,
      };
    });
  });
}

/** Asks a suite for its cases, once for each content of the checkout. A tool or a check is one case. */
async function listCases(part: Part, { files, hashFiles }: Sources): Promise<readonly Entry[]> {
  if (part.kind !== 'suite') return [{ name: part.title, level: part.inDefaultRun ? 'default' : 'release' }];
  const [store, hash] = [`cases-${part.name}`, hashFiles(files)];
  const known = readStore<readonly Entry[]>(store).get(hash);
  if (known !== undefined) return known;
  const lines = await mustRunNode(...part.args, '--timed', '--list', '--json');
  const cases = JSON.parse(lines.join('')) as readonly Entry[];
  writeStore(store, [[hash, cases]]);
  return cases;
}
