// Hashes of the content of the checkout. A result holds for as long as the hash of its sources stays the same.
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { git, resultsFile, root } from '../checkout.ts';

/** All paths are relative to the checkout. Each file is read once. */
export type Sources = Readonly<{
  files: readonly string[];
  /** Returns what a file imports, also types: paths of files, and names of packages. */
  listImports: (file: string) => readonly string[];
  /** Returns the files, and all files that they import, directly or not. */
  withImports: (files: readonly string[]) => readonly string[];
  hashFiles: (files: readonly string[]) => string;
}>;

/** Returns the files that git has, or would add. */
export function readCheckout(): Sources {
  const listed = git('ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0');
  const files = listed.filter((file) => !['', resultsFile].includes(file) && existsSync(join(root, file)));
  return indexSources(new Map(files.map((file) => [file, readFileSync(join(root, file), 'latin1')])));
}

export function indexSources(texts: ReadonlyMap<string, string>): Sources {
  const hashFile = remember((file) => hash('sha256', `${file}\0${texts.get(file) ?? ''}`));
  const listImports = remember((file) =>
    ts
      .preProcessFile(/\.[cm]?[jt]s$/.test(file) ? (texts.get(file) ?? '') : '')
      .importedFiles.map(({ fileName }) => (fileName.startsWith('.') ? join(dirname(file), fileName) : fileName)),
  );
  const withImports = (files: readonly string[]): readonly string[] => {
    const found = new Set(files);
    for (const file of found) for (const other of listImports(file)) if (texts.has(other)) found.add(other);
    return [...found];
  };
  const hashFiles = (files: readonly string[]): string =>
    hash('sha256', [...new Set(files)].toSorted().map(hashFile).join()).slice(0, 20);
  return { files: [...texts.keys()], listImports, withImports, hashFiles };
}

function remember<T>(compute: (file: string) => T): (file: string) => T {
  const known = new Map<string, T>();
  return (file) => {
    const value = known.get(file) ?? compute(file);
    known.set(file, value);
    return value;
  };
}
