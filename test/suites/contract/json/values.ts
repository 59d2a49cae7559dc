// Finds the values of each JSON output in the sources, and their types.
import { join } from 'node:path';
import ts from 'typescript';
import { root } from '../../../harness/checkout.ts';
import { listNodes, type Sources } from './sources.ts';
import { describeKeys, listAlternatives } from './keys.ts';
import { outputs, type Output } from './outputs.ts';

type Value = Readonly<{ name: string; node: ts.Node }>;

const hasPath = ({ paths }: Output, path: string): boolean => paths.some((start) => path.startsWith(start));

export const snapshotFile = join(root, 'test/recordings/json-keys.txt');

function describeOutput(output: Output, { checker, nodesByPath }: Sources): readonly string[] {
  const nodes = [...nodesByPath].flatMap(([path, all]) => (hasPath(output, path) ? all : []));
  const values = nodes.flatMap((node) => findValues(node, output, checker));
  return [...Map.groupBy(values, ({ name }) => name)].flatMap(([name, found]) => {
    const types = found.flatMap(({ node }) => findTypes(node, checker));
    return describeKeys(`${name} $`, types, { checker, printsNull: output.printsNull === true, parents: [] });
  });
}

/** Returns the lines of the snapshot. */
export function listJsonKeys(sources: Sources): readonly string[] {
  return [...new Set(outputs.flatMap((output) => describeOutput(output, sources)))].toSorted();
}

/** Returns the outputs whose code has moved or gone, and whose keys the snapshot would therefore lose. */
export function findEmptyOutputs(sources: Sources): readonly string[] {
  return outputs
    .filter((output) => describeOutput(output, sources).length === 0)
    .map(({ name, paths }) => `${name}: ${paths.join(', ')}`);
}

/** Returns the files that choose between text and JSON, or print for a job, and that no output names. */
export function findUnlistedPrinters({ nodesByPath }: Sources): readonly string[] {
  const prints = /\bjson(\s+\?|\)) [^;]*JSON\.stringify\((?!object\))|\bjob\.print\(/;
  return [...nodesByPath]
    .filter(([path, [file]]) => prints.test(file?.getText() ?? '') && !outputs.some((output) => hasPath(output, path)))
    .map(([path]) => path);
}

const mayHoldValue = (node: ts.Node): boolean =>
  ts.isCallExpression(node) || ts.isObjectLiteralElementLike(node) || ts.isVariableDeclaration(node);

function findValues(node: ts.Node, output: Output, checker: ts.TypeChecker): readonly Value[] {
  const { name, at = /^JSON\.stringify\(/ } = output;
  if (!mayHoldValue(node) || !at.test(node.getText())) return [];
  if (ts.isCallExpression(node)) return findArguments(node, output, checker);
  return [{ name, node: ts.isPropertyAssignment(node) ? node.initializer : node }];
}

function findArguments(call: ts.CallExpression, { name, after }: Output, checker: ts.TypeChecker): readonly Value[] {
  const [first, second] = call.arguments;
  const node = after === undefined ? first : second;
  if (first === undefined || node === undefined) return [];
  if (after !== 'event') return [{ name, node }];
  const events = listAlternatives(checker.getTypeAtLocation(first));
  return events.map((event) => ({ name: `${name} event=${event.isStringLiteral() ? event.value : '*'}`, node }));
}

/**
 * Returns the types of a value. Where a function declares only `object` or a record, its `return` statements have the
 * keys.
 */
function findTypes(node: ts.Node, checker: ts.TypeChecker): readonly ts.Type[] {
  const type = checker.getTypeAtLocation(node);
  const returned = findReturned(node, checker);
  if (returned.length > 0) return returned.flatMap((value) => findTypes(value, checker));
  const spread = listSpreads(node, checker).flatMap((value) => findReturned(value, checker));
  return [type, ...spread.flatMap((value) => findTypes(value, checker))];
}

function listSpreads(node: ts.Node, checker: ts.TypeChecker): readonly ts.Node[] {
  const literal = checker.getTypeAtLocation(node).getSymbol()?.valueDeclaration ?? node;
  if (!ts.isObjectLiteralExpression(literal)) return [];
  return literal.properties.filter(ts.isSpreadAssignment).map(({ expression }) => expression);
}

/** Returns the values that a called function returns, if its declared result has no keys. */
function findReturned(node: ts.Node, checker: ts.TypeChecker): readonly ts.Node[] {
  if (!ts.isCallExpression(node) || checker.getTypeAtLocation(node).getProperties().length > 0) return [];
  const called = checker.getResolvedSignature(node)?.declaration;
  if (called === undefined) return [];
  return listNodes(called, (inner) => inner === called || !ts.isFunctionLike(inner))
    .filter(ts.isReturnStatement)
    .flatMap(({ expression }) => expression ?? []);
}
