// A schedule: how large the region is, and which faults come when. Everything else follows from its jitter.
import { between, chance, pick, seeded, type Random } from '../random.ts';

/** `quorum` and `any2`: sync with synchronous_standbys 1 and 2. No seed draws `any2`. */
export type Mode = 'sync' | 'async' | 'quorum' | 'any2';

export const synchronousStandbys = { sync: 0, async: 0, quorum: 1, any2: 2 } as const satisfies Record<Mode, number>;

/** A node by its number, or by what it is when the fault comes. */
export type Target = number | 'the primary' | 'a standby';

export type Fault = { readonly at: number } & (
  | { readonly kind: 'postmaster killed' | 'backend killed'; readonly node: Target }
  | {
      readonly kind: 'power lost' | 'frozen' | 'storage hangs';
      readonly node: Target;
      readonly ms: number;
    }
  | {
      readonly kind: 'slow disk' | 'slow checkpointer' | 'attributes lost' | 'attributes late';
      readonly node: Target;
      readonly ms: number;
    }
  | {
      readonly kind: 'agent locked out' | 'connections used up' | 'long crash recovery';
      readonly node: Target;
      readonly ms: number;
    }
  | { readonly kind: 'clean shutdown'; readonly node: Target; readonly ms: number }
  | {
      readonly kind: 'cut off' | 'cluster network cut';
      readonly node: Target;
      readonly with: number;
      readonly ms: number;
    }
  | {
      readonly kind: 'replication cut';
      readonly node: Target;
      readonly how: 'both ways' | 'in' | 'out';
      readonly ms: number;
    }
  | { readonly kind: 'fencing fails' | 'fencing late'; readonly ms: number }
  | { readonly kind: 'agent killed' | 'power lost at a step'; readonly node: Target; readonly turns: number }
  | { readonly kind: 'full outage'; readonly ms: readonly number[] }
  | { readonly kind: 'moved by an administrator'; readonly node: Target; readonly ms: number }
  | { readonly kind: 'long recoveries'; readonly takes: readonly (number | 'for ever')[] }
  | { readonly kind: 'clock jumps'; readonly node: Target; readonly by: number }
  | { readonly kind: 'promoted by hand' | 'restart requested' | 'include lines lost'; readonly node: Target }
  | { readonly kind: 'one copy allowed'; readonly node: Target }
  | { readonly kind: 'power lost, started by a unit'; readonly node: Target; readonly ms: number }
  | { readonly kind: 'made a reader' | 'timeline given up'; readonly node: Target; readonly ms: number }
  | { readonly kind: 'promotion fails'; readonly node: Target; readonly ms: number }
  | {
      readonly kind: 'unfit' | 'switched over to' | 'configuration written';
      readonly node: Target;
      readonly ms: number;
    }
);

export type FaultKind = Fault['kind'];

export type Schedule = {
  readonly seed: number;
  readonly jitter: number;
  readonly mode: Mode;
  readonly nodes: number;
  readonly faults: readonly Fault[];
  /** True if a subscriber outside the region receives what the primary writes. */
  readonly subscriber?: boolean;
  /** True if the nodes run the watcher. */
  readonly watcher?: boolean;
  /** True if the watchers offer their WAL to each other. */
  readonly fetchesWal?: boolean;
  /** True if the last node is a reader for the whole time. */
  readonly reader?: boolean;
  /** True with go_alone=never. */
  readonly strict?: boolean;
  /** True: the servers run without the agent's config_file, as after an adoption. No seed draws that. */
  readonly unguarded?: boolean;
};

export type Wanted = {
  readonly nodes?: number | undefined;
  readonly mode?: Mode | undefined;
  readonly subscriber?: boolean | undefined;
  readonly readers?: boolean | undefined;
  /** True: an administrator gives up a timeline, beside at most one other fault. No seed draws that. */
  readonly givenUp?: boolean | undefined;
  /** True: go_alone=never, and so no mode async. No seed draws that. */
  readonly strict?: boolean | undefined;
  /** False keeps the events of a seed that was found without such faults. */
  readonly longRecoveries?: boolean;
};

type DrawnKind = Exclude<FaultKind, 'long recoveries' | 'one copy allowed'>;

const kinds: readonly (readonly [DrawnKind, number])[] = [
  ['power lost', 14],
  ['cut off', 14],
  ['cluster network cut', 8],
  ['replication cut', 10],
  ['postmaster killed', 7],
  ['backend killed', 5],
  ['frozen', 7],
  ['slow disk', 5],
  ['slow checkpointer', 6],
  ['attributes lost', 5],
  ['attributes late', 5],
  ['agent killed', 8],
  ['power lost at a step', 7],
  ['fencing fails', 4],
  ['fencing late', 3],
  ['clean shutdown', 5],
  ['moved by an administrator', 3],
  ['full outage', 4],
  ['clock jumps', 1],
  ['promoted by hand', 6],
  ['power lost, started by a unit', 6],
  ['promotion fails', 5],
];
const weight = kinds.reduce((sum, [, share]) => sum + share, 0);

function aKind(random: Random): DrawnKind {
  let left = between(random, 0, weight - 1);
  for (const [kind, share] of kinds) {
    left -= share;
    if (left < 0) return kind;
  }
  return 'power lost';
}

function aTarget(random: Random, nodes: number): Target {
  return pick<Target>(random, ['the primary', 'the primary', 'a standby', between(random, 0, nodes - 1)]);
}

/** Short ones are over before anybody notices, long ones are not. */
function duration(random: Random): number {
  return pick(random, [between(random, 200, 3000), between(random, 2000, 12_000), between(random, 8000, 45_000)]);
}

function aFault(random: Random, nodes: number, at: number): Fault {
  const node = aTarget(random, nodes);
  const ms = duration(random);
  const kind = aKind(random);
  switch (kind) {
    case 'postmaster killed':
    case 'backend killed':
    case 'promoted by hand':
      return { at, kind, node };
    case 'cut off':
    case 'cluster network cut':
      return { at, kind, node, with: between(random, 0, (1 << nodes) - 1), ms };
    case 'replication cut':
      return { at, kind, node, how: pick(random, ['both ways', 'both ways', 'in', 'out']), ms };
    case 'fencing fails':
    case 'fencing late':
      return { at, kind, ms };
    case 'agent killed':
    case 'power lost at a step':
      return { at, kind, node, turns: between(random, 1, 12) };
    case 'full outage':
      return { at, kind, ms: Array.from({ length: nodes }, () => between(random, 1000, 25_000)) };
    case 'clock jumps':
      return { at, kind, node, by: between(random, -3_600_000, 3_600_000) };
    default:
      return { at, kind, node, ms };
  }
}

const modes: readonly Mode[] = ['sync', 'sync', 'quorum', 'async'];

/** When the region has come up, in ms. */
const calmMs = 14_000;

/** Every fifth schedule has one. */
function drawRestart(random: Random, nodes: number, until: number): readonly Fault[] {
  if (!chance(random, 0.2)) return [];
  return [{ at: between(random, calmMs, until), kind: 'restart requested', node: aTarget(random, nodes) }];
}

/** Every eleventh schedule has storage that hangs: the primary's, a standby's, or both. */
function drawHangs(random: Random, seed: number, until: number): readonly Fault[] {
  if (seed % 11 !== 6) return [];
  const at = between(random, calmMs, until);
  const targets = pick<readonly Target[]>(random, [['the primary'], ['a standby'], ['the primary', 'a standby']]);
  return targets.map((node) => ({ at, kind: 'storage hangs', node, ms: between(random, 5000, 90_000) }));
}

/**
 * In every seventh schedule, the next recovery of each node takes long. That shows only after one of the other faults.
 */
function drawLongRecoveries(random: Random, nodes: number, after: number): readonly Fault[] {
  if (!chance(random, 1 / 7)) return [];
  const draw = (): number | 'for ever' => (chance(random, 0.15) ? 'for ever' : between(random, 3000, 130_000));
  // One more fault strikes when an action has left its recovery to the monitors.
  const late = aFault(random, nodes, after + between(random, 55_000, 110_000));
  return [{ at: calmMs, kind: 'long recoveries', takes: Array.from({ length: nodes }, draw) }, late];
}

/** Every fifth schedule locks agents out, for long enough to meet the other faults: one agent, or all. */
function drawLockouts(random: Random, nodes: number, until: number): readonly Fault[] {
  if (!chance(random, 0.2)) return [];
  const [at, ms] = [between(random, calmMs, until), between(random, 3000, 60_000)];
  const targets = chance(random, 0.3) ? Array.from({ length: nodes }, (_, n) => n) : [aTarget(random, nodes)];
  return targets.map((node) => ({ at, kind: 'agent locked out', node, ms }));
}

/**
 * In every thirteenth schedule a standby loses its stream while the primary gives its agent no session. One more fault
 * follows.
 */
function drawUnseenCut(
  random: Random,
  { seed, nodes }: Pick<Schedule, 'seed' | 'nodes'>,
  until: number,
): readonly Fault[] {
  if (seed % 13 !== 2) return [];
  const at = between(random, calmMs, until + 60_000);
  const kind = pick(random, ['agent locked out', 'connections used up'] as const);
  const how = pick(random, ['both ways', 'in', 'out'] as const);
  return [
    { at, kind, node: 'the primary', ms: between(random, 50_000, 100_000) },
    {
      at: at + between(random, 0, 10_000),
      kind: 'replication cut',
      node: 'a standby',
      how,
      ms: between(random, 30_000, 90_000),
    },
    aFault(random, nodes, at + between(random, 35_000, 80_000)),
  ];
}

/**
 * In every thirteenth schedule the primary recovers from a crash for about a monitor's timeout, or longer. One more
 * fault follows.
 */
function drawLongCrash(
  random: Random,
  { seed, nodes }: Pick<Schedule, 'seed' | 'nodes'>,
  until: number,
): readonly Fault[] {
  if (seed % 13 !== 12) return [];
  const at = between(random, calmMs, until + 60_000);
  return [
    { at, kind: 'long crash recovery', node: 'the primary', ms: between(random, 45_000, 100_000) },
    aFault(random, nodes, at + between(random, 20_000, 70_000)),
  ];
}

/** In every fifth schedule with a choice of standbys, a node is unfit around each of the other faults. */
function drawUnfitness(
  random: Random,
  { seed, nodes }: Pick<Schedule, 'seed' | 'nodes'>,
  others: readonly Fault[],
): readonly Fault[] {
  if (seed % 5 !== 2 || nodes < 3) return [];
  return others.map(({ at }) => ({
    at: at - between(random, 0, 6000),
    kind: 'unfit',
    node: between(random, 0, nodes - 1),
    ms: duration(random),
  }));
}

/** In every second of those schedules, a standby's disk is slow around each mark, so that replacements fail. */
function drawSlowReplacements({ seed, nodes, faults }: Schedule, random: Random): readonly Fault[] {
  if (seed % 10 !== 7) return [];
  return faults
    .filter(({ kind }) => kind === 'unfit')
    .map(({ at }) => ({
      at: at + between(random, 0, 8000),
      kind: 'slow disk',
      node: between(random, 0, nodes - 1),
      ms: 2 * duration(random),
    }));
}

/** In every nineteenth schedule, a program writes the primary's configuration around one of the other faults. */
function drawConfigurationWrite({ seed, faults }: Schedule, random: Random): readonly Fault[] {
  if (seed % 19 !== 4) return [];
  const at = pick(random, faults).at - between(random, 0, 5000);
  return [{ at, kind: 'configuration written', node: 'the primary', ms: duration(random) }];
}

/** In every third strict schedule, an administrator allows one copy during or after one of the other faults. */
function drawOneCopyConsent({ seed, strict, faults }: Schedule, random: Random): readonly Fault[] {
  if (strict !== true || seed % 3 !== 1) return [];
  return [{ at: pick(random, faults).at + between(random, 0, 30_000), kind: 'one copy allowed', node: 'the primary' }];
}

const selectMode = (drawn: Mode, { mode, strict }: Wanted): Mode =>
  mode ?? (strict === true && drawn === 'async' ? 'sync' : drawn);

/** Every fourth schedule has one. That is not drawn, so the others stay as they were. */
function hasSubscriber(seed: number, { subscriber }: Wanted): boolean {
  return subscriber ?? seed % 4 === 0;
}

const drawPauseMs = (random: Random): number =>
  chance(random, 0.5) ? between(random, 50, 4000) : between(random, 3000, 25_000);

export function scheduleOf(seed: number, wanted: Wanted = {}): Schedule {
  const random = seeded(seed);
  const drawn = {
    mode: pick(random, modes),
    nodes: pick(random, [2, 2, 2, 3, 3, 3, 4, 5]),
    jitter: between(random, 0, 0x7fffffff),
  };
  const mode = selectMode(drawn.mode, wanted);
  const nodes = Math.max(2, wanted.nodes ?? Math.max(drawn.nodes, synchronousStandbys[mode] > 0 ? 3 : 2));
  const count = between(random, 1, 5);
  const faults: Fault[] = [];
  let at = calmMs;
  for (let n = 0; n < count; n++) {
    at += drawPauseMs(random);
    faults.push(aFault(random, nodes, at));
  }
  // Drawn last, so that the other faults of a seed stay as they were.
  faults.push(...drawRestart(random, nodes, at));
  faults.push(...drawHangs(random, seed, at));
  if (wanted.longRecoveries !== false) faults.push(...drawLongRecoveries(random, nodes, at));
  faults.push(...drawLockouts(random, nodes, at));
  faults.push(...drawUnseenCut(random, { seed, nodes }, at), ...drawLongCrash(random, { seed, nodes }, at));
  faults.push(...drawUnfitness(random, { seed, nodes }, faults));
  const options = { subscriber: hasSubscriber(seed, wanted), strict: wanted.strict === true, ...selectWatcher(seed) };
  const played = wanted.givenUp === true ? drawGivenUpTimeline(random, nodes) : faults;
  const schedule = addReaders({ seed, jitter: drawn.jitter, mode, nodes, faults: played, ...options }, wanted, random);
  const late = [drawSlowReplacements, drawConfigurationWrite, drawOneCopyConsent].flatMap((draw) =>
    draw(schedule, random),
  );
  return { ...schedule, faults: [...schedule.faults, ...late] };
}

function selectWatcher(seed: number): Pick<Schedule, 'watcher' | 'fetchesWal'> {
  const watcher = seed % 3 !== 0;
  return { watcher, fetchesWal: watcher && seed % 7 !== 0 };
}

/**
 * The other fault strikes around the promotion. A start by a unit is left out: docs/internals/safety-proof.md states
 * that limit.
 */
function drawGivenUpTimeline(random: Random, nodes: number): readonly Fault[] {
  const other = chance(random, 0.7) ? [aFault(random, nodes, calmMs + between(random, 45_000, 80_000))] : [];
  return [
    { at: calmMs, kind: 'timeline given up', node: 'a standby', ms: 90_000 },
    ...other.filter(({ kind }) => kind !== 'power lost, started by a unit'),
  ];
}

/**
 * Every seventeenth schedule has a reader, if it has the nodes: a lasting one, or one whose role changes just before a
 * fault.
 */
function addReaders(schedule: Schedule, { readers = schedule.seed % 17 === 9 }: Wanted, random: Random): Schedule {
  const { nodes, faults } = schedule;
  if (!readers || nodes < 3) return schedule;
  if (chance(random, 0.4)) return { ...schedule, reader: true };
  const at = pick(random, faults).at - between(random, 0, 5000);
  const node = pick<Target>(random, ['a standby', between(random, 0, nodes - 1)]);
  return { ...schedule, faults: [...faults, { at, kind: 'made a reader', node, ms: 2 * duration(random) }] };
}

function whom(target: Target): string {
  return typeof target === 'number' ? `db${target + 1}` : target;
}

/** A fault in words. */
export function inWords(fault: Fault): string {
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
  const node = 'node' in fault ? `, ${whom(fault.node)}` : '';
  switch (fault.kind) {
    case 'long recoveries':
      return `the next recoveries take ${fault.takes.map((ms) => (ms === 'for ever' ? ms : seconds(ms))).join(', ')}`;
    case 'full outage':
      return `full outage; power is back after ${fault.ms.map(seconds).join(', ')}`;
    case 'agent killed':
    case 'power lost at a step':
      return `${fault.kind}${node}, after ${fault.turns} turns of its agent`;
    case 'clock jumps':
      return `${fault.kind}${node}, by ${seconds(fault.by)}`;
    case 'replication cut':
      return `${fault.kind}${node}, ${fault.how}, for ${seconds(fault.ms)}`;
    default:
      return `${fault.kind}${node}${'ms' in fault ? `, for ${seconds(fault.ms)}` : ''}`;
  }
}
