// An ESLint rule that finds errors which are caught and dropped. After such an error, a command reports a success that
// it has not checked.
import type { Rule, SourceCode } from 'eslint';

type Node = Rule.Node;
type Call = Extract<Node, { type: 'CallExpression' }>;

const messages = {
  caught: 'this error is caught and dropped: rethrow it, report it, or test that it is the expected one',
  unread: 'the result of {{name}}() tells whether it failed, and nothing reads it',
  shell: '"{{text}}" hides every failure of the command: test for the expected one',
};

/** The functions that return a failure instead of throwing it. */
const returnsFailurePattern = /^(allSettled|exec|try[A-Z]\w*)$/;
/** `|| : >FILE` records the failure, and does not match. */
const hiddenFailurePattern = /\|\|\s*(true|:(?!\s*>))(?=$|[\s;)}"'`])/;

function getCalleeName({ callee }: Call): string {
  const named = callee.type === 'MemberExpression' ? callee.property : callee;
  return named.type === 'Identifier' ? named.name : '';
}

/** Returns the argument of a call that receives an error; undefined if the call has none. */
function findErrorCallback(call: Call): Node | undefined {
  const [first, second] = call.arguments as Node[];
  const name = getCalleeName(call);
  if (name === 'catch') return first;
  const isErrorEvent = ['on', 'once'].includes(name) && first?.type === 'Literal' && first.value === 'error';
  return name === 'then' || isErrorEvent ? second : undefined;
}

const isFunction = ({ type }: Node): boolean => type.includes('Function');
const isVoid = (node: Node | null): boolean => node?.type === 'UnaryExpression' && node.operator === 'void';

/**
 * Returns the function that an expression is, or that it names in this file; undefined for an imported function or a
 * parameter.
 */
function resolveFunction(node: Node, source: SourceCode): Node | undefined {
  if (isFunction(node)) return node;
  const reference = source.getScope(node).references.find(({ identifier }) => identifier === node);
  const definition = reference?.resolved?.defs.find(({ type }) => type !== 'Parameter')?.node as Node | undefined;
  return [definition, getInitialValue(definition)].find((one) => one !== undefined && isFunction(one));
}

function getInitialValue(node: Node | undefined): Node | undefined {
  return node?.type === 'VariableDeclarator' ? ((node.init ?? undefined) as Node | undefined) : undefined;
}

/** Returns true if a catch clause or a callback reads one of its parameters. */
function usesError(handler: Node, source: SourceCode): boolean {
  return source
    .getDeclaredVariables(handler)
    .filter(({ defs }) => defs.some(({ type }) => type === 'Parameter' || type === 'CatchClause'))
    .some(({ references }) => references.some(({ identifier }) => !isVoid((identifier as Node).parent)));
}

/** Returns true if a catch clause or a callback ends with a throw statement. */
function endsWithThrow(handler: Node): boolean {
  const { body } = handler as Extract<Node, { type: 'CatchClause' | 'ArrowFunctionExpression' }>;
  return body.type === 'BlockStatement' && body.body.at(-1)?.type === 'ThrowStatement';
}

function isUnread({ parent }: Node): boolean {
  if (parent === null) return false;
  return parent.type === 'AwaitExpression' ? isUnread(parent) : parent.type === 'ExpressionStatement' || isVoid(parent);
}

export const noDroppedError: Rule.RuleModule = {
  meta: { type: 'problem', messages, schema: [] },
  create: (context) => {
    const checkHandler = (handler: Node | undefined, node: Node): void => {
      if (handler !== undefined && !usesError(handler, context.sourceCode) && !endsWithThrow(handler))
        context.report({ node, messageId: 'caught' });
    };
    const checkShellText = (content: unknown, node: Node): void => {
      const [text] = hiddenFailurePattern.exec(String(content)) ?? [];
      if (text !== undefined) context.report({ node, messageId: 'shell', data: { text } });
    };
    return {
      CatchClause: (node) => checkHandler(node, node),
      CallExpression: (node) => {
        const callback = findErrorCallback(node);
        const name = getCalleeName(node);
        if (callback !== undefined) checkHandler(resolveFunction(callback, context.sourceCode), callback);
        if (returnsFailurePattern.test(name) && isUnread(node))
          context.report({ node, messageId: 'unread', data: { name } });
      },
      Literal: (node) => checkShellText(node.value, node),
      TemplateElement: (node) => checkShellText(node.value.cooked, node),
    };
  },
};
