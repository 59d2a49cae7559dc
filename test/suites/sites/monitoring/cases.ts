// The cases of status, metrics and drills from other hosts. These cases leave a longer interval, so they run last.
import { clearArchiveFindings } from '../../../harness/sites/mirror.ts';
import { untilServing, untilStandby, type Pair } from '../../../harness/sites/pair.ts';
import { lookEvery, looksEvery } from '../bootstrap/built-pair.ts';
import type { Case } from '../cases.ts';
import { endpointCases } from './alerts.ts';
import { drillCases } from './drills.ts';
import { statusCases } from './status.ts';
import { verdictCases } from './verdicts.ts';

/** With the suite's interval of one second, the load of these cases can cause a failover on a slow machine. */
const interval = 10;

async function preparePair(pair: Pair): Promise<Pair> {
  const slower = { ...pair, options: { ...pair.options, interval } };
  if (!(await looksEvery(pair, interval))) await lookEvery(pair, interval);
  await untilServing(pair, 'db1');
  await untilStandby(pair, 'db2');
  await clearArchiveFindings(pair);
  return slower;
}

export const monitoringCases: readonly Case[] = [...statusCases, ...verdictCases, ...endpointCases, ...drillCases].map(
  (one) => ({
    ...one,
    play: async (pair) => one.play(await preparePair(pair)),
  }),
);
