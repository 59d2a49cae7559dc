// ESLint, on the files that have not passed with their present content and imports. ESLint's own cache ignores the
// imports, but their types decide many rules. With --changed, only on those of them that differ from the last commit.
import { relative } from 'node:path';
import { ESLint } from 'eslint';
import { readCheckout } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { git, root } from '../../harness/checkout.ts';

const { files, withImports, hashFiles } = readCheckout();
const common = [
  'eslint.config.js',
  'tsconfig.json',
  'package-lock.json',
  ...files.filter((file) => file.endsWith('.d.ts')),
];
const all = files
  .filter((file) => /\.[cm]?[jt]s$/.test(file))
  .map((file) => [hashFiles(withImports([file, ...common])) + file, file] as const);
const passed = readStore<string>('lint-files');

const changed = git('diff', '--name-only', '-z', 'HEAD') + git('ls-files', '-z', '--others', '--exclude-standard');
const isChosen = (file: string): boolean => !process.argv.includes('--changed') || changed.split('\0').includes(file);
const judged = all.filter(([hash, file]) => passed.has(hash) || isChosen(file));

const eslint = new ESLint({ cwd: root, warnIgnored: false, passOnNoPatterns: true });
const results = await eslint.lintFiles(judged.filter(([hash]) => !passed.has(hash)).map(([, file]) => file));
const faulty = results.filter(({ messages }) => messages.length > 0).map(({ filePath }) => relative(root, filePath));

writeStore(
  'lint-files',
  judged.filter(([, file]) => !faulty.includes(file)),
);
process.stdout.write(await (await eslint.loadFormatter()).format(results));
process.exitCode = faulty.length > 0 ? 1 : 0;
