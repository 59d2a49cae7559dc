// The manual pages, as mandoc and man-db read them.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { installPackages } from '../../harness/suite/debian-packages.ts';
import { defineCase, runProgram, unless, type Workshop } from './workshop.ts';
import { root } from '../../harness/checkout.ts';

const env = { ...process.env, LC_ALL: 'C.UTF-8', MANWIDTH: '80' };

function lintPages({ share }: Workshop): readonly string[] {
  installPackages({ mandoc: '/usr/bin/mandoc' });
  const folder = join(share(), 'man');
  const pages = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.gz'));
  const findings = pages.flatMap((name) => {
    const { code, text } = runProgram(['mandoc', '-Tlint', '-Wwarning'], {
      input: gunzipSync(readFileSync(join(folder, name))),
    });
    return unless(code === 0, `${name}: ${text}`);
  });
  return [...findings, ...unless(pages.length > 50, `only ${pages.length} pages`)];
}

/**
 * Compares the page of a command with the help that the executable prints, and does the same for the commands that this
 * help names.
 */
function comparePages(workshop: Workshop, words: readonly string[]): readonly string[] {
  const name = ['cfha', ...words].join('-');
  const help = runProgram([join(root, 'dist/cfha'), ...words, '--help']).text;
  const page = runProgram(['man', '--warnings', '-M', join(workshop.share(), 'man'), name], { env });
  const options = [...help.matchAll(/^ {2}(?:-\w, )?--([\w-]+) /gm)].map(([, option = '']) => option);
  const missing = options.filter(
    (option) =>
      !['help', 'version'].includes(option) && !new RegExp(`^ {7}(-\\w, )?--${option}\\b`, 'm').test(page.text),
  );
  const verbs = [...help.matchAll(/^ {2}([a-z][\w-]*) {2}/gm)];
  return [
    ...unless(page.code === 0 && !page.text.includes('troff:'), `${name}: ${page.text}`),
    ...unless(
      options.includes('help') && (words.length > 0 || verbs.length > 20),
      `${name}: the help was not understood`,
    ),
    ...missing.map((option) => `${name} lacks --${option}`),
    ...verbs.flatMap(([, verb = '']) => comparePages(workshop, [...words, verb])),
  ];
}

export const manualCases = [
  defineCase('mandoc finds no fault in a manual page', 'release', lintPages),
  defineCase('man shows each command of the executable’s help, with all its options', 'full', (workshop) => {
    installPackages({ 'man-db': '/usr/bin/mandb' });
    workshop.packages(); // builds the executable
    return comparePages(workshop, []);
  }),
];
