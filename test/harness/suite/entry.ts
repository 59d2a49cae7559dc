// What a case declares about itself, and the choice of cases for a run.

/**
 * `default`: in every run. `release`: in the gate. `full`: in the rolling run. `bench`: a soak or a size, for
 * `scripts/bench suites`.
 */
export const levels = ['default', 'release', 'full', 'bench'] as const;
export type Level = (typeof levels)[number];

/** `data-safety`: a failure means lost or damaged data. `security`: a failure gives someone rights or secrets. */
export const labels = ['data-safety', 'security'] as const;
export type Label = (typeof labels)[number];

export type Entry = Readonly<{
  /** A sentence: subject and behaviour. Unique in its suite. */
  name: string;
  level: Level;
  labels?: readonly Label[] | undefined;
  /** Commands of cfha, such as `backup restore`. The case fails unless it has run each of them with exit code 0. */
  covers?: readonly string[] | undefined;
  /** Each case of a chain begins where the one before has ended. */
  chain?: string;
}>;

export type Choice = Readonly<{
  /** Parts of names; all cases if empty. */
  case: readonly string[];
  /** The last of the chosen levels. */
  level: Level;
  label?: Label | undefined;
  /** The exact names. */
  names?: readonly string[] | undefined;
}>;

const isWithin = (last: Level, { level }: Entry): boolean => levels.indexOf(level) <= levels.indexOf(last);

export const isInGate = (entry: Entry): boolean => isWithin('release', entry);

/**
 * Returns the chosen cases in their order, with the earlier cases of their chains. Throws if two cases have one name.
 */
export function chooseCases<C extends Entry>(cases: readonly C[], choice: Choice): readonly C[] {
  const twin = cases.find(({ name }, index) => cases.findIndex((other) => other.name === name) < index);
  if (twin !== undefined) throw new Error(`two tests have the name "${twin.name}"`);
  const wanted = cases.filter((one) => isWithin(choice.level, one) && isNamed(one, choice));
  const leadsTo = (one: C, later: C): boolean =>
    one.chain !== undefined && one.chain === later.chain && cases.indexOf(one) < cases.indexOf(later);
  return cases.filter((one) => wanted.some((other) => other === one || leadsTo(one, other)));
}

function isNamed({ name, labels = [] }: Entry, { case: texts, label, names }: Choice): boolean {
  return [
    texts.length === 0 || texts.some((text) => name.includes(text)),
    label === undefined || labels.includes(label),
    names === undefined || names.includes(name),
  ].every(Boolean);
}

/** Successive turns take each item once. */
export function takeTurn<T>(items: readonly T[], turn: number): T {
  const item = items[turn % items.length];
  if (item === undefined) throw new Error('nothing takes turns');
  return item;
}
