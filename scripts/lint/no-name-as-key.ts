// An ESLint rule that finds a text of any content as the key of a plain object.
// Such an object inherits values for the names `constructor` and `toString`, and stores nothing under `__proto__`.
import type { Rule } from 'eslint';
import ts from 'typescript';

type Node = Rule.Node;
type Expression = Extract<Node, { type: 'MemberExpression' }>['property'];

/** What the parser of typescript-eslint tells a rule about types. */
interface TypeServices {
  readonly program: ts.Program;
  readonly esTreeNodeToTSNodeMap: { readonly get: (node: Expression) => ts.Node };
}

const messages = {
  read: 'this key may be "constructor", which every object inherits: use a Map, or getOwn() of lib/own-property.ts',
  tested: '"in" also finds inherited names such as "constructor": use a Map, or Object.hasOwn()',
  assigned: 'this key may be "__proto__", under which nothing is stored: use a Map, or Object.fromEntries()',
  parsed: 'z.record() omits the key "__proto__": use recordOf() of lib/record-schema.ts',
};

const inheritedNames = Object.getOwnPropertyNames(Object.prototype);

function includesAnyText(type: ts.Type): boolean {
  if (type.isUnionOrIntersection()) return type.types.some(includesAnyText);
  return (type.flags & (ts.TypeFlags.String | ts.TypeFlags.Any | ts.TypeFlags.Unknown)) !== 0;
}

/** Returns true if a key can have the value of an inherited name. A type assertion proves nothing. */
function canBeInherited(key: ts.Node, checker: ts.TypeChecker): boolean {
  if (ts.isAsExpression(key) || ts.isParenthesizedExpression(key)) return canBeInherited(key.expression, checker);
  if (ts.isTemplateExpression(key)) {
    const fixedParts = [key.head, ...key.templateSpans.map(({ literal }) => literal)];
    return inheritedNames.some((name) => fixedParts.every(({ text }) => name.includes(text)));
  }
  const type = checker.getTypeAtLocation(key);
  return includesAnyText(checker.getBaseConstraintOfType(type) ?? type);
}

function isAssigned(node: Node): boolean {
  return node.parent?.type === 'AssignmentExpression' && node.parent.left === node;
}

const docs = { description: 'no text of any content is the key of a plain object', requiresTypeChecking: true };

export const noNameAsKey: Rule.RuleModule = {
  meta: { type: 'problem', docs, messages, schema: [] },
  create: (context) => {
    const { program, esTreeNodeToTSNodeMap } = context.sourceCode.parserServices as TypeServices;
    const checkKey = (key: Expression, node: Node, messageId: keyof typeof messages): void => {
      if (canBeInherited(esTreeNodeToTSNodeMap.get(key), program.getTypeChecker())) context.report({ node, messageId });
    };
    return {
      MemberExpression: (node) => {
        if (node.computed) checkKey(node.property, node, isAssigned(node) ? 'assigned' : 'read');
      },
      'CallExpression[callee.property.name="record"][arguments.0.callee.property.name="string"]': (node: Node) => {
        context.report({ node, messageId: 'parsed' });
      },
      BinaryExpression: (node) => {
        if (node.operator === 'in') checkKey(node.left, node, 'tested');
      },
      Property: (node) => {
        if (node.computed && node.parent.type === 'ObjectPattern') checkKey(node.key, node, 'read');
      },
    };
  },
};
