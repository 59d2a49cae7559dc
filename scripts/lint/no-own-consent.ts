// An ESLint rule that finds a command which decides about consent by itself. Such a command lacks --plan, or the second
// plan after the answer.
import type { Rule } from 'eslint';

const yes =
  ':matches(Identifier[name="yes"], MemberExpression[object.name=/^(options|values|flags|call|request)$/][property.name="yes"])';
const question = '/^(ask|line)$/';

const selectors = [
  `${yes}.test`,
  `:matches(UnaryExpression, BinaryExpression, LogicalExpression[operator!="??"]) > ${yes}`,
  `:not(BinaryExpression) > MemberExpression[object.name="terminal"][property.name=${question}]`,
  `VariableDeclarator[init.name="terminal"] > ObjectPattern > [key.name=${question}]`,
  `ObjectPattern[typeAnnotation.typeAnnotation.typeName.name=/Terminal$/] > [key.name=${question}]`,
];

export const noOwnConsent: Rule.RuleModule = {
  meta: {
    type: 'problem',
    messages: { own: 'only performChange() of lib/command/change.ts tests --yes and asks for confirmation' },
  },
  create: (context) => ({ [selectors.join(', ')]: (node: Rule.Node) => context.report({ node, messageId: 'own' }) }),
};
