// Describes the JSON of TypeScript types: a line for each key with its types, and one for each fixed word.
import ts from 'typescript';

type Walk = Readonly<{ checker: ts.TypeChecker; printsNull: boolean; parents: readonly ts.Type[] }>;
type Child = readonly [step: string, type: ts.Type];

const primitives = [
  [ts.TypeFlags.StringLike, 'string'],
  [ts.TypeFlags.NumberLike, 'number'],
  [ts.TypeFlags.BooleanLike, 'boolean'],
  [ts.TypeFlags.Null, 'null'],
  [ts.TypeFlags.VoidLike | ts.TypeFlags.Never, 'absent'],
  [ts.TypeFlags.Any | ts.TypeFlags.Unknown, 'unknown'],
] as const;

export const listAlternatives = (type: ts.Type): readonly ts.Type[] => (type.isUnion() ? type.types : [type]);

function classify(type: ts.Type, checker: ts.TypeChecker): string {
  const parts = type.isIntersection() ? type.types : [type];
  const primitive = primitives.find(([flags]) => parts.some((part) => (part.flags & flags) !== 0));
  if (primitive !== undefined) return primitive[1];
  if (type.getCallSignatures().length > 0) return 'absent';
  if (type.getProperty('toJSON') !== undefined) return 'string';
  return checker.isArrayLikeType(type) ? 'array' : 'object';
}

function findKeyType(type: ts.Type, name: string, checker: ts.TypeChecker): ts.Type | undefined {
  const key = type.getProperty(name);
  return key && checker.getTypeOfSymbol(key);
}

/**
 * Returns the path of a form's key. The details of a message belong to its code: another code may give the same key
 * another type.
 */
function locateKey(
  { path, form, step }: Readonly<{ path: string; form: ts.Type; step: string }>,
  forms: readonly ts.Type[],
  checker: ts.TypeChecker,
): string {
  const code = findKeyType(form, 'code', checker);
  if (!code?.isStringLiteral()) return path + step;
  const isCommon = forms.every(
    (other) => other.getProperty('code') === undefined || other.getProperty(step.slice(1)) !== undefined,
  );
  return isCommon ? path + step : `message ${code.value} $${step}`;
}

function listChildren(type: ts.Type, checker: ts.TypeChecker): readonly Child[] {
  const kind = classify(type, checker);
  if (checker.isTupleType(type) && findKeyType(type, 'length', checker)?.isNumberLiteral() === true)
    return checker.getTypeArguments(type as ts.TypeReference).map((item, index) => [`[${index}]`, item]);
  if (kind === 'array') return checker.getIndexInfosOfType(type).map((index) => ['[]', index.type]);
  if (kind !== 'object') return [];
  return [
    ...type.getProperties().map((key): Child => [`.${key.name}`, checker.getTypeOfSymbol(key)]),
    ...checker.getIndexInfosOfType(type).map((index): Child => ['.*', index.type]),
  ];
}

/** Returns the lines of a value that has one of `types`. Codes are left out, because docs/messages.md lists them. */
export function describeKeys(path: string, types: readonly ts.Type[], walk: Walk): readonly string[] {
  const { checker, printsNull, parents } = walk;
  const forms = [...new Set(types.flatMap(listAlternatives))];
  const kinds = forms.map((form) => classify(form, checker));
  if (kinds.every((kind) => kind === 'absent')) return [];
  const words = forms.flatMap((form) => (form.isStringLiteral() && /^[a-z-]+$/.test(form.value) ? form.value : []));
  const children = forms
    .filter((form) => !parents.includes(form))
    .flatMap((form) => listChildren(form, checker).map(([step, type]) => ({ path, form, step, type })));
  const inner = { ...walk, parents: [...parents, ...forms] };
  const printed = new Set(kinds.map((kind) => (printsNull && kind === 'absent' ? 'null' : kind)));
  return [
    `${path}: ${[...printed].toSorted().join(' | ')}`,
    ...words.map((word) => `${path} may be "${word}"`),
    ...Map.groupBy(children, (child) => locateKey(child, forms, checker))
      .entries()
      .flatMap(([key, found]) =>
        describeKeys(
          key,
          found.map(({ type }) => type),
          inner,
        ),
      ),
  ];
}
