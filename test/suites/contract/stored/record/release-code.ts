// Calls the functions of an earlier release, whose types the compiler cannot know.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** Imports a copy of a module whose text `edit` has changed. `variant` distinguishes the copies of one file. */
async function importEdited(file: string, variant: string, edit: (text: string) => string): Promise<unknown> {
  const copy = `${pathToFileURL(file).href}?${variant}`;
  const source = edit(readFileSync(file, 'utf8'));
  const hooks = registerHooks({
    load: (url, context, next) =>
      url === copy ? { format: 'module-typescript', source, shortCircuit: true } : next(url, context),
  });
  try {
    return await import(copy);
  } finally {
    hooks.deregister();
  }
}

/** Returns a declaration from the first place, `FILE#NAME`, that the tree has. The module need not export it. */
export async function load(tree: string, ...places: readonly string[]): Promise<unknown> {
  const [path, name] =
    places
      .map((place) => place.split('#'))
      .find(
        ([file = '', word = '']) =>
          existsSync(join(tree, file)) && readFileSync(join(tree, file), 'utf8').includes(word),
      ) ?? [];
  assert(path !== undefined && name !== undefined, `${tree} has none of ${places.join(', ')}`);
  const module = await importEdited(join(tree, path), name, (text) => `${text}\nexport default ${name};`);
  return (module as { default: unknown }).default;
}

export async function call(
  tree: string,
  places: string | readonly string[],
  ...args: readonly unknown[]
): Promise<unknown> {
  const found = (await load(tree, ...[places].flat())) as (...all: readonly unknown[]) => unknown;
  return found(...args);
}
