// Computes the text of a TypeScript expression, as far as the sources tell it. No code of the product runs.
import ts from 'typescript';

/**
 * Stands for a value that is known only at run time. For shellcheck it is one word, not constant, and needs no quotes.
 */
export const unknownValue = '${$}';

export type Scope = Readonly<{
  checker: ts.TypeChecker;
  /** The arguments of the calls that are being expanded, by parameter. */
  bound: ReadonlyMap<ts.Node, () => string>;
  /** The expressions that are being expanded. */
  path: readonly ts.Node[];
  /** Receives each expression that has become part of another's text. */
  parts: Set<ts.Node>;
}>;

/** Follows constants and calls. A condition takes its longer branch, and a mapped list has one item. */
export function expand(expression: ts.Node | undefined, outer: Scope): string {
  if (expression === undefined || outer.path.includes(expression)) return unknownValue;
  const node = resolve(expression, outer.checker);
  const scope = { ...outer, path: [...outer.path, expression] };
  if (outer.path.length > 0) scope.parts.add(node);
  return scope.bound.get(node)?.() ?? expandValue(node, scope);
}

function expandValue(node: ts.Node, scope: Scope): string {
  if (ts.isLiteralExpression(node)) return node.text;
  if (ts.isTemplateExpression(node)) return expandTemplate(node, scope);
  if (ts.isTaggedTemplateExpression(node)) return expand(node.template, scope);
  if (isConcatenation(node)) return expand(node.left, scope) + expand(node.right, scope);
  if (ts.isConditionalExpression(node))
    return expand(node.whenTrue.getWidth() < node.whenFalse.getWidth() ? node.whenFalse : node.whenTrue, scope);
  return ts.isCallExpression(node) ? expandCall(node.expression, node.arguments, scope) : unknownValue;
}

export const isConcatenation = (node: ts.Node): node is ts.BinaryExpression =>
  ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken;

function expandTemplate({ head, templateSpans, parent }: ts.TemplateExpression, scope: Scope): string {
  const read = ({ text, rawText = text }: ts.TemplateLiteralLikeNode) =>
    ts.isTaggedTemplateExpression(parent) ? rawText : text;
  return (
    read(head) + templateSpans.map(({ expression, literal }) => expand(expression, scope) + read(literal)).join('')
  );
}

function expandCall(callee: ts.Node, args: readonly ts.Node[], scope: Scope): string {
  if (isMethod(callee, 'join')) return expandList(callee.expression, scope).join(expand(args[0], scope));
  switch (callee.getText()) {
    case 'quoted':
    case 'formatCommandLine':
      return unknownValue;
    default:
      return expandResult(callee, args, scope);
  }
}

const findResult = ({ body }: ts.FunctionLikeDeclaration): ts.Node | undefined =>
  body && ts.isBlock(body) ? body.statements.findLast(ts.isReturnStatement)?.expression : body;

const isMethod = (node: ts.Node, name: string): node is ts.PropertyAccessExpression =>
  ts.isPropertyAccessExpression(node) && node.name.text === name;

function expandList(expression: ts.Node, scope: Scope): readonly string[] {
  const list = resolve(expression, scope.checker);
  if (ts.isArrayLiteralExpression(list))
    return list.elements.flatMap((item) =>
      ts.isSpreadElement(item) ? expandList(item.expression, scope) : expand(item, scope),
    );
  if (ts.isCallExpression(list) && isMethod(list.expression, 'map'))
    return list.arguments.map((callback) => expandCall(callback, [], scope));
  return [unknownValue];
}

/** Expands what a function returns at its end. */
function expandResult(callee: ts.Node, args: readonly ts.Node[], scope: Scope): string {
  const called = resolve(callee, scope.checker);
  if (!ts.isFunctionDeclaration(called) && !ts.isArrowFunction(called)) return unknownValue;
  const bound = called.parameters.map((one, at) => [one, () => expand(args[at] ?? one.initializer, scope)] as const);
  return expand(findResult(called), { ...scope, bound: new Map([...scope.bound, ...bound]) });
}

/** Follows names to their value, or else to their declaration. */
export function resolve(node: ts.Node, checker: ts.TypeChecker): ts.Node {
  const isWrapper = ts.isParenthesizedExpression(node) || ts.isAsExpression(node) || ts.isSatisfiesExpression(node);
  const next = isWrapper ? node.expression : findDefinition(node, checker);
  return next === undefined ? node : resolve(next, checker);
}

function findDefinition(node: ts.Node, checker: ts.TypeChecker): ts.Node | undefined {
  if (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node)) return node.initializer;
  const symbol = findSymbol(node, checker);
  return (symbol && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)?.valueDeclaration;
}

function findSymbol(node: ts.Node, checker: ts.TypeChecker): ts.Symbol | undefined {
  if (ts.isShorthandPropertyAssignment(node)) return checker.getShorthandAssignmentValueSymbol(node);
  return ts.isIdentifier(node) || ts.isPropertyAccessExpression(node) ? checker.getSymbolAtLocation(node) : undefined;
}
