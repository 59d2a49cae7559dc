// Finds the shell programs in TypeScript sources: each text that is given to a shell, is named a script, or has the
// syntax of one.
import ts from 'typescript';
import { expand, isConcatenation, resolve, unknownValue } from './expansion.ts';

export type Program = Readonly<{
  /** File and line. */
  place: string;
  /** Undefined if a shell gets a program that the sources do not show. */
  text: string | undefined;
  /**
   * The codes of a comment `// shellcheck disable=SC1234,SC2345 -- reason` above the text. With `all`, the text is left
   * out.
   */
  disabled: readonly string[];
}>;

const shellSyntax =
  /^#!\/bin\/|"\$[\w@{(]|=\$\(|[<>]\/dev\/null|>&[12]|\|\| (true|exit|echo)\b|; (fi|done)$|\n(fi|done|esac)$| \| (awk|cut|grep|head|sed|tr) /m;

/** `sources`: texts by path. A text that is part of a larger program is returned only within that program. */
export function findPrograms(sources: ReadonlyMap<string, string>): readonly Program[] {
  const project = parse(sources);
  const checker = project.getTypeChecker();
  const nodes = project
    .getSourceFiles()
    .filter((file) => !file.isDeclarationFile)
    .flatMap(listNodes);
  const namedCalls = nodes.filter(ts.isCallExpression).filter(({ expression }) => ts.isIdentifier(expression));
  const calls = Map.groupBy(namedCalls, ({ expression }) => resolve(expression, checker));
  const trace = (node: ts.Node) => traceOrigins(node, checker, calls);
  const executed = new Set(nodes.flatMap(findShellArguments).filter(isChecked).flatMap(trace));
  const candidates = new Set([...executed, ...nodes.filter(isNamedScript).flatMap(trace)]);
  const parts = new Set<ts.Node>();
  const read = (node: ts.Node, into: Set<ts.Node>) =>
    expand(node, { checker, bound: new Map(), path: [], parts: into });
  for (const node of nodes.filter(isText))
    if (shellSyntax.test(read(node, new Set()).replaceAll(unknownValue, 'word'))) candidates.add(node);
  return [...candidates]
    .filter(isChecked)
    .map((node) => ({ node, text: read(node, parts) }))
    .filter(({ node, text }) => executed.has(node) || (!parts.has(node) && text !== unknownValue))
    .map(({ node, text }) => ({
      place: placeOf(node),
      text: text === unknownValue ? undefined : text,
      disabled: readDisabled(node),
    }));
}

function parse(sources: ReadonlyMap<string, string>): ts.Program {
  const options = { lib: ['lib.es5.d.ts'], types: [], module: ts.ModuleKind.Preserve };
  const host = ts.createCompilerHost(options, true);
  host.getCurrentDirectory = () => '/';
  host.directoryExists = () => true;
  host.fileExists = (path) => sources.has(path.slice(1));
  host.readFile = (path) => sources.get(path.slice(1)) ?? ts.sys.readFile(path);
  return ts.createProgram(
    [...sources.keys()].map((path) => `/${path}`),
    options,
    host,
  );
}

function listNodes(file: ts.SourceFile): readonly ts.Node[] {
  const nodes: ts.Node[] = [file];
  for (const node of nodes) node.forEachChild((child) => void nodes.push(child));
  return nodes;
}

function placeOf(node: ts.Node): string {
  const file = node.getSourceFile();
  return `${file.fileName.slice(1)}:${file.getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
}

function readDisabled(node: ts.Node): readonly string[] {
  if (ts.isSourceFile(node)) return [];
  const comments = node.getFullText().slice(0, node.getLeadingTriviaWidth());
  return /\/\/ shellcheck disable=(\S+) -- \S/.exec(comments)?.[1]?.split(',') ?? readDisabled(node.parent);
}

const isChecked = (node: ts.Node): boolean => !readDisabled(node).includes('all');

const matches = (node: ts.Node | undefined, pattern: RegExp): boolean =>
  node !== undefined && ts.isStringLiteralLike(node) && pattern.test(node.text);

const isText = (node: ts.Node): boolean =>
  ts.isStringLiteralLike(node) ||
  ts.isTemplateExpression(node) ||
  isConcatenation(node) ||
  (ts.isCallExpression(node) && node.expression.getText().endsWith('.join'));

const isNamedScript = (node: ts.Node): boolean =>
  (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node) || ts.isParameter(node)) &&
  /^script$|Script$/.test(node.name.getText());

/** Returns the word after `sh -c` in a list or call, and the `input` beside an `argv` with `sh -s`. */
function findShellArguments(node: ts.Node): readonly ts.Node[] {
  if (ts.isObjectLiteralExpression(node)) {
    const named = (key: string) => node.properties.filter(({ name }) => name?.getText() === key);
    return named('argv').some((argv) => /sh',\s+'-\w*s'/.test(argv.getText())) ? named('input') : [];
  }
  const words = ts.isArrayLiteralExpression(node) ? node.elements : ts.isCallExpression(node) ? node.arguments : [];
  return words.filter((_, at) => matches(words[at - 2], /^(\/bin\/)?(ba)?sh$/) && matches(words[at - 1], /^-\w*c$/));
}

/**
 * Returns the expressions from which a value may come: through constants, conditions, tables, and the callers of a
 * function.
 */
function traceOrigins(
  start: ts.Node,
  checker: ts.TypeChecker,
  calls: ReadonlyMap<ts.Node, readonly ts.CallExpression[]>,
): readonly ts.Node[] {
  const listSources = (node: ts.Node): readonly ts.Node[] => {
    if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse];
    if (ts.isElementAccessExpression(node) || ts.isSpreadAssignment(node)) return [node.expression];
    if (ts.isObjectLiteralExpression(node)) return node.properties;
    if (ts.isBindingElement(node))
      return listSources(node.parent.parent).flatMap((object) =>
        findProperty(object, (node.propertyName ?? node.name).getText(), checker),
      );
    if (!ts.isParameter(node)) return [];
    return (calls.get(node.parent) ?? []).flatMap((call) => call.arguments[node.parent.parameters.indexOf(node)] ?? []);
  };
  const found = new Set([resolve(start, checker)]);
  const origins: ts.Node[] = [];
  for (const node of found) {
    const sources = listSources(node);
    if (sources.length === 0) origins.push(node);
    for (const source of sources) found.add(resolve(source, checker));
  }
  return origins;
}

const findProperty = (object: ts.Node, name: string, checker: ts.TypeChecker): ts.Node =>
  checker.getTypeAtLocation(object).getProperty(name)?.valueDeclaration ?? object;
