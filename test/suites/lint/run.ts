// ESLint, on the files that have not passed with their present content and imports. ESLint's own cache ignores the imports, but their
// types decide many rules.
import { relative } from 'node:path';
import { ESLint } from 'eslint';
import { readCheckout } from '../../harness/cache/sources.ts';
import { readStore, writeStore } from '../../harness/cache/store.ts';
import { root } from '../../harness/checkout.ts';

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

const eslint = new ESLint({ cwd: root, warnIgnored: false, passOnNoPatterns: true });
const results = await eslint.lintFiles(all.filter(([hash]) => !passed.has(hash)).map(([, file]) => file));
const faulty = results.filter(({ messages }) => messages.length > 0).map(({ filePath }) => relative(root, filePath));

writeStore(
  'lint-files',
  all.filter(([, file]) => !faulty.includes(file)),
);
process.stdout.write(await (await eslint.loadFormatter()).format(results));
process.exitCode = faulty.length > 0 ? 1 : 0;
