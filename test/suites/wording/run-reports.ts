// Finds reports of test runs in the pages for administrators, which describe the product as it is.

/** `allowedIn` names the pages whose subject the pattern is. */
type Rule = Readonly<{ pattern: RegExp; remedy: string; allowedIn: readonly string[] }>;

type RunReport = Readonly<{ line: number; found: string; remedy: string }>;

const rules: readonly Rule[] = [
  {
    // A date in an example of input follows none of these words.
    pattern: /\b(?:(?:on|since|as\s+of)\s+\d{4}-\d\d-\d\d|in\s+one\s+run|busy\s+cores|last\s+passed)\b/gi,
    remedy: 'state what holds now; a figure belongs in docs/reference/performance.md',
    allowedIn: [],
  },
  {
    pattern: /\bscripts\/test\b/g,
    remedy: 'link to docs/reference/performance.md or docs/start/support.md',
    allowedIn: ['performance', 'support'],
  },
  {
    pattern: /\b(?:untested|(?:not|never)\s+(?:been\s+)?tested|(?:was|were)\s+tested)\b/gi,
    remedy: 'say that in docs/start/support.md',
    allowedIn: ['support'],
  },
];

/** Returns each phrase that belongs on another page or on none, with its line (from 1). */
export function findRunReports(text: string, file: string): readonly RunReport[] {
  const page = /^docs\/(?!decisions|internals)(?:\w+\/)?([\w-]+)\.md$/.exec(file)?.[1];
  if (page === undefined || page === 'deviations') return [];
  return rules
    .filter(({ allowedIn }) => !allowedIn.includes(page))
    .flatMap(({ pattern, remedy }) =>
      [...text.matchAll(pattern)].map((match) => ({
        line: text.slice(0, match.index).split('\n').length,
        found: match[0].replaceAll(/\s+/g, ' '),
        remedy,
      })),
    );
}
