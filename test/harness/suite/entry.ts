// What a case declares about itself, and the choice of cases for a run.
import { hash } from 'node:crypto';

/** `default`: in every run. `sampled`: in the default run of some commits. `full`: only if the suite is played whole. */
export type Level = 'default' | 'sampled' | 'full';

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
  /** The cases of a group share a long preparation, so a sample has all of them or none. */
  group?: string;
  /** Each case of a chain begins where the one before has ended. */
  chain?: string;
}>;

export type Choice = Readonly<{
  /** Parts of names; all cases if empty. */
  case: readonly string[];
  level: 'default' | 'full';
  label?: Label | undefined;
  /** The number of the sample. */
  sample: number;
  /** The exact names. */
  names?: readonly string[] | undefined;
}>;

/** Returns the chosen cases in their order, with the earlier cases of their chains. Throws if two cases have one name. */
export function chooseCases<C extends Entry>(cases: readonly C[], choice: Choice, sampleSize = 1): readonly C[] {
  const twin = cases.find(({ name }, index) => cases.findIndex((other) => other.name === name) < index);
  if (twin !== undefined) throw new Error(`two tests have the name "${twin.name}"`);
  const groupOf = ({ group, name }: Entry): string => group ?? name;
  const sample = takeSample(cases.filter(({ level }) => level === 'sampled').map(groupOf), sampleSize, choice.sample);
  const isInDefaultRun = (one: Entry): boolean =>
    one.level === 'default' || (one.level === 'sampled' && sample.includes(groupOf(one)));
  const wanted = cases.filter((one) => (choice.level === 'full' || isInDefaultRun(one)) && isNamed(one, choice));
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

/** Returns `size` of the names. Each sample continues where the one before it ended, so successive samples cover all names. */
export function takeSample(names: readonly string[], size: number, sample: number): readonly string[] {
  const shuffled = [...new Set(names)].toSorted((a, b) => hash('sha256', a).localeCompare(hash('sha256', b)));
  const start = (sample * size) % shuffled.length;
  return [...shuffled.slice(start), ...shuffled.slice(0, start)].slice(0, size);
}
