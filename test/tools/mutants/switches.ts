// The source text of a file with all its mutants in it, each behind a switch. So one process tries one mutant after the
// other.
import type { Mutant } from './mutations.ts';

export type NumberedMutant = Mutant & { readonly id: number };

/** Returns the text. `isMutant(id)` decides at run time which mutant is in force. */
export function withSwitches(source: string, mutants: readonly NumberedMutant[]): string {
  const outermostFirst = mutants.toSorted((a, b) => a.start - b.start || b.end - a.end || a.id - b.id);
  return render(source, { start: 0, end: source.length }, outermostFirst);
}

type Range = { readonly start: number; readonly end: number };

function render(source: string, { start, end }: Range, mutants: readonly NumberedMutant[]): string {
  let text = '';
  let at = start;
  for (let left = mutants; left[0] !== undefined; left = left.filter((one) => one.start >= at)) {
    const [first] = left;
    const same = left.filter((one) => one.start === first.start && one.end === first.end);
    const inner = left.filter((one) => !same.includes(one) && one.end <= first.end);
    text += source.slice(at, first.start) + choose(same, render(source, first, inner));
    at = first.end;
  }
  return text + source.slice(at, end);
}

/** Returns the original text, with its own switches, and its mutants beside it. */
function choose(mutants: readonly NumberedMutant[], original: string): string {
  const method = /(?<optional>\?)?\.\s*(?<name>some|every)$/.exec(original);
  const [first] = mutants;
  if (method !== null && first !== undefined) {
    const [name, other] = method.groups?.['name'] === 'some' ? ['some', 'every'] : ['every', 'some'];
    const link = method.groups?.['optional'] === undefined ? '' : '?.';
    return `${original.slice(0, method.index)}${link}[isMutant(${first.id}) ? '${other}' : '${name}']`;
  }
  return /^if\b/.test(original)
    ? `${mutants.map(({ id, text }) => `if (isMutant(${id})) { ${text} } else `).join('')}{ ${original} }`
    : `(${mutants.map(({ id, text }) => `isMutant(${id}) ? (${text}) : `).join('')}(${original}))`;
}
