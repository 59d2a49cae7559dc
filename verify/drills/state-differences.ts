// Finds what the drills have left changed. The state of the region or pair is given as lines of text, from before and
// after the drills.

const maxLineChars = 300;

/** Returns the lines that only `before` or only `after` has. */
export function listStateDifferences(before: readonly string[], after: readonly string[]): readonly string[] {
  const cut = (line: string) => (line.length > maxLineChars ? `${line.slice(0, maxLineChars)}…` : line);
  return [
    ...before.filter((line) => !after.includes(line)).map((line) => `gone: ${cut(line)}`),
    ...after.filter((line) => !before.includes(line)).map((line) => `new: ${cut(line)}`),
  ];
}
