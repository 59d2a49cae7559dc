import { expect, it } from '@jest/globals';
import { findLongSentences } from '../../suites/wording/sentences.ts';

const words = (count: number): string => 'word '.repeat(count).trim();

it.each<[string, string, string, number[]]>([
  ['35 words', 'a.md', `${words(35)}.`, []],
  ['36 words on two lines', 'a.md', `# Title\n\n${words(18)}\n${words(18)}.`, [3]],
  ['two sentences', 'a.md', `**${words(20)}.** ${words(20)}.`, []],
  ['two items', 'a.md', `- ${words(20)}\n- ${words(20)}`, []],
  ['a code span', 'a.md', `${words(34)} \`${words(9)}\`.`, []],
  ['a code block and a table', 'a.md', `\`\`\`\n\n${words(40)}\n\`\`\`\n\n| ${words(40)} |`, []],
  ['a line comment', 'a.ts', `run();\n// ${words(18)}\n// ${words(18)}.\n`, [2]],
  ['a doc comment', 'a.ts', `/**\n * ${words(18)}\n * ${words(18)}.\n */`, [1]],
  ['code', 'a.ts', `const sql = '${words(40)}';`, []],
])('finds the long sentences in %s', (_, file, text, lines) =>
  expect(findLongSentences(text, file).map(({ line }) => line)).toEqual(lines),
);
