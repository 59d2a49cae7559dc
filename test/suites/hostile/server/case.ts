// What a hostile party tries, and that it gains nothing.

/** Rejects with what was gained, or with what did not end well. */
export type Case = { readonly name: string; readonly run: () => Promise<void> };

/** Throws, with what is wrong, unless it holds. */
export function expectThat(holds: boolean, problem: string): void {
  if (!holds) throw new Error(problem);
}
