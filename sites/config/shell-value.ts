// Evaluates the right side of a shell's NAME=value, without running a shell.

/** Matches one part of a word. The groups: in single quotes, after a backslash, in double quotes, without quotes. */
const partPattern = /'([^']*)'|\\(.)|"((?:[^"`\\]|\\.)*)"|([\p{L}\p{M}\p{N}_./:@%+${},=#!*?^[\]-]+)/guy;
const lineEndPattern = /^(?:[ \t]*;|[ \t]|$)[ \t]*(?:#.*)?$/;

/**
 * Returns a value without its quotes, with $NAME and ${NAME} replaced; undefined for an unknown variable or any other
 * expansion.
 */
export function expandShellValue(text: string, variables: ReadonlyMap<string, string>): string | undefined {
  if (!lineEndPattern.test(text.replaceAll(partPattern, ''))) return undefined;
  const parts = [...text.matchAll(partPattern)].flatMap(
    ([, literal, escaped, quoted, bare = '']) => literal ?? escaped ?? expandVariables(quoted ?? bare, variables),
  );
  return parts.includes(undefined) ? undefined : parts.join('');
}

function expandVariables(text: string, variables: ReadonlyMap<string, string>): (string | undefined)[] {
  // After the split, the parts with an odd index are the escapes and the variables.
  return text.split(/(\\["$`\\]|\$\{\w+\}|\$\w*)/).map((part, n) => {
    if (n % 2 === 0) return part;
    return part.startsWith('\\') ? part.slice(1) : variables.get(part.replaceAll(/[${}]/g, ''));
  });
}
