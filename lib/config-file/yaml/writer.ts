// Formats values as YAML that `parseYaml` reads back equal.
import { Document, Scalar, visit, type ToStringOptions } from 'yaml';
import { findPasteFault } from './pasted-text.ts';

export function formatYaml(value: unknown, options: ToStringOptions = {}): string {
  const document = new Document(value);
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === 'string' && needsQuotes(node.value)) node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return document.toString({ doubleQuotedAsJSON: true, ...options });
}

/** Whether a text needs quotes that the package would not add. */
function needsQuotes(text: string): boolean {
  return /^(<<$|---|\.\.\.|%)|\n/.test(text) || findPasteFault(text) !== undefined;
}
