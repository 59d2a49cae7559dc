// The pair of sites on a testbed. Test names begin with walk, compare, cases, faults, safeguards, serving, archive,
// verify, migration, large (5 GB), anywhere, upgrade, bootstrap or region. The compare tests run the reference's rules
// and ours side by side. Only compare, migration and upgrade run on a hand-made pair.
import { buildRelease } from '../../harness/packages/earlier-build.ts';
import { built, layOut, nodeCount, pairOn, setUp, untilStandby, type Pair } from '../../harness/sites/pair.ts';
import { isOutOfTime, playHere, playIn, say } from '../../harness/suite/case.ts';
import { casesOf } from '../../harness/suite/chain.ts';
import { none, sum, type Counts } from '../../harness/suite/counts.ts';
import type { Entry } from '../../harness/suite/entry.ts';
import { onNewTestbeds, withTestbed } from '../../harness/suite/on-testbed.ts';
import type { Options } from '../../harness/suite/options.ts';
import { runSuite } from '../../harness/suite/suite.ts';
import type { Testbed } from '../../harness/testbed/testbed.ts';
import { archiveCases } from './archive/cases.ts';
import { buildPair } from './bootstrap/built-pair.ts';
import { bootstrapCases } from './bootstrap/cases.ts';
import { bootBareHosts } from './bootstrap/stage.ts';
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
import { servingCases } from './serving/cases.ts';
import { upgradeOfPair } from './upgrade.ts';
import { verifications } from './verified.ts';
import { walk } from './walk/steps.ts';
import { witnessCases } from './witnesses.ts';
import { safeguardCases } from './safeguards.ts';
import { workstationCases } from './workstation/cases.ts';

type SiteEntry = Entry & Readonly<{ test?: Case }>;

/** Each of these tests fails if both sites accept clients at once. */
const entriesOf = (part: string, tests: readonly Case[]): readonly SiteEntry[] =>
  tests.map((test) => ({
    name: `${part}: ${test.name}`,
    level: test.level,
    labels: ['data-safety'],
    test,
  }));

const comparison = { name: 'compare: the reference’s rules and ours suffer the same faults', level: 'full' } as const;

const walkCases = casesOf({ name: 'walk', level: 'release', labels: ['data-safety'], steps: walk });

const entries: readonly SiteEntry[] = [
  ...walkCases,
  comparison,
  ...entriesOf('cases', [...cases, encrypted]),
  ...entriesOf('cases', [referenceLogs, ...witnessCases]),
  ...entriesOf('faults', faults),
  ...entriesOf('safeguards', safeguardCases),
  ...entriesOf('serving', servingCases),
  ...entriesOf('archive', archiveCases),
  ...entriesOf('verify', verifications),
  ...entriesOf('migration', migrations),
  ...entriesOf('large', [large]),
  ...entriesOf('anywhere', monitoringCases),
  ...entriesOf('upgrade', [upgradeOfPair]),
  ...bootstrapCases,
  ...regionCases,
  ...workstationCases,
];

const rows: Row[] = [];

async function byReference(pair: Pair, list: readonly Fault[]): Promise<readonly Compared[]> {
  const rows: Compared[] = [];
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

async function setUpOurs(pair: Pair): Promise<void> {
  await setUp(pair);
  await untilStandby(pair, 'db2');
  say('the pair is set up');
}

/** Plays the reference's rules first, because these need a pair of their own. */
async function compare(pair: Pair): Promise<readonly string[]> {
  const theirs = await byReference(pair, comparedFaults);
  await setUpOurs(pair);
  const all = [...theirs, ...(await byOurs(pair, comparedFaults))].toSorted((a, b) => a.name.localeCompare(b.name));
  say(`\n${comparedText(all)}`);
  return wrongIn(all);
}

/** Removes the pair, and makes a new one. */
type MakePair = () => Promise<Pair>;

/** A test that leaves the pair in an unknown state costs the next one a new pair. */
async function playTests(makePair: MakePair, chosen: readonly SiteEntry[], options: Options): Promise<Counts> {
  let pair = await makePair();
  let last: Row | undefined;
  const playTest = async (test: Case): Promise<readonly string[]> => {
    if (last?.ended === false) pair = await makePair();
    await test.setting?.apply(pair);
    last = await play(pair, test);
    rows.push(last);
    if (last.ended) await test.setting?.undo(pair);
    return last.wrong;
  };
  const tests = chosen.map(({ test, ...entry }) => ({ ...entry, play: () => (test ? playTest(test) : compare(pair)) }));
  return playHere(tests, options);
}

type PairStage<C> = Readonly<{
  make: (testbed: Testbed) => Promise<Pair>;
  play: (makePair: MakePair, chosen: readonly C[], options: Options) => Promise<Counts>;
}>;

async function playOnPair<C>(chosen: readonly C[], options: Options, stage: PairStage<C>): Promise<Counts> {
  if (chosen.length === 0 || isOutOfTime(options)) return none;
  return withTestbed({ name: options.name ?? 'global', keep: options.keep }, (testbed) =>
    stage.play(() => testbed.down({ wipe: true }).then(() => stage.make(testbed)), chosen, options),
  );
}

const needsHandMadePair = ({ name }: Entry): boolean => /^(compare|migration):/.test(name);
const isUpgrade = ({ name }: Entry): boolean => name.startsWith('upgrade:');

async function makePairByHand(testbed: Testbed, { isCompared = false, executable = built }): Promise<Pair> {
  await testbed.up({ nodes: nodeCount, say });
  const pair = pairOn(testbed, { guarded: true, interval: 1 }, (line) => say(line.trimEnd()));
  await layOut(pair, executable);
  if (!isCompared) await setUpOurs(pair);
  return pair;
}

await runSuite<SiteEntry>({
  cases: entries,
  play: async (chosen, options) => {
    const isChosen = ({ name }: Entry): boolean => chosen.some((one) => one.name === name);
    const onBuiltPair = chosen.filter((one) => one.test !== undefined && !needsHandMadePair(one) && !isUpgrade(one));
    const fromBare = [...bootstrapCases, ...regionCases, ...workstationCases].filter(isChosen);
    return sum([
      await playOnPair(walkCases.filter(isChosen), options, {
        make: bootBareHosts,
        play: async (makePair, steps) => playIn(await makePair(), steps, options),
      }),
      await playOnPair(chosen.filter(needsHandMadePair), options, {
        make: (testbed) => makePairByHand(testbed, { isCompared: isChosen(comparison) }),
        play: playTests,
      }),
      await playOnPair(chosen.filter(isUpgrade), options, {
        make: (testbed) => makePairByHand(testbed, { executable: buildRelease() }),
        play: playTests,
      }),
      await playOnPair(onBuiltPair, options, { make: buildPair, play: playTests }),
      isOutOfTime(options) ? none : await onNewTestbeds('global')(fromBare, options),
    ]);
  },
  summary: () => (rows.length > 0 ? tableText(rows) : ''),
});
