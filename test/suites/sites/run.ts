// The pair of sites on a testbed. Test names begin with compare, cases, faults, archive, verify, migration, large (5 GB), anywhere,
// bootstrap or region. The compare tests run the reference's rules and ours side by side. Only compare and migration run on a hand-made
// pair.
import { layOut, nodeCount, pairOn, setUp, untilStandby, type Pair } from '../../harness/sites/pair.ts';
import { say, playAll } from '../../harness/suite/case.ts';
import { none, sum, type Counts } from '../../harness/suite/counts.ts';
import { onNewTestbeds, withTestbed } from '../../harness/suite/on-testbed.ts';
import type { Options } from '../../harness/suite/options.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import { archiveCases } from './archive/cases.ts';
import { buildPair } from './bootstrap/built-pair.ts';
import { bootstrapCases } from './bootstrap/cases.ts';
import { cases, type Case } from './cases.ts';
import { encrypted } from './encrypted.ts';
import { faults, large } from './faults.ts';
import { referenceLogs } from './logs.ts';
import { migrations } from './migration/cases.ts';
import { monitoringCases } from './monitoring/cases.ts';
import { comparedText, play, suffer, tableText, wrongIn, type Compared, type Row } from './play.ts';
import { comparedFaults, settle, type Fault } from './reference/comparison.ts';
import { beginAnew, removeReference, setUpReference } from './reference/scripts.ts';
import { regionCases } from './region/cases.ts';
import { verifications } from './verified.ts';
import { witnessCases } from './witnesses.ts';

type Entry = Readonly<{ name: string; core: boolean; test?: Case; fault?: Fault }>;

const entriesOf = (part: string, tests: readonly Case[]): readonly Entry[] =>
  tests.map((test) => ({ name: `${part}: ${test.name}`, core: test.core, test }));

const entries: readonly Entry[] = [
  ...comparedFaults.map((fault) => ({ name: `compare: ${fault.name}`, core: false, fault })),
  ...entriesOf('cases', [...cases, encrypted]),
  ...entriesOf('cases', [referenceLogs, ...witnessCases]),
  ...entriesOf('faults', faults),
  ...entriesOf('archive', archiveCases),
  ...entriesOf('verify', verifications),
  ...entriesOf('migration', migrations),
  ...entriesOf('large', [large]),
  ...entriesOf('anywhere', monitoringCases),
  ...bootstrapCases,
  ...regionCases,
];

const rows: Row[] = [];

async function byReference(pair: Pair, list: readonly Fault[]): Promise<readonly Compared[]> {
  const rows: Compared[] = [];
  if (list.length === 0) return rows;
  await setUpReference(pair);
  for (const one of list) {
    rows.push(await suffer(pair, one, 'reference'));
    await beginAnew(pair);
  }
  await removeReference(pair);
  return rows;
}

async function byOurs(pair: Pair, list: readonly Fault[]): Promise<readonly Compared[]> {
  const rows: Compared[] = [];
  for (const one of list) {
    rows.push(await suffer(pair, one, 'cfha'));
    await settle(pair);
    await untilStandby(pair, 'db2');
  }
  return rows;
}

/** Compares all with the reference's rules first, because these need a pair of their own. */
async function compare(pair: Pair, list: readonly Fault[]): Promise<Counts> {
  const theirs = await byReference(pair, list);
  await setUp(pair);
  await untilStandby(pair, 'db2');
  say('the pair is set up');
  if (list.length === 0) return none;
  const all = [...theirs, ...(await byOurs(pair, list))].toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0)); // prettier-ignore
  const wrong = wrongIn(all);
  say(`\n${comparedText(all)}\n${wrong.map((line) => `FAIL: ${line}`).join('\n')}`);
  return { passed: Math.max(0, list.length - wrong.length), failed: wrong.length };
}

function playTests(pair: Pair, chosen: readonly Entry[]): Promise<Counts> {
  let last: Row | undefined;
  return playAll(
    chosen.flatMap(({ test }) => test ?? []),
    1,
    async (test) => {
      // A new test would start with the remains of the one before.
      if (last?.ended === false) return ['not played: the test before it has not ended'];
      await test.setting?.apply(pair);
      last = await play(pair, test);
      rows.push(last);
      if (last.ended) await test.setting?.undo(pair);
      return last.wrong;
    },
  );
}

async function playOnBuiltPair(chosen: readonly Entry[], { name = 'global', keep }: Options): Promise<Counts> {
  if (chosen.length === 0) return none;
  return withTestbed({ name, keep }, async (testbed) => {
    await testbed.down({ wipe: true });
    return playTests(await buildPair(testbed), chosen);
  });
}

const needsHandMadePair = ({ name }: Entry): boolean => /^(compare|migration):/.test(name);

async function playOnHandMadePair(chosen: readonly Entry[], { name = 'global', keep }: Options): Promise<Counts> {
  if (chosen.length === 0) return none;
  return withTestbed({ name, keep }, async (testbed) => {
    await testbed.down({ wipe: true });
    await testbed.up({ nodes: nodeCount, say });
    const pair = pairOn(testbed, { guarded: true, interval: 1 }, (line) => say(line.trimEnd()));
    await layOut(pair);
    const compared = await compare(
      pair,
      chosen.flatMap(({ fault }) => fault ?? []),
    );
    return sum([compared, await playTests(pair, chosen)]);
  });
}

await runSuite<Entry>({
  cases: entries,
  play: async (chosen, options) => {
    const fromBare = [...bootstrapCases, ...regionCases].filter((one) => chosen.includes(one));
    const handMade = await playOnHandMadePair(chosen.filter(needsHandMadePair), options);
    const onBuiltPair = chosen.filter((one) => one.test !== undefined && !needsHandMadePair(one));
    return sum([
      handMade,
      await playOnBuiltPair(onBuiltPair, options),
      await onNewTestbeds('global')(fromBare, options),
    ]);
  },
  summary: () => (rows.length > 0 ? tableText(rows) : ''),
});
