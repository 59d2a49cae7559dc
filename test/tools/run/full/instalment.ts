// An instalment of the full run: plays the cases that have no result for this tree yet.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { readCheckout, type Sources } from '../../../harness/cache/sources.ts';
import { readLedger, recordResult, type Instalment } from '../../../harness/suite/ledger.ts';
import { hashPart, listCases } from '../part-sources.ts';
import type { Part } from '../parts.ts';
import { perform, type Result } from '../perform.ts';
import type { Standing } from './standing.ts';

/** Outside the checkout, so that a new clone of the same tree continues the run. */
const ledgerFolder = join(process.env['XDG_STATE_HOME'] ?? join(homedir(), '.local/state'), 'cfha-test');

const findLedger = (part: Part, sources: Sources): string =>
  join(ledgerFolder, `${part.name}-${hashPart(part, sources)}`);

export async function readStandings(parts: readonly Part[], sources: Sources): Promise<readonly Standing[]> {
  const standings: Standing[] = [];
  for (const part of parts) {
    const [ledger, cases] = [findLedger(part, sources), await listCases(part, sources)];
    standings.push({ part, ledger, names: cases.map(({ name }) => name), results: readLedger(ledger) });
  }
  return standings;
}

/** Returns undefined if the part has nothing to play, or no time. */
export async function playInstalment(part: Part, instalment: Instalment): Promise<Result | undefined> {
  const { ledger, names, untilMs = Infinity } = instalment;
  if (names.length === 0 || Date.now() > untilMs) return undefined;
  if (findLedger(part, readCheckout()) !== ledger)
    throw new Error('its sources have changed since the run began; run the command again');
  if (part.kind !== 'suite') return recordWhole(ledger, await perform(part, []));
  const file = `${ledger}.due-${process.pid}`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(instalment));
  return perform(part, ['--instalment', file]).finally(() => rmSync(file));
}

function recordWhole(ledger: string, result: Result): Result {
  const { part, counts, seconds, remarks: lines } = result;
  const verdict = (['failed', 'skipped'] as const).find((one) => counts[one] > 0) ?? 'passed';
  recordResult(ledger, { name: part.title, verdict, seconds, lines });
  return result;
}
