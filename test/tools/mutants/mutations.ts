// The mutants of a file: each a small change of its text that a test ought to notice.
import ts from 'typescript';

export type Mutant = {
  /** From the top of the project. */
  readonly file: string;
  readonly line: number;
  /** The text of the line. */
  readonly code: string;
  /** The stretch that is replaced, in characters, and what it becomes. */
  readonly start: number;
  readonly end: number;
  readonly text: string;
  /** The change, for a reader. */
  readonly change: string;
};

const operators = new Map<ts.SyntaxKind, string>([
  [ts.SyntaxKind.EqualsEqualsEqualsToken, '!=='],
  [ts.SyntaxKind.ExclamationEqualsEqualsToken, '==='],
  [ts.SyntaxKind.LessThanToken, '<='],
  [ts.SyntaxKind.LessThanEqualsToken, '<'],
  [ts.SyntaxKind.GreaterThanToken, '>='],
  [ts.SyntaxKind.GreaterThanEqualsToken, '>'],
  [ts.SyntaxKind.AmpersandAmpersandToken, '||'],
  [ts.SyntaxKind.BarBarToken, '&&'],
  [ts.SyntaxKind.PlusToken, '-'],
  [ts.SyntaxKind.MinusToken, '+'],
]);

const methods = new Map([
  ['some', 'every'],
  ['every', 'some'],
]);

/** Returns all mutants of the source text, in the order of their places. */
export function mutantsOf(file: string, source: string): readonly Mutant[] {
  const tree = ts.createSourceFile(file, source, ts.ScriptTarget.Latest, true);
  const lines = source.split('\n');
  const found: Mutant[] = [];
  const add = (node: ts.Node, text: string): void => {
    const [start, end] = [node.getStart(tree), node.getEnd()];
    const line = tree.getLineAndCharacterOfPosition(start).line + 1;
    const code = lines[line - 1]?.trim() ?? '';
    found.push({
      file,
      line,
      code,
      start,
      end,
      text,
      change: `${inBrief(source.slice(start, end))} -> ${inBrief(text)}`,
    });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isTypeNode(node) || ts.isImportDeclaration(node)) return;
    for (const text of replacements(node, tree)) add(node, text);
    ts.forEachChild(node, visit);
  };
  visit(tree);
  return found;
}

function inBrief(text: string): string {
  const line = text.replace(/\s+/g, ' ');
  return line === '' ? '(nothing)' : line.length > 60 ? `${line.slice(0, 57)}...` : line;
}

function replacements(node: ts.Node, tree: ts.SourceFile): readonly string[] {
  if (ts.isBinaryExpression(node)) return ofBinary(node, tree);
  if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken)
    return [node.operand.getText(tree)];
  if (ts.isConditionalExpression(node))
    return [`(${node.whenTrue.getText(tree)})`, `(${node.whenFalse.getText(tree)})`];
  if (ts.isIfStatement(node)) return ofIf(node, tree);
  if (ts.isPropertyAccessExpression(node)) return ofAccess(node, tree);
  if (ts.isArrayLiteralExpression(node)) return ofArray(node, tree);
  return ofLiteral(node);
}

function ofBinary({ left, operatorToken, right, parent }: ts.BinaryExpression, tree: ts.SourceFile): readonly string[] {
  const [a, b] = [left.getText(tree), right.getText(tree)];
  if (operatorToken.kind === ts.SyntaxKind.QuestionQuestionToken) return [`(${b})`];
  const other = operators.get(operatorToken.kind);
  if (other === undefined || isText(left) || isText(right) || isLargerOf([a, b], parent, tree)) return [];
  return other === '||' ? [`(${a} || ${b})`] : [`${a} ${other} ${b}`];
}

/** Returns true for `a < b ? a : b`: of two equal values either is the result. */
function isLargerOf(operands: readonly string[], parent: ts.Node, tree: ts.SourceFile): boolean {
  if (!ts.isConditionalExpression(parent)) return false;
  const results = [parent.whenTrue, parent.whenFalse].map((result) => result.getText(tree));
  return results.every((result) => operands.includes(result));
}

/** Texts that are joined have no other operator. */
const isText = (node: ts.Node): boolean => ts.isStringLiteralLike(node) || ts.isTemplateExpression(node);

/** A guard goes, or its condition is the opposite. */
function ofIf(node: ts.IfStatement, tree: ts.SourceFile): readonly string[] {
  const [condition, then, otherwise] = [node.expression, node.thenStatement, node.elseStatement].map((part) =>
    part?.getText(tree),
  );
  return [
    otherwise ?? ';',
    `if (!(${condition ?? ''})) ${then ?? ''}${otherwise === undefined ? '' : ` else ${otherwise}`}`,
  ];
}

function ofAccess({ expression, name, parent }: ts.PropertyAccessExpression, tree: ts.SourceFile): readonly string[] {
  const other = methods.get(name.text);
  return other !== undefined && ts.isCallExpression(parent) ? [`${expression.getText(tree)}.${other}`] : [];
}

/** Each element in turn is left out: one step of a list of steps, one condition of a list of conditions. */
function ofArray({ elements, parent }: ts.ArrayLiteralExpression, tree: ts.SourceFile): readonly string[] {
  if (elements.length === 0 || ts.isAsExpression(parent)) return [];
  const texts = elements.map((element) => element.getText(tree));
  return texts.map((_, at) => `[${texts.filter((__, other) => other !== at).join(', ')}]`);
}

/** Returns true for `a < b ? -1 : 1`: of an order only the sign counts. */
function isOrder(node: ts.Node): boolean {
  if (ts.isPrefixUnaryExpression(node)) return isOrder(node.parent);
  return ts.isConditionalExpression(node) && /\? -1\b/.test(node.getText());
}

function ofLiteral(node: ts.Node): readonly string[] {
  if (node.kind === ts.SyntaxKind.TrueKeyword) return ['false'];
  if (node.kind === ts.SyntaxKind.FalseKeyword) return ['true'];
  return ts.isNumericLiteral(node) && !isOrder(node.parent) ? [`${Number(node.text.replaceAll('_', '')) + 1}`] : [];
}
