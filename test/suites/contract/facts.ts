// A fact is one line about cfha on which another program may rely. The first word is the fact's kind. Pure.

const limitWord = ' within ';

/**
 * Returns a fact about a set that may shrink and must not grow. Examples are the types of a printed key, and the
 * options that a command requires.
 */
export function formatLimit(subject: string, members: Iterable<string>): string {
  return `${subject}${limitWord}{${[...new Set(members)].toSorted().join(' ')}}`;
}

function parseFact(fact: string): Readonly<{ subject: string; members: readonly string[] }> {
  const [subject = '', set = ''] = fact.split(`${limitWord}{`);
  return { subject, members: set.match(/[^ }]+/g) ?? [] };
}

/** Returns the recorded facts that no longer hold. */
export function findBrokenFacts(recorded: readonly string[], current: readonly string[]): readonly string[] {
  const membersBySubject = new Map(current.map(parseFact).map(({ subject, members }) => [subject, members]));
  return recorded.filter((fact) => {
    const { subject, members } = parseFact(fact);
    return membersBySubject.get(subject)?.every((member) => members.includes(member)) !== true;
  });
}

/** Returns the current facts that no recording has, sorted. */
export function findNewFacts(recorded: readonly string[], current: readonly string[]): readonly string[] {
  return [...new Set(current).difference(new Set(recorded))].toSorted();
}
