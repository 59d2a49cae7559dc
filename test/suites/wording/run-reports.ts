// Finds reports of test runs, and measured figures, in the pages for administrators, which describe the product as it
// is.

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
    pattern:
      /\b(?:(?:the\s+last|an?\s+earlier)\s+test\s+run|seeds?\s+\d+|(?:was|were)\s+(?:measured|tried|played|repeated)\s+(?:once|by\s+hand|with|on))\b/gi,
    remedy: 'state what holds now; git has the past runs',
    allowedIn: ['performance'],
  },
  {
    // A limit or a default is a whole number, and is not approximate. The times of the profiles are computed, and a
    // test compares them.
    pattern:
      /\b(?:\d+\.\d+\s+(?:s|ms|seconds|minutes)|(?:took|waited|(?:takes?|waits?)\s+(?:about|around|roughly))\s+(?:\d+|an?|one|two|three|five|ten|twenty)|times\s+(?:faster|slower))\b/gi,
    remedy: 'link to the figure in docs/reference/performance.md',
    allowedIn: ['performance', 'tuning'],
  },
  {
    pattern: /\bscripts\/test\b/g,
    remedy: 'link to docs/reference/performance.md or docs/internals/coverage.md',
    allowedIn: ['performance'],
  },
  {
    pattern: /\b(?:untested|(?:not|never)\s+(?:been\s+)?tested|(?:was|were)\s+tested)\b/gi,
    remedy: 'say that in scripts/pages/support.ts, among the known limits',
    allowedIn: ['support'],
  },
];

/** Returns each phrase that belongs on another page or on none, with its line (from 1). */
export function findRunReports(text: string, file: string): readonly RunReport[] {
  const page = /^docs\/(?!decisions|internals)(?:\w+\/)?([\w-]+)\.md$/.exec(file)?.[1];
  if (page === undefined || page === 'deviations') return [];
  // A code block may show the output of a command.
  const prose = text.replaceAll(/^ *```[^]*?```/gm, (block) => block.replaceAll(/.+/g, ''));
  return rules
    .filter(({ allowedIn }) => !allowedIn.includes(page))
    .flatMap(({ pattern, remedy }) =>
      [...prose.matchAll(pattern)].map((match) => ({
        line: prose.slice(0, match.index).split('\n').length,
        found: match[0].replaceAll(/\s+/g, ' '),
        remedy,
      })),
    );
}
