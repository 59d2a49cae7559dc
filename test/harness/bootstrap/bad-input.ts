// Region files and servers that bootstrap must refuse: exit code 2, with the words that help, and nothing changed.
import { expectNoChange } from '../region/node-contents.ts';
import { withRegionFile, type Stage } from '../region/stage.ts';
import { expect } from '../waiting.ts';

type Edit = (text: string) => string;

/** A wrong file: what is changed in a right one, and what the answer must contain. */
export type WrongFile = Readonly<{ name: string; edit: Edit; says: readonly RegExp[] }>;

function swap(from: string | RegExp, to: string): Edit {
  return (text) => {
    const changed = text.replace(from, to);
    expect(changed !== text, `the region file has no ${String(from)}`);
    return changed;
  };
}

export const wrongFiles: readonly WrongFile[] = [
  { name: 'a missing password file', edit: swap('replicator.password', 'no.password'), says: [/no\.password/] },
  {
    name: 'three problems at once',
    edit: (t) => swap('10.77.0.100', '10.78.0.100')(swap('name: db2', 'name: db1')(`${t}colour: blue\n`)),
    says: [/colour/, /nodes\[1\]\.name/, /vip\.address/],
  },
];

export type Refused = Readonly<{ code: number; text: string }>;

/** Bootstraps with a file of its own beside the right one. */
export async function tryFile(stage: Stage, edit: Edit): Promise<Refused> {
  const { code, stdout, stderr } = await withRegionFile(stage, 'wrong.yaml', edit(stage.region.text)).bootstrap();
  return { code, text: stdout + stderr };
}

/** A refusal is complete: code, words, and both nodes as they were. */
export async function expectRefusal(
  stage: Stage,
  attempt: () => Promise<Refused>,
  says: readonly RegExp[],
): Promise<void> {
  const { code, text } = await expectNoChange(stage, 'bare', attempt);
  expect(code === 2, `exit code ${code}, not 2:\n${text}`);
  const missing = says.filter((pattern) => !pattern.test(text));
  expect(missing.length === 0, `it does not say ${missing.join(', ')}:\n${text}`);
}
