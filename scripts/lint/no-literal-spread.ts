// An ESLint rule that finds the spread of an object literal or an array literal. Such a spread only steers the
// formatter, and its keys escape the compiler's check for excess properties.
import type { Rule } from 'eslint';

const literal = ':matches(ArrayExpression, ObjectExpression)';
const selector = `SpreadElement > ${literal}, SpreadElement > TSAsExpression[typeAnnotation.typeName.name="const"] > ${literal}`;

export const noLiteralSpread: Rule.RuleModule = {
  meta: { messages: { spread: 'write the members of this literal in place of its spread' } },
  create: (context) => ({ [selector]: (node: Rule.Node) => context.report({ node, messageId: 'spread' }) }),
};
