// scripts/bench floor: failovers of our agent, of pgsql and of Pacemaker alone, in turn on the same nodes.
import { median, rounded, type Figure } from '../../../harness/figures.ts';
import { begin, untilHealthy, type Stage } from '../../../harness/region/stage.ts';
import {
  faults,
  measureIdleLoad,
  measureOutage,
  measureUptime,
  threeNodePlug,
  type Fault,
  type Outage,
} from './faults.ts';
import { bootSubject, prepareSubjects, subjects, type Subject } from './subjects.ts';

type Medians = Readonly<Record<Subject, number>>;
type Row = Readonly<{ name: string; unit: string; goal: string; isMet: (medians: Medians) => boolean }>;

const start = 'cluster start';
const idle = ['idle primary', 'idle standby'] as const;

// prettier-ignore
const rows: readonly Row[] = [
  { name: faults.plug.name,     unit: 's', goal: 'floor + 1.0',               isMet: ({ ours, floor }) => ours <= floor + 1 },
  { name: faults.fastPlug.name, unit: 's', goal: 'floor + 1.0, and 5.0',      isMet: ({ ours, floor }) => ours <= Math.min(floor + 1, 5) },
  { name: threeNodePlug.name,   unit: 's', goal: '7',                         isMet: ({ ours }) => ours <= 7 },
  { name: faults.killed.name,   unit: 's', goal: 'floor + 0.5, and 0.3 pgsql', isMet: ({ ours, floor, pgsql }) => ours <= Math.min(floor + 0.5, 0.3 * pgsql) },
  { name: faults.cut.name,      unit: 's', goal: 'floor + 1.5',               isMet: ({ ours, floor }) => ours <= floor + 1.5 },
  { name: faults.frozen.name,   unit: 's', goal: '20',                        isMet: ({ ours }) => ours <= 20 },
  { name: faults.planned.name,  unit: 's', goal: 'floor + 0.3, and 0.3 pgsql', isMet: ({ ours, floor, pgsql }) => ours <= Math.min(floor + 0.3, 0.3 * pgsql) },
  { name: start,                unit: 's', goal: '0.3 pgsql',                 isMet: ({ ours, pgsql }) => ours <= 0.3 * pgsql },
  { name: idle[0],              unit: '%', goal: 'floor + 4',                 isMet: ({ ours, floor }) => ours <= floor + 4 },
  { name: idle[1],              unit: '%', goal: 'floor + 3',                 isMet: ({ ours, floor }) => ours <= floor + 3 },
];

type Sample = Readonly<{ name: string; subject: Subject; value: number; phases?: Outage['phases'] }>;

/** `minutes`: no round starts that would end after this time. `texts`: only faults with such a name, or part of a name; all without a text. */
export type Extent = Readonly<{ rounds: number; minutes: number; texts: readonly string[] }>;

const isChosen = ({ name }: Fault, { texts }: Extent): boolean =>
  texts.length === 0 ||
  texts.some((text) => (rows.some((row) => row.name === text) ? name === text : name.includes(text)));

/** Measures the faults of two nodes. Each fault meets freshly booted nodes. */
export async function benchFailover(stage: Stage, extent: Extent): Promise<readonly Figure[]> {
  const chosen = Object.values<Fault>(faults).filter((fault) => isChosen(fault, extent));
  if (chosen.length > 0) await prepareSubjects(stage);
  const endMs = performance.now() + extent.minutes * 60_000;
  const samples: Sample[] = [];
  for (let round = 0, roundMs = 0; round < extent.rounds && performance.now() + roundMs < endMs; round++) {
    const startMs = performance.now();
    for (const fault of chosen)
      for (const subject of selectSubjects(fault, round)) samples.push(...(await playFault(stage, subject, fault)));
    roundMs = performance.now() - startMs;
    stage.say(`round ${round + 1}: ${(roundMs / 1000).toFixed(0)} s`);
  }
  return rows.flatMap((row) => summarise(row, samples) ?? []);
}

/** A failover with pgsql takes a minute, with its boot. So pgsql plays only the first round of a fault whose goal does not depend on it. */
function selectSubjects(fault: Fault, round: number): readonly Subject[] {
  if (fault === faults.frozen) return ['ours'];
  return round === 0 || fault.comparesWithPgsql === true ? subjects : ['ours', 'floor'];
}

/** Measures the loss of the primary among three nodes, which needs an election. The fenced node rejoins before the next round. */
export async function benchThreeNodes(stage: Stage, extent: Extent): Promise<readonly Figure[]> {
  const { name } = threeNodePlug;
  const samples: Sample[] = [];
  await begin(stage, 'bootstrapped');
  for (let round = 0; round < extent.rounds; round++) {
    const primary = (await untilHealthy(stage, 240)).promoted[0] ?? '';
    const { seconds, phases } = await measureOutage({ stage, subject: 'ours', primary }, threeNodePlug);
    stage.say(`${name}: ${seconds.toFixed(1)} s`);
    samples.push({ name, subject: 'ours', value: seconds, phases });
  }
  return rows.flatMap((row) => summarise(row, samples) ?? []);
}

export const needsThreeNodes = (extent: Extent): boolean => isChosen(threeNodePlug, extent);

async function playFault(stage: Stage, subject: Subject, fault: Fault): Promise<readonly Sample[]> {
  const scene = { stage, subject, primary: await bootSubject(stage, subject) };
  const started = { name: start, subject, value: await measureUptime(scene) };
  const loads = fault === faults.killed ? await measureIdleLoad(scene) : [];
  const { seconds, phases } = await measureOutage(scene, fault);
  stage.say(`${fault.name}, ${subject}: ${seconds.toFixed(1)} s`);
  const idling = loads.map((value, n) => ({ name: idle[n] ?? '', subject, value }));
  return [started, ...idling, { name: fault.name, subject, value: seconds, phases }];
}

function summarise({ name, unit, goal, isMet }: Row, all: readonly Sample[]): Figure | undefined {
  const select = (wanted: Subject) => all.filter((one) => one.name === name && one.subject === wanted);
  const [ours = [], pgsql = [], floor = []] = subjects.map((subject) => select(subject).map(({ value }) => value));
  if (ours.length === 0) return undefined;
  const middle = (values: readonly number[]): number => (values.length === 0 ? NaN : rounded(median(values), 2));
  const medians = { ours: middle(ours), pgsql: middle(pgsql), floor: middle(floor) };
  const others = { upstream: medians.pgsql, ratio: rounded(medians.ours / medians.pgsql, 2), floor: medians.floor };
  return {
    name,
    unit,
    ours: medians.ours,
    n: ours.length,
    goal: `at most ${goal}`,
    met: isMet(medians),
    range: [rounded(Math.min(...ours), 2), rounded(Math.max(...ours), 2)],
    ...(pgsql.length === 0 ? {} : others),
    phases: { ours: summarisePhases(select('ours')), floor: summarisePhases(select('floor')) },
  };
}

function summarisePhases(samples: readonly Sample[]): Outage['phases'] {
  const names = new Set(samples.flatMap(({ phases = {} }) => Object.keys(phases)));
  const measure = (name: string): number => rounded(median(samples.flatMap(({ phases }) => phases?.[name] ?? [])), 2);
  return Object.fromEntries([...names].map((name) => [name, measure(name)]));
}
