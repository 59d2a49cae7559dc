// Parses a YAML configuration file, and describes its problems: position, given value, expected value.
import { isMap, isNode, isScalar, isSeq, LineCounter, parseDocument, type YAMLMap } from 'yaml';
import type { z } from 'zod';

/** A problem in a configuration file. */
export type Problem = {
  readonly path: string;
  readonly given: string;
  readonly expected: string;
  /** The position in the file. */
  readonly at?: { readonly line: number; readonly column: number };
};

/** Returns the problem as one line for an administrator. */
export function formatProblem({ path, given, expected, at }: Problem): string {
  const where = at === undefined ? '' : `line ${at.line}, column ${at.column}: `;
  return `${where}${path}: given ${given}; expected ${expected}`;
}

/** Returns all problems of a file as one line, for the message of an error. */
export const formatFileProblems = (file: string, problems: readonly Problem[]): string =>
  `${file}: ${problems.map(formatProblem).join('; ')}`;

type FilePosition = NonNullable<Problem['at']>;
/** The keys and list indexes that lead to a value, such as `['postgres', 'clients', 0]`. */
type KeyPath = readonly (string | number)[];

/**
 * Returns the parsed value and the function `placed`. The caller passes the problems that it finds in the value to `placed`, which adds
 * their lines and columns and sorts them. If the text is not valid YAML, returns only its syntax errors.
 */
export function parseYaml(
  text: string,
): { value: unknown; placed: (problems: readonly Problem[]) => Problem[] } | { problems: Problem[] } {
  const lines = new LineCounter();
  const place = (offset: number): FilePosition => {
    const { line, col } = lines.linePos(offset);
    return { line, column: col };
  };
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false });
  const problems = document.errors.map(({ message, pos }) => {
    return { path: 'the file', given: `a syntax error (${message.trim()})`, expected: 'YAML', at: place(pos[0]) };
  });
  if (problems.length > 0) return { problems };
  try {
    const value = document.toJS({ maxAliasCount: 20 }) as unknown;
    const at = (path: string) => place(findKeyOffset(document.contents, parseKeyPath(path)));
    const placed = (all: readonly Problem[]) => all.map((problem) => ({ ...problem, at: at(problem.path) }));
    return { value, placed: (all) => placed(all).toSorted((a, b) => comparePositions(a.at, b.at)) };
  } catch (error) {
    return { problems: [{ path: 'the file', given: String(error), expected: 'YAML' }] };
  }
}

const comparePositions = (a: FilePosition, b: FilePosition): number => a.line - b.line || a.column - b.column;

/** Returns the offset of a key in the text. For a missing key, returns the offset of the enclosing key. */
function findKeyOffset(node: unknown, path: KeyPath): number {
  const here = isNode(node) ? node.range?.[0] : undefined;
  return (path.length === 0 ? here : findOffsetWithin(node, path)) ?? here ?? 0;
}

function findOffsetWithin(node: unknown, path: KeyPath): number | undefined {
  if (isMap(node)) return findOffsetInMapping(node, path);
  const item = isSeq(node) ? node.items[Number(path[0])] : undefined;
  return item === undefined ? undefined : findKeyOffset(item, path.slice(1));
}

function findOffsetInMapping(node: YAMLMap, path: KeyPath): number | undefined {
  // A key may contain dots, such as a host name. Such a key then covers several elements of the path.
  for (let steps = 1; steps <= path.length; steps++) {
    const name = path.slice(0, steps).join('.');
    const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === name);
    if (pair === undefined) continue;
    const rest = path.slice(steps);
    // A problem with a scalar gets the position of the value. A problem with a mapping or list gets the position of its key.
    return rest.length === 0 && !isScalar(pair.value) ? findKeyOffset(pair.key, []) : findKeyOffset(pair.value, rest);
  }
  return undefined;
}

/** Splits a path such as `postgres.clients[0]` into its keys and list indexes. */
function parseKeyPath(text: string): KeyPath {
  if (text === 'the file') return [];
  return [...text.matchAll(/\[(\d+)\]|([^.[\]]+)/g)].map(([, index, key]) => key ?? Number(index));
}

/** Converts a Zod issue to problems. Each problem includes the value that the file has at that key. */
export function convertIssueToProblems(issue: z.core.$ZodIssue, value: unknown): Problem[] {
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => ({
      path: formatKeyPath([...issue.path, key]),
      given: describeGivenValue(findValueAt(value, [...issue.path, key]), [key]),
      expected: issue.message,
    }));
  }
  const message = issue.code === 'invalid_key' ? (issue.issues[0]?.message ?? issue.message) : issue.message;
  return [
    {
      path: formatKeyPath(issue.path),
      given: describeGivenValue(findValueAt(value, issue.path), issue.path),
      expected: message,
    },
  ];
}

/** Returns the value at a path of keys; undefined if there is none. */
export function findValueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (inner, key) =>
      typeof inner === 'object' && inner !== null ? (inner as Record<PropertyKey, unknown>)[key] : undefined,
    value,
  );
}

/** Returns a path of keys as text, such as `postgres.clients[0]`. */
export function formatKeyPath(path: readonly PropertyKey[]): string {
  if (path.length === 0) return 'the file';
  return path
    .map((key, i) => (typeof key === 'number' ? `[${String(key)}]` : (i === 0 ? '' : '.') + String(key)))
    .join('');
}

// Error messages do not show the values of keys that match this pattern. An administrator may have written the password itself where a file
// name belongs.
const secretKeyPattern = /pass(word|wd|phrase)?$|secret|token/i;

function describeGivenValue(value: unknown, path: readonly PropertyKey[] = []): string {
  if (value === undefined) return 'nothing';
  if (Array.isArray(value)) return `a list of ${String(value.length)}`;
  if (typeof value === 'object' && value !== null) return 'a mapping';
  if (secretKeyPattern.test(String(path.at(-1)))) return '(not shown)';
  const json = JSON.stringify(value);
  return json.length > 60 ? `${json.slice(0, 57)}...` : json;
}
