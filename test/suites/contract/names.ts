// The codes, and the names of cfha's own attributes. No single table has them, so they are found in the sources.
import ts from 'typescript';
import type { Sources } from './sources.ts';

const codePattern = /^[A-Z][A-Z0-9_]+$/;

/** The files whose tables have codes as keys. */
const catalogues =
  /^(agent\/reasons|feed\/rules\/finding-codes|meta\/.*problems|region\/messages|bootstrap\/(messages\/.*|doubts|texts|reports))\.ts$/;

export function listNameFacts({ checker, nodesByPath }: Sources): readonly string[] {
  return [...nodesByPath].flatMap(([path, nodes]) => {
    const keys = catalogues.test(path) ? nodes.filter(ts.isPropertyAssignment).map(({ name }) => name.getText()) : [];
    const literals = nodes.filter(ts.isStringLiteral);
    const values = literals.filter(
      (one) => codePattern.test(one.text) && /^(code|reason|\w+Code)$/.test(findReceiver(one, checker) ?? ''),
    );
    const codes = [...keys.filter((key) => codePattern.test(key)), ...values.map(({ text }) => text)];
    return [
      ...codes.map((code) => `code ${code}`),
      ...literals.filter(isAttributeName).map(({ text }) => `attribute ${text}`),
    ];
  });
}

const wrappers = [ts.isConditionalExpression, ts.isAsExpression, ts.isLiteralTypeNode, ts.isUnionTypeNode];

/** Returns the name of the property, variable, type or parameter that receives a value. */
function findReceiver(value: ts.Node, checker: ts.TypeChecker): string | undefined {
  const { parent } = value;
  if (wrappers.some((is) => is(parent))) return findReceiver(parent, checker);
  if (
    ts.isPropertyAssignment(parent) ||
    ts.isVariableDeclaration(parent) ||
    ts.isPropertySignature(parent) ||
    ts.isTypeAliasDeclaration(parent)
  )
    return parent.name.getText();
  return ts.isCallExpression(parent) ? findParameter(parent, value, checker) : undefined;
}

function findParameter(call: ts.CallExpression, value: ts.Node, checker: ts.TypeChecker): string | undefined {
  const [signature] = checker.getTypeAtLocation(call.expression).getCallSignatures();
  return signature?.parameters[call.arguments.findIndex((one) => one === value)]?.name;
}

function isAttributeName(literal: ts.StringLiteral): boolean {
  const constant = literal.text.startsWith('cfha-') ? ts.findAncestor(literal, ts.isVariableDeclaration) : undefined;
  return /Attribute|Property/.test(constant?.name.getText() ?? '');
}
