// The rows of the failover bench: what is done to whom, and the goals.

export const patronis = ['patroni', 'patroni-tuned'] as const;
export const subjects = ['ours', 'floor', ...patronis, 'pgsql'] as const;
export type Subject = (typeof subjects)[number];
export type Patroni = (typeof patronis)[number];

export const isPatroni = (subject: Subject): subject is Patroni => patronis.some((one) => one === subject);

/**
 * The region in which cfha plays. A number is the gigabytes of a pair under load. Without load, the other subjects have
 * the plain pair.
 */
export type Region = 'pair' | 'quorum device' | 'three nodes' | number;

export type Cause = 'crash' | 'switchover' | 'plug' | 'cut' | 'freeze';

/** `peer` returns the median of a subject or of the row's baseline, and NaN if the run has none. */
type Goal = Readonly<{ text: string; limit: (peer: (name: string) => number) => number }>;

/** `baseline`: another row, whose figure of cfha is a peer of this row. */
export type Row = Readonly<{
  name: string;
  unit: string;
  goal?: Goal;
  baseline?: Readonly<{ peer: string; row: string }>;
}>;

/**
 * One thing that a booted subject does. `isFast`: with the timeouts of `failover: fast`. `sample`: how often it has
 * done so before. `databases`: how many it creates first.
 */
export type Work = Readonly<{
  name: string;
  action: Cause | 'idle';
  isFast?: true;
  sample?: number;
  databases?: number;
  region: Region;
  subjects: readonly Subject[];
  rows: readonly Row[];
}>;

const plus = (name: string, more: number): Goal => ({
  text: `${name} + ${more.toFixed(1)}`,
  limit: (peer) => peer(name) + more,
});
const times = (factor: number, name: string): Goal => ({
  text: `${factor} × ${name}`,
  limit: (peer) => factor * peer(name),
});
const equalTo = (name: string): Goal => ({ text: name, limit: (peer) => peer(name) });
const fixed = (limit: number): Goal => ({ text: String(limit), limit: () => limit });
const both = (a: Goal, b: Goal): Goal => ({
  text: `${a.text}, and ${b.text}`,
  limit: (peer) => Math.min(a.limit(peer), b.limit(peer)),
});

export const patienceSeconds = 30;

/** The seconds count from the moment at which the new primary's kernel has the address. */
export const toldRow: Row = {
  name: `power loss: the last waiting client with default settings gets its error (${patienceSeconds}: still hangs)`,
  unit: 's',
  goal: { text: 'the address’s start + 1', limit: () => 1 },
};

export const nameProtection = (fault: string): string => `${fault}: protected again`;

export const nameLoss = (fault: string): string => `${fault}: lost commits`;
export const nameCommand = (fault: string): string => `${fault}: from the command to a streaming standby`;

const rowsOfCauses: Partial<Record<Work['action'], (fault: string) => Row>> = {
  crash: (fault) => ({ name: nameLoss(fault), unit: 'commits', goal: fixed(0) }),
  switchover: (fault) => ({
    name: nameCommand(fault),
    unit: 's',
    ...(fault === planned && { goal: times(1.2, 'patroni') }),
  }),
};

type Fault = Omit<Work, 'rows' | 'region'> &
  Pick<Row, 'goal' | 'baseline'> &
  Readonly<{ region?: Region; protection?: Goal }>;

/** Each fault has two rows: the clients' wait, and the time until a failover would work again. Some causes add one. */
function defineFault({ name, action, isFast, region = 'pair', subjects, protection, ...wait }: Fault): Work {
  const rows = [
    { name, unit: 's', ...wait },
    { name: nameProtection(name), unit: 's', ...(protection && { goal: protection }) },
    ...(name === plug ? [toldRow] : []),
    ...[rowsOfCauses[action]?.(name) ?? []].flat(),
  ];
  return { name, action, region, subjects, rows, ...(isFast && { isFast }) };
}

/** Each boot of the plain pair under Pacemaker is a sample. */
export const startRow: Row = { name: 'cluster start', unit: 's', goal: times(0.3, 'pgsql') };

const onPacemaker = ['ours', 'floor', 'pgsql'] as const;

const [killed, planned, plug] = ['postmaster killed', 'planned switchover', 'plug pulled, normal'];

/** In the order of play. The fast timeouts and the many databases stay until the next boot, so they come last. */
const smallWorks: readonly Work[] = [
  {
    name: 'idle',
    action: 'idle',
    region: 'pair',
    subjects,
    rows: [
      { name: 'idle primary', unit: '%', goal: plus('floor', 2) },
      { name: 'idle standby', unit: '%', goal: plus('floor', 3) },
    ],
  },
  ...(
    [
      { name: planned, action: 'switchover', subjects, goal: equalTo('patroni') },
      { name: killed, action: 'crash', subjects, goal: plus('floor', 0.7), protection: times(0.7, 'patroni') },
      { name: plug, action: 'plug', subjects, goal: plus('floor', 1) },
      {
        name: 'network cut, quorum device',
        action: 'cut',
        region: 'quorum device',
        subjects: ['ours', ...patronis],
        goal: plus('power loss', 2),
        baseline: { peer: 'power loss', row: plug },
      },
      { name: 'postmaster frozen', action: 'freeze', subjects: ['ours'], goal: fixed(20) },
      { name: 'network cut, fast', action: 'cut', isFast: true, subjects: onPacemaker, goal: plus('floor', 1.5) },
      {
        name: 'plug pulled, fast',
        action: 'plug',
        isFast: true,
        subjects: onPacemaker,
        goal: both(plus('floor', 1), fixed(5)),
      },
      {
        name: 'plug pulled, fast, three nodes',
        action: 'plug',
        region: 'three nodes',
        subjects: ['ours'],
        goal: fixed(7),
      },
    ] satisfies Fault[]
  ).map(defineFault),
  {
    name: 'idle, 300 databases',
    action: 'idle',
    databases: 300,
    region: 'pair',
    subjects: ['ours', 'floor', 'patroni'],
    rows: [
      { name: 'idle primary, 300 databases', unit: '%', goal: plus('floor', 3) },
      { name: 'idle standby, 300 databases', unit: '%' },
    ],
  },
];

function listWorksAtScale(gigabytes: number): readonly Work[] {
  return smallWorks
    .filter(({ name }) => [planned, killed, plug].includes(name))
    .map(({ name, action }) =>
      defineFault({
        name: `${name}, ${gigabytes} GB under load`,
        action,
        region: gigabytes,
        subjects: action === 'crash' ? ['ours', ...patronis] : ['ours'],
        ...(action === 'crash' && { protection: equalTo('patroni') }),
        goal: action === 'crash' ? both(times(1.5, 'idle'), times(0.3, 'patroni')) : times(1.5, 'idle'),
        baseline: { peer: 'idle', row: name },
      }),
    );
}

/**
 * `hasSmall`: the rows of an empty database. `texts`: a work's whole name, or a part of several names; all works
 * without a text.
 */
export type Choice = Readonly<{
  hasSmall: boolean;
  gigabytes: readonly number[];
  texts: readonly string[];
  subjects: readonly Subject[];
}>;

/** Returns the chosen works with the chosen subjects. A baseline that is not chosen is added, for cfha alone. */
export function chooseWorks({ hasSmall, gigabytes, texts, subjects: wanted }: Choice): readonly Work[] {
  const atScale = gigabytes.flatMap(listWorksAtScale);
  const offered = hasSmall ? [...smallWorks, ...atScale] : atScale;
  const findWorks = (text: string): readonly Work[] => {
    const exact = offered.filter(({ name }) => name === text);
    return exact.length > 0 ? exact : offered.filter(({ name }) => name.includes(text));
  };
  const chosen = texts.length === 0 ? offered : texts.flatMap(findWorks);
  const baselines = chosen.flatMap(({ rows }) => rows.flatMap(({ baseline }) => baseline?.row ?? []));
  return [...smallWorks, ...atScale]
    .map((work) => {
      if (chosen.includes(work)) return work;
      const rows = work.rows.filter((row) => row !== toldRow).map(({ name, unit }) => ({ name, unit }));
      return { ...work, rows, subjects: baselines.includes(work.name) ? (['ours'] as const) : [] };
    })
    .map((work) => ({ ...work, subjects: work.subjects.filter((subject) => wanted.includes(subject)) }))
    .filter((work) => work.subjects.length > 0);
}

/** What one subject does after one boot. */
export type Turn = Readonly<{ subject: Subject; region: Region; works: readonly Work[] }>;

/** True for cfha, and for a peer whose figure sets the limit of a goal. */
function isJudged({ rows }: Work, subject: Subject): boolean {
  return (
    subject === 'ours' || rows.some(({ goal }) => Number.isNaN(goal?.limit((peer) => (peer === subject ? NaN : 1))))
  );
}

/**
 * Returns the turns of a round, region by region. pgsql needs a boot for each fault and has no goal, so it plays only
 * the first round.
 */
export function planRound(works: readonly Work[], round: number, repeats = 1): readonly Turn[] {
  const regions = new Set<Region>(['pair', ...works.map(({ region }) => region)]);
  const findRegion = (work: Work, subject: Subject): Region =>
    subject === 'ours' || typeof work.region === 'number' ? work.region : 'pair';
  const repeat = (work: Work, subject: Subject): readonly Work[] => {
    const length = work.action !== 'idle' && isJudged(work, subject) ? repeats : 1;
    return Array.from({ length }, (_, n) => ({ ...work, sample: round * length + n }));
  };
  return [...regions]
    .flatMap((region) =>
      subjects.map((subject) => ({
        subject,
        region,
        works: works
          .filter((work) => work.subjects.includes(subject) && findRegion(work, subject) === region)
          .flatMap((work) => repeat(work, subject)),
      })),
    )
    .filter(({ subject, works: own }) => own.length > 0 && (subject !== 'pgsql' || round === 0));
}
