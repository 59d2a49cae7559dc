// Records the names in the reference architecture, whose text is not part of the project:
//   scripts/with-node test/tools/record/reference.ts TEXT_FILE
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** For each kind of item: the patterns whose first group is the item's name. */
const patterns: Readonly<Record<string, readonly RegExp[]>> = {
  section: [/^ ?([3-5C](?:\.\d)+)\s+[A-Z]/gm, /^ ?(Appendix [A-Z]): {2}/gm],
  command: [
    /^ ?#(pcs (?:cluster|constraint|resource|stonith) [a-z-]+|pcs [a-z]+)/gm,
    /^ ?#(?!pcs)([a-z][\w-]+)(?= [^=]|$)/gm,
  ],
  parameter: [/(?<![\w-])([a-z][a-z_-]+)=/g, /^ ?(?:• #?)?([a-z_]+) = /gm, /^([A-Z_]+_[A-Z]+): /gm, /\b(MAX_[A-Z_]+)/g],
  script: [/^ ?(pgsql-[a-z-]+)$/gm],
  file: [/(\/(?:etc|usr\/libexec|usr\/local)\/[\w./-]*\w)/g, /(\.pgpass|PGSQL\.lock|recovery\.conf|pg_hba\.conf)/g],
  message: [/^#?(?:FATAL|ERROR|LOG): ([A-Za-z -]+[A-Za-z])/gm],
  attribute: [/^ +\+ ([a-z-]+) +:/gm],
};

const text = readFileSync(process.argv[2] ?? '', 'utf8');
const items = Object.entries(patterns).flatMap(([kind, all]) =>
  all.flatMap((pattern) => [...text.matchAll(pattern)].map(([, name = '']) => `${kind}\t${name}\n`)),
);
writeFileSync(join(import.meta.dirname, '../../recordings/reference-items.tsv'), [...new Set(items)].join(''));
